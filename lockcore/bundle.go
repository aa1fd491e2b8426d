package lockcore

import (
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// largestBundle is how many calls one run of a script serves at most: a server
// does nothing else meanwhile, for about 10 µs a call, and answers the first of them
// only with the last. Larger ones were no faster.
const largestBundle = 32

// lockScript makes a script on locks of its files, see script/common.lua: what a run
// finds out once, if anything, and what it does for each call. own are the names
// of what each call is told itself, the token first; terms is how many of the
// sharedTerms it needs.
//
// One run serves one call or many: what a server does around a script (finding
// it, reading the command, counting it) and what a client does around a command
// costs as much as the script itself. Calls stay apart: each has its own keys and
// arguments and its own answer, and an error ends only its own call.
func lockScript(own []string, terms int, once prelude, each ...string) *luaScript {
	const keys, sharedTerms = "LOCK, FENCE, QUEUE, WAIT", "LIFE, TTL, WINDOW, CHANNEL"
	told := strings.Join(own, ", ")
	s := luaText("local CLOCK, QUIET\n" +
		"local " + keys + ", MARKER = unpack(KEYS)\n" +
		"local " + told + ", " + sharedTerms + " = unpack(ARGV)\n" +
		once.always + body(each...))
	s.own, s.terms = len(own), terms
	s.many = luaText("local CLOCK, QUIET\n" +
		"local KEYS, ARGV, redis, string, pcall, type = KEYS, ARGV, redis, string, pcall, type\n" + // globals cost a look-up each time
		"local CALLS, " + sharedTerms + " = tonumber(ARGV[1]), unpack(ARGV, 2, 5)\n" +
		"local MARKER = KEYS[4 * CALLS + 1]\n" +
		once.always + once.many +
		"local function one(" + keys + ", " + told + ")\n" + body(each...) + "end\n" +
		body("each"))
	return s
}

// prelude is the Lua that comes before the first call: in each run, and in a run
// of many calls.
type prelude struct{ always, many string }

// bundle is calls of one script that go to the server as one command.
type bundle struct {
	calls []*call
	args  []any
	cmd   redis.Cmder
}

// bundles puts calls of the same script together. A client of a cluster has
// every call sent by itself, since the keys are on different servers. The memory
// of earlier bundles is used again.
func (l *lane) bundles(calls []*call, earlier []*bundle) []*bundle {
	all := earlier[:0]
	for _, c := range calls {
		i := len(all) - 1
		for i >= 0 && all[i].calls[0].script != c.script {
			i--
		}
		if i < 0 || len(all[i].calls) >= int(l.bundled.Load()) || !all[i].calls[0].alike(c) {
			i = len(all)
			if i < cap(all) {
				all = all[:i+1]
			} else {
				all = append(all, nil)
			}
			if all[i] == nil {
				all[i] = new(bundle)
			}
			all[i].calls = all[i].calls[:0]
		}
		all[i].calls = append(all[i].calls, c)
	}
	return all
}

// alike reports whether two calls of a script can share a run of it.
func (c *call) alike(d *call) bool {
	return c.entry != nil && c.window == d.window && c.entry.terms == d.entry.terms
}

// prepare makes the bundle's command; whole is to send the script itself and
// not its name. Strings and numbers are given as pointers, which cost nothing to
// keep.
func (b *bundle) prepare(ctx context.Context, whole bool) {
	first, n := b.calls[0], len(b.calls)
	script := first.script
	if n > 1 {
		script = script.many
	}
	args := slices.Grow(b.args[:0], 9+7*n)
	if whole {
		args = append(args, "eval", &script.source)
	} else {
		args = append(args, "evalsha", &script.hash)
	}
	if first.entry == nil {
		b.cmd = redis.NewStringCmd(ctx, append(args, first.args...)...)
		return
	}
	t := &first.entry.terms
	if t.marker == "" {
		args = append(args, 4*n)
	} else {
		args = append(args, 4*n+1)
	}
	for i := range first.entry.keys {
		for _, c := range b.calls {
			args = append(args, &c.entry.keys[i])
		}
	}
	if t.marker != "" {
		args = append(args, &t.marker)
	}
	terms := [...]any{&t.life, &t.ttl, &first.window, &t.channel}
	numbers, told := first.script.own-1, first.script.terms
	if b.plain() {
		numbers, told = 0, 0
	}
	if n == 1 {
		b.args = append(first.own(args, numbers), terms[:told]...)
		b.cmd = redis.NewStringCmd(ctx, b.args...)
		return
	}
	args = append(append(args, n), terms[:]...)
	for _, c := range b.calls {
		args = c.own(args, numbers)
	}
	b.args = args
	b.cmd = redis.NewSliceCmd(ctx, args...)
}

// plain reports whether the calls are releases with nothing to say but their tokens,
// see script/own.lua. They have no script of their own: a server would then not know
// the other one when answers get lost, which is when that is needed.
func (b *bundle) plain() bool {
	return b.calls[0].script == releaseScript && !slices.ContainsFunc(b.calls, func(c *call) bool { return c.numbers != [3]int64{} })
}

// own appends a call's token and so many of its numbers.
func (c *call) own(args []any, numbers int) []any {
	args = append(args, &c.entry.token)
	for i := range numbers {
		args = append(args, &c.numbers[i])
	}
	return args
}

// refused reports whether the server would not run a command of many calls for what
// may be wrong with one of them, or with their being together: it judges all keys
// of a command at once.
func (b *bundle) refused() bool {
	if len(b.calls) == 1 {
		return false
	}
	kind := node.Classify(b.cmd.Err())
	return kind == node.Forbidden || kind == node.Refused
}

// callError is an error that a server answered to one call of many, see
// script/each.lua. Like any that it answers it is a redis.Error.
type callError string

func (e callError) Error() string { return string(e) }

// RedisError marks it.
func (callError) RedisError() {}

// silent reports whether nothing has come for the bundle. No script answers
// with nothing.
func (b *bundle) silent() bool {
	switch cmd := b.cmd.(type) {
	case *redis.StringCmd:
		return cmd.Val() == ""
	case *redis.SliceCmd:
		return len(cmd.Val()) == 0
	}
	return true
}

// finish hands the answers out.
func (b *bundle) finish() {
	err := b.cmd.Err()
	if err == redis.Nil {
		err = errNoReply // else it would look like success
	}
	switch cmd := b.cmd.(type) {
	case *redis.StringCmd:
		b.calls[0].done(cmd.Val(), true, err)
	case *redis.SliceCmd:
		answers := cmd.Val()
		if err == nil && len(answers) != len(b.calls) {
			err = errNoReply
		}
		for i, c := range b.calls {
			if err != nil {
				c.done("", true, err)
				continue
			}
			answer, ok := answers[i].(string)
			if !ok {
				c.done("", true, errNoReply)
			} else if text, failed := strings.CutPrefix(answer, "!"); failed {
				c.done("", true, callError(text))
			} else {
				c.done(answer, true, nil)
			}
		}
	}
}
