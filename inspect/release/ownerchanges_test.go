package release

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
)

// forcedRelease is what MONITOR shows of dlock's release of a key, with the commands of its script.
func forcedRelease(t *testing.T, key string, inScript ...string) string {
	t.Helper()
	plan, err := inspect.PlanRelease(*stored{key, unique, start.Add(time.Hour), 0}.read(start), unique)
	if err != nil {
		t.Fatal(err)
	}
	script, err := strconv.QuotedPrefix(strings.TrimPrefix(plan.Steps[0].Command, "EVAL "))
	if err != nil {
		t.Fatal(err)
	}
	sample := sampleOf(`[0 10.0.0.9:1] "eval" ` + script + ` "1" "` + key + `" "` + unique + `"`)
	for _, command := range inScript {
		sample += sampleOf("[0 lua] " + command)
	}
	return sample
}

func TestOnlyATracedOperatorExplainsAChangeToTheOwnersLocks(t *testing.T) {
	inAnHour := start.Add(time.Hour)
	seen := start.Add(time.Second)
	ends := func(w *Watch) { w.Read([]*inspect.Lock{stored{key: "a"}.read(seen)}, seen) }
	appears := func(key string) func(*Watch) {
		return func(w *Watch) {
			w.DetectAcquisitions([]*inspect.Lock{with(stored{key, otherUnique, inAnHour, 0}.read(seen), ofWeb3)}, seen)
		}
	}
	written := func(change inspect.Change) func(*Watch) {
		return func(w *Watch) { w.Written(nil, map[string]inspect.Change{"a": change}, seen) }
	}
	forced := forcedRelease(t, "a", `"DEL" "a"`)
	for name, c := range map[string]struct {
		change  func(*Watch)
		sample  string
		running bool
	}{
		"a forced release":              {ends, forced, false},
		"one that a guard sees":         {written(inspect.ChangeWritten), forced, false},
		"one in a batch of keys":        {written(inspect.ChangeInBatch), forced, false},
		"an undo":                       {appears("c"), forcedRelease(t, "c", `"SET" "c" "web-3:77"`), false},
		"an end that the trace missed":  {ends, "", true},
		"a release that found no token": {ends, forcedRelease(t, "a", `"GET" "a"`), true},
		"a release of another key":      {ends, forcedRelease(t, "c", `"DEL" "c"`), true},
		"a new hold after a release":    {appears("a"), forced, true},
	} {
		w := watchOfWeb3(stored{"a", unique, inAnHour, 0}.read(start))
		w.AddOwned(with(stored{"b", unique, inAnHour, 0}.read(start), ofWeb3), unique, nil, start)
		traced := w.Trace()
		c.change(w)
		if !w.Spares("b", unique) || w.End().Before(seen.Add(traceDelay)) {
			t.Errorf("%s: the owner's lock is not kept until the trace has had time", name)
		}
		traced.Add(c.sample)
		w.Read(nil, seen.Add(traceDelay))
		if w.Spares("b", unique) != c.running || w.OwnerIsInDoubt() == c.running {
			t.Errorf("%s: running is %v", name, !c.running)
		}
	}
}
