package release

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

var start = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)

const (
	unique, otherUnique = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", "0f8fad5b-d9cb-469f-a165-70867728950e"
	constant            = "locked"
)

// stored is a key on one node.
type stored struct {
	key, token string        // the token is "" if the key is absent
	expires    time.Time     // zero for no TTL
	idle       time.Duration // dlock has seen the hold for that long too
}

func (s stored) read(at time.Time) *inspect.Lock {
	l := &inspect.Lock{ID: inspect.ID{Key: s.key}, Type: "string", State: inspect.Expired, Votes: inspect.Votes{Need: 1, Of: 1}}
	c := inspect.Copy{Node: "n1", SampledAt: at, Answer: inspect.AnswerFree}
	if s.token != "" {
		l.State, l.Expiry, l.Idle = inspect.Held, inspect.Expiry{At: s.expires, Never: s.expires.IsZero()}, inspect.Known(s.idle)
		if s.idle > 0 {
			*l = l.SeenFrom(at.Add(-s.idle))
		}
		l.Owners = []inspect.Owner{{Token: s.token, Holds: true, Votes: []string{"n1"}, Expiry: l.Expiry}}
		c.Answer, c.Token, c.HasToken, c.Expiry, c.Type = inspect.AnswerHeld, s.token, true, l.Expiry, "string"
	}
	l.Copies = []inspect.Copy{c}
	return l
}

// classified returns the lock for one node's reply at start. It has the private fields that stored.read cannot set.
func classified(rules judge.Rules, key string, reply evidence.Sample) *inspect.Lock {
	rules.Quorum = 1
	rules.StuckAfter = 10 * time.Minute
	reply.Asked = &evidence.Trip{Sent: start, Received: start}
	node := &judge.NodeStatus{Name: "n1", State: judge.NodeUp, ClockOffset: evidence.Known[time.Duration](0)}
	ballots := judge.Ballots{{Node: node, Answers: true, Sampled: true, Sample: reply}}

	history := judge.NewHistory(rules)
	history.Begin(start, time.Second)
	return history.Step(new(judge.Track), inspect.ID{Key: key}, ballots).Lock
}

// replyWithTTL is the reply for a string that expires in an hour.
func replyWithTTL(token string) evidence.Sample {
	reading := evidence.Decode(dialect.Text("a", token), dialect.Libraries{})
	return evidence.Sample{Presence: evidence.Present, Life: time.Hour, Reading: reading}
}

// redissonReply is the reply for a hash whose token repeats, and that expires in an hour.
func redissonReply() evidence.Sample {
	hash := dialect.Entry{Key: "a", Type: "hash", Items: []dialect.Item{{Name: unique + ":71", Value: "1"}}}
	reading := evidence.Decode(hash, dialect.Libraries{})
	return evidence.Sample{Presence: evidence.Present, Life: time.Hour, Reading: reading}
}

// sightingMemory is that of an earlier run, which saw each hold an hour ago.
type sightingMemory struct{ judge.NoMemory }

func (sightingMemory) Since(inspect.ID, string, inspect.Expiry, time.Time) (own, word time.Time) {
	return start.Add(-time.Hour), start.Add(-time.Hour)
}

func (sightingMemory) SeenSince(inspect.ID, string, judge.Sighting) time.Time {
	return start.Add(-time.Hour)
}

// seenAgain is a lock that has the same value and expiry as an hour ago, and an idle time of so many seconds.
func seenAgain(reply evidence.Sample, idle uint32) *inspect.Lock {
	reply.IdleAsked = true
	reply.Idle = idle
	reply.Touched = &evidence.Trip{Sent: start, Received: start}
	return classified(judge.Rules{Memory: sightingMemory{}}, "a", reply)
}

// grantedAnHourAgo is a lock whose stamp proves its age, but not that it is unrenewed.
func grantedAnHourAgo(token string) *inspect.Lock {
	reply := replyWithTTL(token)
	reply.Beside = evidence.BesideOf(dialect.Extra{Granted: start.Add(-time.Hour)})
	return classified(judge.Rules{}, "a", reply)
}

// idleForAnHour is a lock that dlock reads for the first time.
func idleForAnHour(reply evidence.Sample) *inspect.Lock {
	reply.IdleAsked = true
	reply.Idle = 3600
	reply.Touched = &evidence.Trip{Sent: start, Received: start}
	return classified(judge.Rules{}, "a", reply)
}

func replyWithoutTTL(e dialect.Entry) evidence.Sample {
	return evidence.Sample{Presence: evidence.Present, Never: true, Reading: evidence.Decode(e, dialect.Libraries{})}
}

// with returns a lock after a change to it.
func with(l *inspect.Lock, change func(*inspect.Lock)) *inspect.Lock {
	change(l)
	return l
}

func inPostgres(l *inspect.Lock) { l.Habits.Store, l.Habits.Session = dialect.Postgres, true }

func sharedWithWeb4(l *inspect.Lock) {
	l.Shared = true
	l.Owners = append(l.Owners, inspect.Owner{Token: "web-4", Holds: true})
}

func seenForAnHour(l *inspect.Lock) { *l = l.SeenFrom(start.Add(-time.Hour)) }

func onlyPossible(l *inspect.Lock) { l.Flags = append(l.Flags, inspect.Perhaps) }

func guardOf(state judge.WatchState, keys ...string) *inspect.Guard {
	g := &inspect.Guard{States: make(map[judge.NodeKey]judge.WatchState), Requested: make(map[string]bool)}
	for _, key := range keys {
		g.States[judge.NodeKey{Node: "n1", Key: key}], g.Requested[key] = state, true
	}
	return g
}

func shownHold(t *testing.T, c Conditions, g *inspect.Guard, s stored) *Hold {
	t.Helper()
	h := &Hold{Conditions: c, Guard: g}
	if err := h.Read(s.read(start), s.token); err != nil {
		t.Fatal(err)
	}
	return h
}

// stoppedBy is the result of a plan that a change has stopped.
func stoppedBy(p inspect.Plan, c inspect.Change) *inspect.Result {
	e, _ := judge.NewExecution(p, 1, false, false, start)
	e.Changed(0, c)
	e.Finish(nil, start)
	return &e.Result
}
