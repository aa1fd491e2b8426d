package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"
	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
	"dlock/ui/internal/words"
)

// happenings has an event of each kind, and hostile bytes.
func happenings() []inspect.Event {
	at := func(ms int) time.Time { return fixedNow.Add(time.Duration(ms) * time.Millisecond) }
	return []inspect.Event{
		{At: at(0), Kind: inspect.Taken, Key: "lock:orders:42", Token: tokenA, Owner: "web-3:4711", Text: "3 of 3 nodes"},
		{At: at(1), Kind: inspect.Renewed, Key: "lock:orders:42", Token: tokenA, Owner: "web-3:4711", Text: "9.9s left"},
		{At: at(2), Kind: inspect.LostNode, Key: "lock:orders:42", Node: "n3", Token: tokenA, Owner: "web-3:4711", Text: "now on 2 of 3 nodes; missing on n3"},
		{At: at(3), Kind: inspect.GainedNode, Key: "lock:orders:42", Node: "n3", Token: tokenA, Owner: "web-3:4711", Text: "now on 3 of 3 nodes; added on n3"},
		{At: at(4), Kind: inspect.HandedOver, Key: "lock:orders:42", Token: tokenB, Owner: "api-2:9", Text: "from web-3:4711"},
		{At: at(5), Kind: inspect.Released, Key: "lock:orders:42", Token: tokenB, Owner: "api-2:9"},
		{At: at(6), Kind: inspect.Ended, Key: harness.HostileKey, Token: "t\x1b]0;owned\a"},
		{At: at(7), Kind: inspect.WentSplit, Key: "lock:\xff", Token: "\x80tok", Text: "two\nlines\x1b[2J"},
		{At: at(8), Kind: inspect.WentNoTTL, Key: "-n", Token: "t", Owner: "o\u202e"},
		{At: at(9), Kind: inspect.NodeFell, Node: "n2", Text: "connection refused"},
		{At: at(10), Kind: inspect.NodeWentUp, Node: "n2", Text: "reachable again"},
		{At: at(11), Kind: inspect.Operator, Key: "lock:orders:42", Token: tokenA, Owner: "web-3:4711", Text: "force-release: released; deleted on 3 of 3 nodes"},
		{At: at(12), Kind: inspect.Gap, Text: "no samples for 4s; events may have been missed"},
	}
}

func TestWatchScreens(t *testing.T) {
	all := happenings()
	for _, c := range []struct {
		name string
		args []string
		tty  bool
	}{
		{"text", nil, false},
		{"text-colour", []string{"--color", "always"}, false},
		{"text-ascii", []string{"--ascii"}, false},
		{"renewals", []string{"--renewals"}, false},
		{"renewed", []string{"--event", "renewed"}, false},
		{"jsonl", []string{"-o", "jsonl"}, false},
		{"some", []string{"--event", "taken,node-down", "--event", "split"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			fake := watched(withEvents(picture(3, nil), 0), withEvents(picture(3, nil), 0, all[:5]...), withEvents(picture(3, nil), 0, all...))
			e := harness.Invocation{Args: append([]string{"watch", "--for", "50ms"}, c.args...), Fake: fake}.Run(t)
			harness.WantCode(t, e, exit.Incomplete) // there was a gap
			harness.WantSentence(t, e, "some events are missing", "gap")
			golden.RequireEqual(t, []byte(e.Out))
			checkPrintable(t, e.Out)
			if len(e.ReadOnly) != 1 || !e.ReadOnly[0] {
				t.Error("watch did not open its nodes read-only")
			}
			if c.name == "jsonl" {
				for line := range strings.Lines(e.Out) {
					harness.WantJSON(t, "watch", line)
				}
			}
		})
	}
}

// However the events are spread over snapshots, each comes once and in order,
// and those that were pushed out are counted.
func TestEachEventOnce(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		room := rapid.IntRange(1, 8).Draw(rt, "room")
		var all []inspect.Event
		var seen uint64
		next, missedAll := 0, uint64(0)
		for range rapid.IntRange(1, 10).Draw(rt, "snapshots") {
			for range rapid.IntRange(0, 12).Draw(rt, "events") {
				all = append(all, inspect.Event{Text: fmt.Sprint(len(all))})
			}
			kept := all[max(0, len(all)-room):]
			s := inspect.Snapshot{Events: kept, EventsDropped: uint64(len(all) - len(kept))}
			events, missed := s.NewEvents(seen)
			seen = uint64(len(all))
			next += int(missed)
			missedAll += missed
			for _, e := range events {
				if e.Text != fmt.Sprint(next) {
					rt.Fatalf("event %s, want %d", e.Text, next)
				}
				next++
			}
		}
		if next != len(all) {
			rt.Fatalf("%d of %d events, %d of them missed", next, len(all), missedAll)
		}
	})
}

