package release

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestTheOldestUnchangedHoldsAreSuggested(t *testing.T) {
	const h = time.Hour
	traced := func(commands ...string) func(*Watch) {
		return func(w *Watch) {
			trace := w.Trace()
			for _, command := range commands {
				trace.Add(sampleOf("[0 10.0.0.1:1] " + command))
			}
		}
	}
	read := func(s stored) func(*Watch) {
		return func(w *Watch) { w.DetectAcquisitions([]*inspect.Lock{s.read(start)}, start) }
	}
	guarded := func(w *Watch) {
		w.Written(new(inspect.Guard), map[string]inspect.Change{"a": inspect.ChangeWritten}, start)
	}
	for name, c := range map[string]struct {
		ages  []time.Duration // of the keys a, b and so on
		event func(*Watch)
		want  string
	}{
		"many":                       {[]time.Duration{4 * h, 6 * h, 5 * h, 7 * h}, traced(`"PING"`), "dbc"},
		"a young one that is tried":  {[]time.Duration{0, h}, traced(`"SETNX" "a" "web-3"`), "b"},
		"an equal one that is tried": {[]time.Duration{0, 0, 0, 0}, traced(`"SET" "d" "web-3" "NX"`), "dab"},
		"a traced release":           {[]time.Duration{h, h}, traced(`"DEL" "a"`), "b"},
		"a traced renewal":           {[]time.Duration{h}, traced(`"PEXPIRE" "a" "9"`), ""},
		"a release, then an attempt": {[]time.Duration{h, h}, traced(`"DEL" "a"`, `"SETNX" "a" "web-3"`), "b"},
		"a traced overwrite":         {[]time.Duration{h, h}, traced(`"SET" "a" "web-3"`), "b"},
		"a traced new permit":        {[]time.Duration{h, h}, traced(`"ZADD" "a" "NX" "9" "web-3"`), "b"},
		"a traced read":              {[]time.Duration{h, h}, traced(`"GETRANGE" "a" "0" "99"`), "ab"},
		"an unchanged read":          {[]time.Duration{h, h}, read(stored{"a", unique, start.Add(h), 0}), "ab"},
		"a renewal":                  {[]time.Duration{h, h}, read(stored{"a", unique, start.Add(2 * h), 0}), "b"},
		"a release":                  {[]time.Duration{h, h}, read(stored{key: "a"}), "b"},
		"a handover":                 {[]time.Duration{h, h}, read(stored{"a", otherUnique, start.Add(h), 0}), "b"},
		"a write that WATCH saw":     {[]time.Duration{0, 0}, guarded, "b"},
	} {
		var w Watch
		var spared []*inspect.Lock
		for i, age := range c.ages {
			l := with(stored{string(rune('a' + i)), unique, start.Add(h), age}.read(start), ofWeb3)
			w.AddOwned(l, unique, nil, start)
			spared = append(spared, l)
		}
		c.event(&w)
		got := ""
		for _, l := range w.Suggested(spared) {
			got += l.ID.Key
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAChangeOfItsOwnEndsTheSuggestionOfAHold(t *testing.T) {
	held := stored{key: "a", token: unique, expires: start.Add(time.Hour)}
	extended := stored{key: "a", token: unique, expires: start.Add(2 * time.Hour)}
	ended := func(l *inspect.Lock) { l.State = inspect.Expired }
	for name, c := range map[string]struct {
		then *inspect.Lock
		want bool
	}{
		"ended, with its last holder": {with(held.read(start), ended), false},
		"unreachable":                 {&inspect.Lock{ID: inspect.ID{Key: "a"}, State: inspect.Unknown}, true},
		"extended by a new reader":    {with(extended.read(start), sharedWithWeb4), true},
	} {
		w := watchOfWeb3(held.read(start))
		w.DetectAcquisitions([]*inspect.Lock{c.then}, start)
		got := len(w.Suggested([]*inspect.Lock{held.read(start)})) == 1
		if got != c.want {
			t.Errorf("%s: suggested is %t", name, got)
		}
	}
}
