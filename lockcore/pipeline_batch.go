package lockcore

import (
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore/node"
)

// maxBatchSize is the most calls that one run of a script serves. The server does
// nothing else meanwhile, for about 10 µs a call, and replies to the first call only
// with the last.
const maxBatchSize = 64

// scriptBatch is calls of one script that are sent as one command, see lockScript.
type scriptBatch struct {
	calls []*call
	args  []any
	cmd   redis.Cmder

	whole       bool // cmd has the script's source
	omitsMarker bool // see singleServer.omitsMarker
}

func (b *scriptBatch) hasMarker() bool {
	e := b.calls[0].entry
	return e != nil && e.terms.marker != "" && !b.omitsMarker
}

// groupCalls groups calls of the same script into batches, reusing the memory of
// earlier. In a cluster each call is its own batch, since the keys are on different
// servers.
func (p *pipeliner) groupCalls(calls []*call, earlier []*scriptBatch) []*scriptBatch {
	all := earlier[:0]
	for _, c := range calls {
		i := len(all) - 1
		for i >= 0 && all[i].calls[0].script != c.script {
			i--
		}
		if i < 0 || len(all[i].calls) >= int(p.batchSize.Load()) || !all[i].calls[0].alike(c) {
			i = len(all)
			all = appendEmptyBatch(all)
		}
		all[i].calls = append(all[i].calls, c)
	}
	return all
}

// appendEmptyBatch reuses a batch beyond the slice's length, if there is one.
func appendEmptyBatch(all []*scriptBatch) []*scriptBatch {
	i := len(all)
	if i < cap(all) {
		all = all[:i+1]
	} else {
		all = append(all, nil)
	}
	if all[i] == nil {
		all[i] = new(scriptBatch)
	}
	all[i].calls = all[i].calls[:0]
	return all
}

// alike reports whether two calls of a script can share a run of it.
func (c *call) alike(d *call) bool {
	if c.entry == nil {
		return false
	}
	return c.window == d.window && c.floor == d.floor && c.entry.terms == d.entry.terms
}

// prepare builds the batch's command; whole sends the script's source instead of its
// hash. Strings and numbers are passed as pointers, which need no allocation.
func (b *scriptBatch) prepare(ctx context.Context, whole bool) {
	first := b.calls[0]
	n := len(b.calls)
	script := first.script
	if n > 1 {
		script = script.many
	}
	script.load()
	b.whole = whole

	args := slices.Grow(b.args[:0], 11+7*n)
	if whole {
		args = append(args, "eval", &script.source)
	} else {
		args = append(args, "evalsha", &script.hash)
	}
	if first.entry == nil {
		b.cmd = redis.NewStringCmd(ctx, append(args, first.args...)...)
		return
	}

	args = b.appendKeys(args)
	t := &first.entry.terms
	terms := [...]any{&t.life, &t.ttl, &first.window, first.channel}
	numbers := first.script.own - 1 - len(first.args)
	termCount := first.script.terms
	if b.plain() {
		numbers = 0
		termCount = 0
	}
	if n == 1 {
		b.args = append(first.own(args, numbers), terms[:termCount]...)
		b.cmd = redis.NewStringCmd(ctx, b.args...)
		return
	}

	args = append(append(args, n), terms[:]...)
	for _, c := range b.calls {
		args = c.own(args, numbers)
	}
	b.args = args
	b.cmd = redis.NewCmd(ctx, b.args...)
}

// appendKeys appends the number of keys and the keys of a script on locks.
func (b *scriptBatch) appendKeys(args []any) []any {
	first := b.calls[0]
	t := &first.entry.terms
	keys := 4 * len(b.calls)
	if b.hasMarker() {
		keys++
	}
	if first.floor != "" {
		keys++
	}
	args = append(args, keys)

	for i := range first.entry.keys {
		for _, c := range b.calls {
			args = append(args, &c.entry.keys[i])
		}
	}
	if b.hasMarker() {
		args = append(args, &t.marker)
	}
	if first.floor != "" {
		args = append(args, &first.floor)
	}
	return args
}

// plain reports whether the calls are releases whose only argument is the token, see
// script/own.lua. They have no script of their own: a server would then not have the full script
// cached when replies get lost, which is when that is needed.
//
// The same release twice is not plain, since allown.lua would confirm both.
func (b *scriptBatch) plain() bool {
	for i, c := range b.calls {
		repeats := func(d *call) bool { return d.entry.token == c.entry.token && d.entry.keys[0] == c.entry.keys[0] }
		if c.script != releaseScript || c.numbers != [3]int64{} || slices.ContainsFunc(b.calls[:i], repeats) {
			return false
		}
	}
	return true
}

// own appends the call's token, the first of its numbers, and its other arguments to args.
func (c *call) own(args []any, numbers int) []any {
	args = append(args, &c.entry.token)
	for i := range numbers {
		args = append(args, &c.numbers[i])
	}
	return append(args, c.args...)
}

// refused reports whether the server has rejected a command of many calls. It checks all keys of a
// command at once, so the cause may be one of the calls, or only their combination.
func (b *scriptBatch) refused() bool {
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

// RedisError implements redis.Error.
func (callError) RedisError() {}

// silent reports whether the batch got no reply. No script returns an empty one.
func (b *scriptBatch) silent() bool {
	switch cmd := b.cmd.(type) {
	case *redis.StringCmd:
		return cmd.Val() == ""
	case *redis.Cmd:
		return cmd.Val() == nil
	}
	return true
}

// reply returns the reply to call i of a batch that has not failed.
func (b *scriptBatch) reply(i int) (text string, ok bool) {
	switch cmd := b.cmd.(type) {
	case *redis.StringCmd:
		return cmd.Val(), true
	case *redis.Cmd:
		reply := cmd.Val() // of all calls, unless it is a list with one for each
		list, _ := reply.([]any)
		if len(list) == len(b.calls) {
			reply = list[i]
		}
		text, ok = reply.(string)
	}
	return text, ok
}

func oneByOne(calls []*call) (batches []*scriptBatch) {
	for _, c := range calls {
		batches = append(batches, &scriptBatch{calls: []*call{c}})
	}
	return batches
}

// finish delivers the replies. It returns the calls of a shared run for which an ACL has denied
// a command: only the error of a single run shows which, see nameDenied.
func (b *scriptBatch) finish() (denied []*call) {
	err := b.cmd.Err()
	if err == redis.Nil {
		err = errNoReply // else it would look like success
	}
	switch cmd := b.cmd.(type) {
	case *redis.StringCmd:
		b.calls[0].done(cmd.Val(), true, b.calls[0].nameDenied(err))
	case *redis.Cmd:
		if err != nil && strings.Contains(err.Error(), commandDenial) { // in the part that the calls share
			return b.calls
		}
		for i, c := range b.calls {
			if err != nil {
				c.done("", true, c.nameDenied(err))
				continue
			}
			answer, ok := b.reply(i)
			text, failed := strings.CutPrefix(answer, "!")
			switch {
			case !ok:
				c.done("", true, errNoReply)
			case !failed:
				c.done(answer, true, nil)
			case strings.Contains(text, commandDenial):
				denied = append(denied, c)
			default:
				c.done("", true, c.nameDenied(callError(text)))
			}
		}
	}
	return denied
}
