package lockcore_test

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"pgregory.net/rapid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// lua54Host runs scripts as Dragonfly does, in Lua 5.4 with unpack. It reads values as Lua
// expressions, one a line, and writes a line for each command and for the script's result.
const lua54Host = `
unpack = table.unpack
local function receive() return load('return ' .. (io.read() or os.exit()))() end
local function send(kind, ...)
  for _, v in ipairs{...} do
    kind = kind .. ' ' .. tostring(v):gsub('.', function(c) return ('%02x'):format(c:byte()) end)
  end
  io.stdout:write(kind, '\n'):flush()
end
redis = {error_reply = function(text) return {err = text} end}
function redis.pcall(...)
  send('call', ...)
  return receive()
end
function redis.call(...)
  local reply = redis.pcall(...)
  if type(reply) == 'table' and reply.err then error(reply) end
  return reply
end
while true do
  local source
  source, KEYS, ARGV = receive()
  local ok, result = pcall(assert(load(source)))
  if type(result) == 'table' then ok, result = false, result.err end
  send(ok and (math.type(result) or 'string') or 'error', result)
end`

// lua54 is a hook that runs EVAL in lua54Host, with its commands sent to a server.
type lua54 struct {
	server *redis.Client
	in     io.Writer
	out    *bufio.Reader
}

type luaError string

func (e luaError) Error() string { return string(e) }
func (luaError) RedisError()     {}

func luaValue(v any) string {
	switch v := v.(type) {
	case nil:
		return "false"
	case int64:
		return strconv.FormatInt(v, 10)
	case error:
		return "{err = " + luaValue(v.Error()) + "}"
	case []any:
		items := make([]string, len(v))
		for i := range v {
			items[i] = luaValue(v[i])
		}
		return "{" + strings.Join(items, ",") + "}"
	}
	return strconv.Quote(fmt.Sprint(v)) // all texts here are ASCII, which Go and Lua quote alike
}

func (l lua54) eval(ctx context.Context, args []any) (any, error) {
	texts := make([]any, len(args))
	for i := range args {
		texts[i] = fmt.Sprint(args[i])
	}
	keys := 3 + args[2].(int)
	next := luaValue(texts[1]) + "," + luaValue(texts[3:keys]) + "," + luaValue(texts[keys:])
	for {
		if _, err := fmt.Fprintln(l.in, next); err != nil {
			return nil, err
		}
		line, err := l.out.ReadString('\n')
		if err != nil {
			return nil, err
		}
		fields := strings.Split(strings.TrimRight(line, "\r\n"), " ")
		var words []any
		for _, field := range fields[1:] {
			word, _ := hex.DecodeString(field)
			words = append(words, string(word))
		}
		switch text := fmt.Sprint(words...); fields[0] {
		case "string":
			return text, nil
		case "integer":
			return strconv.ParseInt(text, 10, 64)
		case "error", "float":
			return nil, luaError(text)
		}
		reply, err := l.server.Do(ctx, words...).Result()
		if err != nil && !errors.Is(err, redis.Nil) {
			reply = err
		}
		next = luaValue(reply)
		if words[0] == "TYPE" {
			next = "{ok = " + next + "}"
		}
	}
}

func (lua54) DialHook(next redis.DialHook) redis.DialHook { return next }

func (lua54) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (l lua54) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if cmd.Name() != "eval" || cmd.Args()[1] == snapshotScript {
			return next(ctx, cmd)
		}
		result, err := l.eval(ctx, cmd.Args())
		cmd.(*redis.Cmd).SetVal(result)
		return err
	}
}

// Lua 5.4 does not compare a string with a number in math.max, and prints a float as 1.0.
func TestScriptsInLua54(t *testing.T) {
	t.Parallel()
	program := labtest.Program(t, labtest.RequireLua, "lua5.4")
	host := exec.CommandContext(t.Context(), program, "-e", lua54Host)
	in, inErr := host.StdinPipe()
	out, outErr := host.StdoutPipe()
	if err := errors.Join(inErr, outErr, host.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = host.Wait() })
	server := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded}).Nodes()[0]
	n := &scriptNode{client: labtest.Client(t, server)}
	n.client.AddHook(lua54{labtest.Client(t, server), in, bufio.NewReader(out)})

	n.client.Set(background, "lock:m", "holder", 0)
	n.client.Set(background, n.keys()[1], "41 0", 0)
	e := lockcore.Evict(lockcore.DefaultPrefix, "lock:m", "holder", 41, true)
	if got, err := n.client.Eval(background, e.Script, e.Keys, e.Args[0], e.Args[1]).Int64(); got != 1 {
		t.Fatalf("the eviction: %d, %v", got, err)
	}
	if got, err := n.client.Eval(background, lockcore.UndoEviction(), e.Keys, "9000000000000", e.Args[0], e.Args[1]).Int64(); got != 1 {
		t.Fatalf("its undo: %d, %v", got, err)
	}

	sub := n.client.Subscribe(background, "lock:wake:live")
	t.Cleanup(func() { _ = sub.Close() })
	if _, err := sub.Receive(background); err != nil {
		t.Fatal(err)
	}
	n.heard = sub.Channel(redis.WithChannelSize(1000))
	rapid.Check(t, n.check)
}
