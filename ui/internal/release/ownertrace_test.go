package release

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
)

func sampleOf(command string) string { return "+1700000000.000001 " + command + "\r\n" }

func TestAnyTracedValueWithTheNameShowsARunningOwner(t *testing.T) {
	for command, want := range map[string]bool{
		`[0 10.0.0.1:1] "SET" "job" "web-3:77" "NX"`:             true,
		`[0 10.0.0.1:1] "SET" "heartbeat" "web-3" "EX" "9"`:      true,
		`[0 10.0.0.1:1] "EVALSHA" "ab" "1" "other" "web-3:77"`:   true,
		`[0 lua] "hincrby" "other" "web-3:1" "1"`:                true,
		`[2 10.0.0.1:1] "LPUSH" "done" "{\"worker\":\"web-3\"}"`: true,
		`[0 10.0.0.1:1] "SET" "job" "web-30:77" "NX"`:            false,
		`[0 10.0.0.1:1] "SET" "lock:web-3:job" "web-4" "NX"`:     false,
		`[0 10.0.0.1:1] "EVALSHA" "ab" "1" "lock:web-3:job" "1"`: false,
		`[0 10.0.0.1:1] "SISMEMBER" "holders" "web-3"`:           false,
		`[0 10.0.0.1:1] "memory" "usage" "lock:web-3:job"`:       false,
	} {
		var w Watch
		w.AddOwned(with(stored{"job", unique, start.Add(time.Hour), 0}.read(start), ofWeb3), unique, nil, start)
		w.Trace("1").Add(sampleOf(command))
		if !w.NoteTrace() || w.OwnerIsRunning() != want || w.Spares("job", unique) != want {
			t.Errorf("%s: running is %v", command, w.OwnerIsRunning())
		}
	}
}

func TestTheLockThatARunningOwnerWaitsForIsSuggested(t *testing.T) {
	var w Watch
	var spared []*inspect.Lock
	for n := range 3 * MaxNamed {
		l := with(stored{fmt.Sprint("job:", n), unique, start.Add(time.Hour), 0}.read(start), ofWeb3)
		w.AddOwned(l, unique, nil, start)
		spared = append(spared, l)
	}
	w.Trace().Add(sampleOf(`[0 10.0.0.1:1] "SET" "job:9" "web-3:77" "NX"`))
	got := w.Suggested(spared)
	if len(got) != 1 || got[0].Lock.ID.Key != "job:9" {
		t.Errorf("got %+v", got)
	}
}

func TestContainsWord(t *testing.T) {
	for s, want := range map[string]bool{
		"web-3": true, "web-3:17": true, "a web-33 web-3": true, "(web-3)": true, "web-3.local": true, `"web-3"`: true,
		"": false, "web-33": false, "xweb-3": false, "web-3-b": false, "web-3é": false, "web-": false, "web-3_": false,
	} {
		if ContainsWord(s, "web-3") != want {
			t.Errorf("%q: %v", s, !want)
		}
	}
	if ContainsWord("a", "") {
		t.Error("nothing is no word")
	}
}
