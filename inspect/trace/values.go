package trace

import (
	"iter"
	"slices"
	"strings"
	"time"
)

// withoutValues are the commands whose further arguments are keys, patterns or names to look up. They include
// all that dlock sends to inspect a lock.
var withoutValues = strings.Fields(`del unlink exists touch mget watch rename renamenx copy blpop brpop
	hget hmget hexists hpttl httl sismember smismember zscore zmscore zrank lpos scan hscan sscan zscan
	object memory pubsub subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe
	acl client cluster command config function hello script`)

// SentCommand is a command that has values or deletes keys. Its texts share the memory of the sample.
type SentCommand struct {
	// At is by the server's clock.
	At time.Time
	DB int
	// Addr is that of the client, also for a command in its script. It is "" if the sample lacks the call.
	Addr string
	// Name is in lower case.
	Name         string
	Keys, Values []string
	// ByOperator says that the command is dlock's forced release or its undo, or a part of one.
	ByOperator bool
}

// SentCommands yields each command of a sample that has values or deletes keys, in any database and also in
// scripts. The results of the commands are unknown. A replay keeps only hashes, which do not show a holder's name.
func SentCommands(sample string) iter.Seq[SentCommand] {
	return func(yield func(SentCommand) bool) {
		var c SentCommand // the commands of a script keep the sender of its call
		for text := range strings.Lines(sample) {
			l, ok := parseLine(strings.TrimRight(text, "\r\n"))
			deletes := l.name == "del" || l.name == "unlink"
			if !ok || !deletes && slices.Contains(withoutValues, l.name) {
				continue
			}
			args, _ := l.args() // those before a cut are whole
			if l.source != "lua" {
				c.Addr = l.source
				c.ByOperator = isOperatorCall(l)
			}
			c.At = timeOf(l.at)
			c.DB = l.db
			c.Name = l.name
			c.Keys, c.Values = keysAndValues(l.name, args)
			if deletes {
				c.Keys = args
				c.Values = nil
			}
			if (deletes || len(c.Values) > 0) && !yield(c) {
				return
			}
		}
	}
}

func keysAndValues(command string, args []string) (keys, values []string) {
	if len(args) < 2 {
		return nil, nil
	}
	switch command {
	case "eval", "evalsha", "fcall", "eval_ro", "evalsha_ro", "fcall_ro":
		count, _ := parseNumber(args[1])
		rest := args[2:]
		count = max(0, min(count, int64(len(rest))))
		return rest[:count], rest[count:]
	case "mset", "msetnx", "msetex":
		pairs, options := withoutCount(command, args)
		for i := 1; i < len(pairs); i += 2 {
			keys = append(keys, pairs[i-1])
			values = append(values, pairs[i])
		}
		return keys, append(values, options...)
	}
	return args[:1], args[1:]
}