func TestWatchSaysWhatWasPushedOut(t *testing.T) {
	many := make([]inspect.Event, 5)
	for i := range many {
		many[i] = inspect.Event{At: fixedNow, Kind: inspect.Taken, Key: fmt.Sprintf("lock:%d", i)}
	}
	fake := watched(withEvents(picture(1, nil), 0), withEvents(picture(1, nil), 7, many...))
	e := harness.Invocation{Args: []string{"watch", "--for", "50ms", "--event", "released"}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.Incomplete)
	if !strings.Contains(e.Out, "gap") || !strings.Contains(e.Out, "7 events dropped") || strings.Contains(e.Out, "taken") {
		t.Errorf("%s", e.Out)
	}
}

func TestWatchEnds(t *testing.T) {
	t.Parallel()
	up, down := picture(3, nil), picture(3, nil, 1)
	none := picture(3, nil, 0, 1, 2)
	// One refuses at once, the others may take their time.
	pending := picture(3, nil, 0, 1, 2)
	pending.Target.Nodes[0].State, pending.Target.Nodes[1].State = inspect.NodePending, inspect.NodePending
	denied := picture(1, nil)
	denied.Target.Nodes[0].State, denied.Target.Nodes[0].Error = inspect.NodeDenied, "NOAUTH Authentication required."
	behind := picture(1, nil)
	behind.Target.Nodes[0].Partial = "is a replica whose link to its primary is down"
	forbidden, scanning := picture(1, nil), picture(1, nil)
	forbidden.Complete, forbidden.Findings = false, []inspect.NodeFinding{{Finding: inspect.Finding{ID: "forbidden-keys"}}}
	scanning.Complete = false
	for _, c := range []struct {
		name  string
		steps []inspect.Snapshot // the end comes after them
		code  int
		words []string
	}{
		{"all well", []inspect.Snapshot{up, up}, exit.OK, nil},
		{"nothing was seen", nil, exit.Incomplete, []string{"no node replied within --for"}},
		{"no node at the start", []inspect.Snapshot{none}, exit.NoNode, []string{"no node reachable", "n1", "n3"}},
		{"not asked yet, then up", []inspect.Snapshot{pending, up, up}, exit.OK, nil},
		{"not asked yet, then none", []inspect.Snapshot{pending, none}, exit.NoNode, []string{"no node reachable: n1 (127.0.0.1:7001) connection refused"}},
		{"never asked", []inspect.Snapshot{pending}, exit.Incomplete, []string{"no node replied within --for"}},
		{"not permitted", []inspect.Snapshot{denied}, exit.Refused, []string{"NOAUTH"}},
		{"keys are denied", []inspect.Snapshot{forbidden, forbidden}, exit.Incomplete, []string{"some keys could not be read"}},
		{"keys wait to be read", []inspect.Snapshot{scanning, scanning}, exit.OK, nil},
		{"no node later on", []inspect.Snapshot{up, none, up}, exit.Incomplete, []string{"some events may be missing", "n3"}},
		{"a node down at the end", []inspect.Snapshot{up, down}, exit.Incomplete, []string{"some events may be missing", "n2"}},
		{"a node down all the time", []inspect.Snapshot{down, down}, exit.Incomplete, []string{"incomplete: n2"}},
		{"a node that may lack locks", []inspect.Snapshot{behind, behind}, exit.Incomplete, []string{"incomplete: n1", "whose link to its primary is down"}},
		{"a node that lacks some later on", []inspect.Snapshot{picture(1, nil), behind}, exit.Incomplete, []string{"some events may be missing", "n1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			duration := "50ms"
			if c.code == exit.NoNode || c.code == exit.Refused {
				duration = "1h" // it ends by itself
			}
			e := harness.Invocation{Args: []string{"watch", "--for", duration}, Fake: watched(c.steps...)}.Run(t)
			harness.WantCode(t, e, c.code)
			if c.code == exit.OK {
				harness.WantSilentStderr(t, e)
				return
			}
			harness.WantSentence(t, e, c.words...)
		})
	}
}

// A person who ends a watch has done nothing wrong.
func TestInterruptedWatchEndsWell(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	fake := &harness.FakeInspector{OnWatch: func(ctx context.Context, emit func(inspect.Snapshot)) error {
		emit(withEvents(picture(1, nil), 0, happenings()[0]))
		cancel()
		<-ctx.Done()
		return ctx.Err()
	}}
	e := harness.Invocation{Args: []string{"watch"}, Fake: fake, Ctx: ctx}.Run(t)
	harness.WantCode(t, e, exit.OK)
	harness.WantSilentStderr(t, e)
	if !strings.Contains(e.Out, "lock:orders:42") {
		t.Errorf("what was seen before was not printed: %q", e.Out)
	}
}

