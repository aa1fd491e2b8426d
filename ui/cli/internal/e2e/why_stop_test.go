package e2e

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
	"github.com/google/uuid"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// pollerTrace adds to an in-process server what a trace needs. Its MONITOR shows clients that poll for one key.
type pollerTrace struct {
	key      string
	tokens   []string // one for each client
	monitors sync.Map // has the connections that have sent MONITOR
}

const idleServerInfo = "redis_version:7.0.15\r\nrole:master\r\nmaxmemory:0\r\nused_memory:1000000\r\n" +
	"client_recent_max_input_buffer:0\r\ninstantaneous_input_kbps:1\r\nused_cpu_sys:1\r\nused_cpu_user:1\r\n"

func (p *pollerTrace) handle(c *server.Peer, command string, args ...string) (handled bool) {
	_, isMonitor := p.monitors.Load(c)
	if isMonitor && command != "RESET" {
		writeMonitorLine(c, time.Now(), "127.0.0.1", command, args...)
	}
	switch command {
	case "INFO":
		c.WriteBulk(idleServerInfo)
	case "SUBSCRIBE": // the in-process server would reject all other commands afterwards
		c.WritePushLen(3)
		c.WriteBulk("subscribe")
		c.WriteBulk(args[0])
		c.WriteInt(1)
	case "MONITOR":
		p.monitors.Store(c, true)
		c.WriteOK()
	case "RESET":
		p.monitors.Delete(c)
		c.WriteInline("RESET")
	case "WAIT":
		ms, _ := strconv.Atoi(args[1])
		end := time.Now().Add(time.Duration(ms) * time.Millisecond)
		if isMonitor {
			p.writeAttempts(c, end)
		}
		time.Sleep(time.Until(end))
		c.WriteInt(0)
	default:
		return false
	}
	return true
}

func (p *pollerTrace) writeAttempts(c *server.Peer, end time.Time) {
	const interval = 100 * time.Millisecond
	for at := time.Now().Truncate(interval).Add(interval); !at.After(end); at = at.Add(interval) {
		time.Sleep(time.Until(at))
		for i, token := range p.tokens {
			writeMonitorLine(c, at, fmt.Sprint("192.0.2.", i+1), "set", p.key, token, "ex", "3600", "nx")
		}
	}
}

func writeMonitorLine(c *server.Peer, at time.Time, host, command string, args ...string) {
	line := fmt.Sprintf("%d.%06d [0 %s:40000] %q", at.Unix(), at.Nanosecond()/1000, host, command)
	for _, arg := range args {
		line += " " + strconv.Quote(arg)
	}
	c.WriteInline(line)
	c.Flush()
}

// bufferedPipe accepts commands while the server is still in WAIT, as a socket does.
type bufferedPipe struct {
	net.Conn
	unsent chan []byte
}

func withSendBuffer(ctx context.Context, pipe net.Conn) net.Conn {
	b := bufferedPipe{pipe, make(chan []byte, 64)}
	go func() {
		for {
			select {
			case data := <-b.unsent:
				_, _ = pipe.Write(data) // the next Read reports a closed pipe
			case <-ctx.Done():
				return
			}
		}
	}()
	return b
}

func (b bufferedPipe) Write(data []byte) (int, error) {
	b.unsent <- bytes.Clone(data)
	return len(data), nil
}

func (b bufferedPipe) SetDeadline(t time.Time) error  { return b.SetReadDeadline(t) }
func (bufferedPipe) SetWriteDeadline(time.Time) error { return nil }

// No evidence is awaited, so the command decides when to stop. On simulated time, no stall can cost it any.
func TestWhyHasTheAnswerWhenItStopsByItself(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// A bubble begins in 2000, when MONITOR's timestamps had a digit less.
		time.Sleep(time.Until(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)))
		pollers := &pollerTrace{key: "billing:run", tokens: []string{uuid.NewString(), uuid.NewString(), uuid.NewString()}}
		simulated := miniredis.NewMiniRedis()
		simulated.ClockTTL(true)
		t.Cleanup(simulated.Close)
		if err := simulated.Set(pollers.key, uuid.NewString()); err != nil {
			t.Fatal(err)
		}
		simulated.SetTTL(pollers.key, 40*time.Minute)
		dial := func(context.Context, string, string) (net.Conn, error) {
			conn, err := simulated.Dial() // the first call starts the server
			if err != nil {
				return nil, err
			}
			simulated.Server().SetPreHook(pollers.handle)
			return withSendBuffer(t.Context(), conn), nil
		}

		var out, errs strings.Builder
		p := harness.NewProgram(nil, strings.NewReader(""), &out, &errs)
		p.Connect = func(*cmdutil.Factory, bool) (*cmdutil.Connection, error) {
			nodes, err := node.OpenAll([]string{"redis://127.0.0.1:1"}, node.Options{Dialer: dial})
			if err != nil {
				return nil, err
			}
			config := p.Settings.Look
			config.Match = p.Settings.Globs()
			config.Holds = new(inspect.HoldLog)
			return &cmdutil.Connection{
				Inspector: inspect.New(nodes, config),
				Nodes:     nodes,
				Holds:     config.Holds,
				Close:     func() { node.CloseAll(nodes) },
			}, nil
		}
		began := time.Now()
		code := p.Main(t.Context(), []string{"why"})

		e := harness.Result{Code: code, Out: out.String(), Err: errs.String()}
		harness.WantCode(t, e, exit.Trouble)
		harness.WantOnEitherStream(t, e, "billing:run may be abandoned. It blocks 3 clients.")
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("why went on for %v although the problem was certain", took)
		}
	})
}
