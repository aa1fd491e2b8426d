package lockview

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestAHealthySummaryIsOneLineAndAllElseKeepsItsLines(t *testing.T) {
	heldFor := func(answers string, age time.Duration) *inspect.Lock {
		l := tuitest.PlainLock("lock:order:1", answers, 10*time.Minute)
		l.HeldSince = tuitest.Ago(age)
		return l
	}
	wanted := heldFor("h", 20*time.Second)
	wanted.Waiters = inspect.Known(3)
	for name, c := range map[string]struct {
		lock   *inspect.Lock
		change func(*inspect.Snapshot)
		// want has the labels of the lines after the first.
		want string
	}{
		"one server":     {lock: heldFor("h", 14*time.Second)},
		"a hold of 44 s": {lock: heldFor("h", 44*time.Second)},
		"a hold of 45 s": {lock: heldFor("h", 45*time.Second), want: "long hold"},
		"five nodes": {
			lock:   heldFor("hhhhh", 14*time.Second),
			change: func(s *inspect.Snapshot) { s.Target = tuitest.Fresh(5).Target },
		},
		"a node is down": {
			lock:   heldFor("hhhhu", 14*time.Second),
			change: func(s *inspect.Snapshot) { s.Target = tuitest.Fresh(4).Target },
			want:   "impact, nodes, note, action",
		},
		"a lock lacks a vote": {
			lock:   heldFor("hhhhf", 14*time.Second),
			change: func(s *inspect.Snapshot) { s.Target = tuitest.Fresh(5).Target },
			want:   "nodes",
		},
		"another gap": {
			lock:   heldFor("h", 14*time.Second),
			change: func(s *inspect.Snapshot) { s.Target.Databases = []inspect.Database{{Number: 1}} },
			want:   "note, action",
		},
		"unread keys": {
			lock:   heldFor("h", 14*time.Second),
			change: func(s *inspect.Snapshot) { s.Scan.Outside = 1 },
			want:   "not read",
		},
		"a suspect that is wanted": {lock: wanted, want: "suspect, max wait, waiters, action"},
	} {
		s := snapshotAt(0, c.lock)
		s.Complete = true
		if c.change != nil {
			c.change(&s)
		}
		v := new(View)
		sc := show(v, s, 120, 36)
		b := v.summaryPanel(sc).brief
		var labels []string
		for _, f := range append(b.Facts, b.Do) {
			if f.Lead+f.Text != "" {
				labels = append(labels, string(f.Label))
			}
		}
		if strings.Join(labels, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", name, labels, c.want)
		}
		if c.want == "" && !strings.Contains(string(b.Head.Text), "waiters unknown") {
			t.Errorf("%s: %s", name, b.Head.Text)
		}
	}
}
