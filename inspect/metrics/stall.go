package metrics

import (
	"time"

	"dlock/inspect"
)

// One scrape without a problem restarts the delay of its alert. A server that stalls now and then would
// therefore keep a stuck lock from ever raising one.

// problemsKept is how long problems outlast the last read. It is bounded because the problems on the other
// shards of a cluster must be able to end.
const problemsKept = time.Minute

// lastRead is the tally of the last snapshot in which enough nodes were read.
type lastRead struct {
	tally tally
	at    time.Time
}

func isRead(s *inspect.Snapshot) bool { return s.Scan.Passes > 0 && s.Quorum().CanRead() }

// keepProblems remembers the tally of a snapshot, or adds the last known problems to it if too few nodes were read.
func (r *lastRead) keepProblems(t *tally, s *inspect.Snapshot) {
	if isRead(s) {
		*r = lastRead{tally: *t, at: s.At}
		return
	}
	if s.At.Sub(r.at) >= problemsKept {
		return
	}
	for p, n := range r.tally.problems {
		t.problems[p] = max(t.problems[p], n)
	}
	if t.statedProblems != nil {
		for p, n := range r.tally.statedProblems {
			t.statedProblems[p] = max(t.statedProblems[p], n)
		}
	}
	for name, n := range r.tally.leaked {
		t.leaked[name] = max(t.leaked[name], n)
	}
	t.unreadSuspects = make(map[string]int)
	for name, before := range r.tally.groups {
		g := t.groups[name]
		if g != nil {
			g.suspect = max(g.suspect, before.suspect)
		} else if before.suspect > 0 {
			t.unreadSuspects[name] = before.suspect
		}
	}
}
