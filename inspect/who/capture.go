package who

import (
	"io"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// FromCapture reports on the saved output of redis-cli monitor, for all databases, as of its last
// command. name stands for the server. The report is valid up to an error.
func FromCapture(in io.Reader, name string, r Request) (Report, trace.Stats, error) {
	follows := r.follows()
	requested := r.filter()
	// The classifier must not hide what the user has selected.
	globs := slices.DeleteFunc(slices.Clone(r.Globs), func(glob string) bool {
		return glob == "*" || glob == inspect.DefaultMatch
	})
	libraries := &dialect.Libraries{Keep: func(e dialect.Entry) bool {
		return slices.Contains(r.Keys, e.Key) || dialect.MatchesAny(globs, e.Key)
	}}
	replay := trace.New(trace.Config{
		Follow:    func(_ int, key string) bool { return follows(key) },
		IsLock:    requested,
		Libraries: libraries,
	})

	counted := &io.LimitedReader{R: in, N: 1 << 62}
	collector := &collectingReader{in: counted, replay: replay}
	stats, err := replay.ReadCapture(collector)

	report := Report{
		Began:     stats.First,
		At:        stats.Last,
		Truncated: stats.Truncated,
		Servers: []Server{{
			Name:      name,
			Samples:   1,
			TracedFor: stats.Covered,
			Commands:  stats.Commands,
			Bytes:     1<<62 - counted.N,
		}},
	}
	report.Findings, report.MoreFindings = replay.Findings()
	for _, db := range replay.Databases() {
		for _, l := range inspect.StuckInCapture(replay.Holds(db), stats.Last) {
			if f, stuck := stuckFinding(l, stats.Last); stuck {
				f.DB = db
				report.Findings = append(report.Findings, f)
			}
		}
	}
	collector.incidentLog().addTo(&report)
	sortFindings(report.Findings)

	locks := slices.DeleteFunc(replay.Locks(), idle)
	if len(locks) > maxLocks {
		slices.SortFunc(locks, func(a, b trace.Lock) int { return byImportance(&a, &b) })
		locks = locks[:maxLocks]
		report.Truncated = true
	}
	for _, replayed := range locks {
		report.Locks = append(report.Locks, capturedLock(replay, replayed, name, stats))
	}
	sortLocks(report.Locks)
	return report, stats, err
}

// capturedLock is the result for one lock as of a capture's last command. name stands for the server.
func capturedLock(replay *trace.Replay, replayed trace.Lock, name string, stats trace.Stats) Lock {
	l := newLock(replayed, 0, func(addr string, _ time.Time) Client {
		return Client{Addr: addr, Connection: Unchecked}
	})
	l.State = &inspect.Lock{ID: inspect.ID{Key: l.Key}, State: inspect.Unknown}
	l.At = stats.Last
	l.Node = name
	l.TracedFor = stats.Covered
	l.Holds = replay.History(l.DB, l.Key)
	l.Group = replay.Holds(l.DB).Group(l.Key)
	if replayed.Held {
		l.State.State = inspect.Held
	} else if replayed.Free {
		l.State.State = inspect.Expired
	}
	return l
}

// collectingReader gives a replay its capture in small parts, and collects the incidents between them.
type collectingReader struct {
	in        io.Reader
	replay    *trace.Replay
	incidents trace.IncidentReader
}

func (c *collectingReader) Read(p []byte) (int, error) {
	// A part must have fewer holds of one lock than the replay keeps. Collecting may visit all locks, so
	// parts grow with their number, which also spreads the holds over more locks.
	const leastBytes, bytesPerLock = 1024, 8
	c.incidents.Collect(c.replay)
	return c.in.Read(p[:min(len(p), leastBytes+bytesPerLock*c.replay.LockCount())])
}

// incidentLog returns the incidents, judged by the whole capture.
func (c *collectingReader) incidentLog() *incidentLog {
	c.incidents.Collect(c.replay)
	all := new(incidentLog)
	for _, in := range c.incidents.Read() {
		all.update("capture", in)
	}
	return all
}
