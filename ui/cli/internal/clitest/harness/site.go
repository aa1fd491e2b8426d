package harness

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// Site is the command line on the nodes of a lab.
type Site struct {
	T     *testing.T
	Lab   *lab.Lab
	URLs  []string
	State string
}

// NewSite starts nodes, with args for redis-server. They stop with the test.
func NewSite(t *testing.T, kind lab.Kind, nodes int, args ...string) *Site {
	t.Helper()
	l := labtest.Start(t, lab.Config{Nodes: nodes, Kind: kind, Args: args})
	return &Site{T: t, Lab: l, URLs: l.URLs(), State: t.TempDir()}
}

// Env has the lab's nodes. The timeout leaves room for a busy machine: nothing here waits for it except
// where a node is paused.
func (s *Site) Env() []string {
	return []string{"DLOCK_NODES=" + strings.Join(s.URLs, " "), "XDG_STATE_HOME=" + s.State, "DLOCK_TIMEOUT=10s"}
}

// Run runs the program as main does, with the lab's nodes in the environment.
func (s *Site) Run(args ...string) Result {
	s.T.Helper()
	var out, errs bytes.Buffer
	code := entry.Main(s.T.Context(), args, s.Env(), strings.NewReader(""), &out, &errs)
	return Result{Code: code, Out: out.String(), Err: errs.String()}
}

// Do sends a command to the numbered nodes, counted from 1.
func (s *Site) Do(nodes []int, args ...any) {
	s.T.Helper()
	for _, n := range nodes {
		c := labtest.Client(s.T, s.Lab.Nodes()[n-1])
		if err := c.Do(s.T.Context(), args...).Err(); err != nil {
			s.T.Fatalf("n%d: %v: %v", n, args[0], err)
		}
	}
}

// Stored returns a string from the numbered node, or "".
func (s *Site) Stored(node int, key string) string {
	s.T.Helper()
	v, _ := labtest.Client(s.T, s.Lab.Nodes()[node-1]).Get(s.T.Context(), key).Result()
	return v
}

// Document is `ls -o json` or `get -o json`, checked against the schema.
func (s *Site) Document(args ...string) (doc struct {
	Complete bool
	Target   struct{ Nodes []struct{ State string } }
	Locks    []struct {
		Key    string
		KeyB64 *string `json:"key_b64"`
		State  string
		Flags  []string
		Holder *struct {
			Token    string
			TokenB64 *string `json:"token_b64"`
		}
		Votes struct{ Need, Agree, Of, Unreachable int }
		TTLMS *int64 `json:"ttl_ms"`
		Nodes []struct{ State string }
	}
}) {
	s.T.Helper()
	e := s.Run(append(args, "-o", "json")...)
	WantDocument(s.T, e.Out)
	if err := json.Unmarshal([]byte(e.Out), &doc); err != nil {
		s.T.Error(err)
	}
	return doc
}

var AllFive = []int{1, 2, 3, 4, 5}

func (s *Site) Database(db int) *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: s.Lab.Nodes()[0].Addr(), DB: db, ReadTimeout: labtest.Patience})
	s.T.Cleanup(func() { _ = c.Close() })
	return c
}

// Backdate makes all remembered holds an hour older, and the last poll by the given time.
func (s *Site) Backdate(look time.Duration) {
	s.T.Helper()
	const keptAccess = 11
	shifts := []time.Duration{time.Hour, look, 0, time.Hour, time.Hour, keptAccess: look} // by column
	files, _ := filepath.Glob(filepath.Join(s.State, "dlock", "seen*"))
	for _, file := range files {
		lines, err := os.ReadFile(file)
		if err != nil {
			s.T.Fatal(err)
		}
		var out []byte
		for line := range strings.Lines(string(lines)) {
			columns := strings.Fields(line)
			for i, by := range shifts[:min(len(shifts), len(columns)-1)] {
				if n, _ := strconv.ParseInt(columns[i+1], 10, 64); n != 0 {
					columns[i+1] = fmt.Sprint(n - by.Milliseconds())
				}
			}
			out = fmt.Appendln(out, strings.Join(columns, " "))
		}
		if err := os.WriteFile(file, out, 0o600); err != nil {
			s.T.Fatal(err)
		}
	}
}

// LeaveAlone makes a key one that no client has used for five minutes.
func (s *Site) LeaveAlone(key string) {
	dump := labtest.Client(s.T, s.Lab.Nodes()[0]).Dump(s.T.Context(), key).Val()
	s.Do([]int{1}, "RESTORE", key, 0, dump, "REPLACE", "IDLETIME", 302) // the server counts whole seconds, so 300 can read as 4m59s
}

// SetIdle writes a key that no client has used for two hours. A ttl of 0 is none.
func (s *Site) SetIdle(key, value string, ttl time.Duration) {
	s.Do([]int{1}, "SET", key, value)
	dump := s.Database(0).Dump(s.T.Context(), key).Val()
	s.Do([]int{1}, "RESTORE", key, ttl.Milliseconds(), dump, "REPLACE", "IDLETIME", 7200)
}

// Send runs commands without quotes, separated by semicolons, on all nodes.
func (s *Site) Send(commands string) {
	s.T.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		var args []any
		for word := range strings.SplitSeq(command, " ") {
			args = append(args, word)
		}
		for n := range s.URLs {
			s.Do([]int{n + 1}, args...)
		}
	}
}

// Content describes a key on the first node, and whether it has a TTL.
func (s *Site) Content(key string) string {
	c := s.Database(0)
	ctx := s.T.Context()
	return fmt.Sprint(c.Type(ctx, key).Val(), c.PTTL(ctx, key).Val() > 0, c.Get(ctx, key).Val(), c.HGetAll(ctx, key).Val(), c.SMembersMap(ctx, key).Val(),
		c.ZRangeWithScores(ctx, key, 0, -1).Val(), c.LRange(ctx, key, 0, -1).Val(), c.XRange(ctx, key, "-", "+").Val())
}

// ExpiryOf is when a key expires on the first node. It goes by the server's clock, so that no stall shifts it.
func (s *Site) ExpiryOf(key string) time.Time {
	ctx := s.T.Context()
	tx := s.Database(0).TxPipeline()
	now := tx.Time(ctx)
	ttl := tx.PTTL(ctx, key)
	if _, err := tx.Exec(ctx); err != nil {
		s.T.Fatal(err)
	}
	return now.Val().Add(ttl.Val())
}

// GetOnTerminal returns what get shows to a person.
func (s *Site) GetOnTerminal(key string) Result {
	var out, errs strings.Builder
	p := NewProgram(append(s.Env(), "TERM=xterm", "NO_COLOR=1"), strings.NewReader(""), &out, &errs)
	p.Terminal = func(stream any) (int, bool) { return 120, stream == any(&out) }
	code := p.Main(s.T.Context(), []string{"get", key})
	return Result{Code: code, Out: ansi.Strip(out.String()), Err: errs.String()}
}