func TestWatchWithoutAReader(t *testing.T) {
	steps := func() *harness.FakeInspector {
		return watched(withEvents(picture(1, nil), 0), withEvents(picture(1, nil), 0, happenings()...))
	}
	e := harness.Invocation{Args: []string{"watch"}, Fake: steps(), Stdout: &brokenWriter{fmt.Errorf("write: %w", syscall.EPIPE)}}.Run(t)
	harness.WantCode(t, e, exit.BrokenPipe)
	harness.WantSilentStderr(t, e)
	e = harness.Invocation{Args: []string{"watch"}, Fake: steps(), Stdout: &brokenWriter{syscall.ENOSPC}}.Run(t)
	harness.WantCode(t, e, exit.Failure)
	harness.WantSentence(t, e, "no space left")
}

// A reader that stands still does not stop the looking, nor the end.
func TestWatchWithAReaderThatStandsStill(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	looks := 0
	fake := &harness.FakeInspector{OnWatch: func(ctx context.Context, emit func(inspect.Snapshot)) error {
		var all []inspect.Event
		for range 100 {
			all = append(all, happenings()[0])
			emit(withEvents(picture(1, nil), 0, all...))
			looks++
		}
		cancel()
		return ctx.Err()
	}}
	e := harness.Invocation{Args: []string{"watch"}, Fake: fake, Ctx: ctx, Stdout: w}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if looks != 100 {
		t.Errorf("%d looks", looks)
	}
	if err := errors.Join(r.Close(), w.Close()); err != nil {
		t.Error(err)
	}
}

// Whatever an event carries is one line that acts on nothing, and one object as
// the schema has it.
func TestAnyEventIsOneLine(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		e := inspect.Event{
			At: fixedNow, Kind: rapid.SampledFrom(inspect.EventKinds()).Draw(rt, "kind"), Key: hostile().Draw(rt, "key"), Node: hostile().Draw(rt, "node"),
			Token: hostile().Draw(rt, "token"), Owner: hostile().Draw(rt, "owner"), Text: hostile().Draw(rt, "text"),
		}
		l := output.Options{Color: rapid.Bool().Draw(rt, "colour"), Voice: words.Voice{ASCII: rapid.Bool().Draw(rt, "ascii")}}
		pg := output.Page{Options: l}
		pg.EventLine("", &e, l.EventSubject(&e))
		line := strings.TrimSuffix(pg.String(), "\n")
		if r, ok := inert(line); !ok || strings.Contains(line, "\n") {
			rt.Fatalf("%U in %q", r, line)
		}
		var b strings.Builder
		if err := document.WriteEvent(&b, "", &e); err != nil {
			rt.Fatal(err)
		}
		if r, ok := inert(b.String()); !ok || strings.Count(b.String(), "\n") != 1 {
			rt.Fatalf("%U in %q", r, b.String())
		}
		harness.WantJSON(t, "watch", b.String())
	})
}

func TestWatchLooksOftenUnlessTold(t *testing.T) {
	for _, c := range []struct {
		args, env []string
		want      time.Duration
	}{
		{nil, nil, 400 * time.Millisecond},
		{[]string{"--interval", "2s"}, nil, 2 * time.Second},
		{nil, []string{"DLOCK_INTERVAL=3s"}, 3 * time.Second},
	} {
		e := harness.Invocation{Args: append([]string{"watch", "a*", "--for", "1ms"}, c.args...), Env: c.env, Fake: watched(picture(1, nil))}.Run(t)
		if e.Settings.Look.Interval != c.want || fmt.Sprint(e.Settings.Look.Match) != "[a*]" {
			t.Errorf("%q %q: every %v, %q", c.args, c.env, e.Settings.Look.Interval, e.Settings.Look.Match)
		}
	}
}

func TestWatchShowsThePreviousTokenOfAHandover(t *testing.T) {
	heldBy := func(token string) inspect.Snapshot {
		return picture(1, []inspect.Lock{{ID: inspect.ID{Key: "lock:a"}, State: inspect.Held, Owners: []inspect.Owner{{Token: token, Holds: true}}}})
	}
	handover := inspect.Event{At: fixedNow, Kind: inspect.HandedOver, Key: "lock:a", Token: "2222bbbb2222bbbb", Text: "from another token"}
	live := handover
	live.Reason = &inspect.Reason{FromToken: "1111aaaa1111aaaa"}
	steps := []inspect.Snapshot{heldBy("1111aaaa1111aaaa"), later(withEvents(heldBy(handover.Token), 0, handover), time.Second)}
	file := filepath.Join(t.TempDir(), "recording")
	w, err := record.Create(file, record.MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Add(steps[0]), w.Add(steps[1]), w.Close()); err != nil {
		t.Fatal(err)
	}
	for format, want := range map[string]string{"text": "from token 1111aaaa1111aaaa", "jsonl": `"previous":{"token":"1111aaaa1111aaaa"`} {
		harness.WantPhrases(t, harness.Invocation{Args: []string{"watch", "--for", "50ms", "-o", format}, Fake: watched(steps[0], later(withEvents(heldBy(live.Token), 0, live), time.Second))}.Run(t).Out, want)
		harness.WantPhrases(t, printedBy(t, "watch", "--from", file, "-o", format), want) // recorded without a reason
	}
}
