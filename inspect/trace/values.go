package trace

import (
	"iter"
	"slices"
	"strings"
)

// withoutValues are the commands whose further arguments are keys, patterns or names to look up. They include
// all that dlock sends to inspect a lock.
var withoutValues = strings.Fields(`del unlink exists touch mget watch rename renamenx copy blpop brpop
	hget hmget hexists hpttl httl sismember smismember zscore zmscore zrank lpos scan hscan sscan zscan
	object memory pubsub subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe
	acl client cluster command config function hello script`)

// Values yields the keys and the values of each command of a sample that has values, in any database and also in
// scripts. The results of the commands are unknown. A replay keeps only hashes, which do not show a holder's name.
func Values(sample string) iter.Seq2[[]string, []string] {
	return func(yield func(keys, values []string) bool) {
		for text := range strings.Lines(sample) {
			l, ok := parseLine(strings.TrimRight(text, "\r\n"))
			if !ok || slices.Contains(withoutValues, l.name) {
				continue
			}
			args, _ := l.args() // those before a cut are whole
			keys, values := keysAndValues(l.name, args)
			if len(values) > 0 && !yield(keys, values) {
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
	case "mset", "msetnx":
		for i := 1; i < len(args); i += 2 {
			keys = append(keys, args[i-1])
			values = append(values, args[i])
		}
		return keys, values
	}
	return args[:1], args[1:]
}
