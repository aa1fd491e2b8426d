package tui

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/store"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/lockview"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

// Short names for the fixtures that these tests share with those of the internal packages.
const (
	plainToken = tuitest.PlainToken
	tokenA     = tuitest.TokenA
	tokenB     = tuitest.TokenB
)

var (
	ago          = tuitest.Ago
	sceneOf      = tuitest.ContextOf
	errBoom      = tuitest.ErrBoom
	event        = tuitest.Event
	in           = tuitest.ExpiresIn
	fresh        = tuitest.Fresh
	heldLock     = tuitest.HeldLock
	hostile      = tuitest.Hostile
	incident     = tuitest.Incident
	lineWith     = tuitest.LineWith
	lockOf       = tuitest.LockOf
	t0           = tuitest.Now
	otherOwner   = tuitest.OtherOwner
	plainLock    = tuitest.PlainLock
	plainKit     = tuitest.PlainStyles
	refs         = tuitest.Refs
	renewedOften = tuitest.RenewedOften
	several      = tuitest.Several
	taken        = tuitest.Taken
)

// kinds is the incident with locks of other kinds and libraries beside it.
func kinds() inspect.Snapshot {
	readers := lockOf("lock:report:yearly", "hhuhh", inspect.Held, 25*time.Second)
	readers.Library, readers.Kind, readers.Type, readers.Shared = "redisson", dialect.ReadWrite, "hash", true
	readers.Confidence, readers.Habits = dialect.Certain, dialect.Habits{Renews: 10 * time.Second, Recreates: true}
	readers.Owners = nil
	for i, name := range []string{"reader-a", "reader-b", "reader-c"} {
		readers.Owners = append(readers.Owners, inspect.Owner{Token: name + ":1", Name: name, Thread: "1", Mode: "read", Count: i + 1, Votes: []string{"n1", "n2", "n4", "n5"}, Holds: true, Loss: in(25 * time.Second), Expiry: in(25 * time.Second), Until: t0.Add(25 * time.Second)})
	}
	maybe := lockOf("jobs:import", "hhuhh", inspect.Held, 11*time.Second)
	maybe.Library, maybe.Candidates, maybe.Confidence, maybe.Owners[0].Name = "redis-py/redsync", []string{"redis-py", "redsync", "redislock"}, dialect.Possible, ""
	orphan := inspect.Lock{ID: inspect.ID{Key: "redisson_lock_queue:{pay}"}, Resource: "redisson_lock_queue:{pay}", Library: "redisson", Kind: dialect.Fair, Type: "list", State: inspect.Expired, Votes: inspect.Votes{Need: 3, Of: 5},
		Companion: &inspect.Companion{Key: "redisson_lock_queue:{pay}", Of: "pay", Role: dialect.RoleQueue, Type: "list"}, Waiters: inspect.Known(4)}
	for i := range 5 {
		orphan.Copies = append(orphan.Copies, inspect.Copy{Node: "n" + string(rune('1'+i)), Answer: inspect.AnswerFree, SampledAt: ago(300 * time.Millisecond)})
	}
	s := incident()
	s.Locks = append(s.Locks, &maybe, &readers, &orphan)
	return s
}

// nothing is a deployment that is well and has no lock.
func nothing() inspect.Snapshot {
	s := incident()
	s.Locks, s.Events, s.Findings, s.Complete = nil, nil, nil, true
	for i := range s.Target.Nodes {
		n := &s.Target.Nodes[i]
		n.State, n.Error, n.Locks, n.Denied = inspect.NodeUp, "", inspect.Known(0), nil
	}
	s.Scan.Keys = 0
	return s
}

// unreached is a deployment of which too little answers, for one reason each.
func unreached() inspect.Snapshot {
	s := nothing()
	s.Complete = false
	for i, why := range []string{"connection refused", "no such host", "connection timeout", "NOAUTH Authentication required."} {
		n := &s.Target.Nodes[i]
		n.State, n.Error, n.Since, n.NextTry = inspect.NodeDown, why, ago(9*time.Second), t0.Add(time.Duration(i)*4*time.Second)
	}
	s.Target.Nodes[0].Connect = evidence.ConnectRefused
	s.Target.Nodes[1].Connect = evidence.ConnectUnknownHost
	s.Target.Nodes[2].Connect = evidence.ConnectNoResponse
	s.Target.Nodes[3].State = inspect.NodeDenied
	return s
}

// cluster is a deployment in which each lock is on one of several nodes.
func cluster() inspect.Snapshot {
	s := nothing()
	s.Target.Topology, s.Target.Quorum = inspect.Cluster, 1
	s.Target.Nodes = s.Target.Nodes[:3]
	for i := range s.Target.Nodes {
		n := &s.Target.Nodes[i]
		n.Role, n.Replicas, n.ReplicaLag = "master", inspect.Known(i), inspect.Known(time.Duration(i)*700*time.Millisecond)
		l := lockOf("lock:{slot"+n.Name+"}:job", "h", inspect.Held, 12*time.Second)
		l.Copies[0].Node, l.Owners[0].Votes = n.Name, []string{n.Name}
		s.Locks = append(s.Locks, &l)
	}
	down := &s.Target.Nodes[2]
	down.State, down.Error, down.Since = inspect.NodeDown, "timed out", ago(9*time.Second)
	down.Replicas, down.ReplicaLag = inspect.Maybe[int]{}, inspect.Maybe[time.Duration]{}
	l := lockOf("lock:{slotn3}:job", "u", inspect.Unknown, 12*time.Second)
	l.Copies[0].Node = "n3"
	s.Locks[2], s.Complete = &l, false
	s.Findings = []inspect.NodeFinding{{Finding: inspect.Finding{ID: "shard-down", Severity: inspect.High, Text: "n3 (redis-c.prod:6379) is unreachable: locks in its slots (5461 of 16384) cannot be read or acquired.", Advice: "Restore it or fail over to a replica; until then, don't assume any lock there is free."}, Nodes: []string{"n3"}}}
	return s
}

// fakeSource answers from values and counts what it is asked.
type fakeSource struct {
	mu       sync.Mutex
	snap     inspect.Snapshot
	get      func(keys []string) (inspect.Snapshot, error)
	result   inspect.Result
	executed []inspect.Plan
	dryRuns  int
	interval time.Duration
	refresh  int
	all      bool
	visible  []string
	emit     chan inspect.Snapshot
	watchErr error
}

func (f *fakeSource) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	emit(f.snap)
	if f.watchErr != nil {
		return f.watchErr
	}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case s := <-f.emit:
			emit(s)
		}
	}
}

func (f *fakeSource) Refresh() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refresh++
}

func (f *fakeSource) SetInterval(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.interval = d
}

func (f *fakeSource) SetAll(all bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = all
}

func (f *fakeSource) SetVisible(keys []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.visible = keys
}

func (f *fakeSource) Get(_ context.Context, keys ...string) (inspect.Snapshot, error) {
	if f.get != nil {
		return f.get(keys)
	}
	return f.snap, nil
}

func (f *fakeSource) Execute(_ context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.result
	r.Plan, r.DryRun = p, dryRun
	if dryRun {
		f.dryRuns++
		r.Outcome, r.Nodes = inspect.OutNotSent, nil
		for _, s := range p.Steps {
			r.Nodes = append(r.Nodes, inspect.NodeOutcome{Node: s.Node, Outcome: inspect.OutNotSent, Detail: s.Why})
		}
		return r
	}
	f.executed = append(f.executed, p)
	return r
}

// fakeLab is a demo that is only told about.
type fakeLab struct {
	mu     sync.Mutex
	status demo.Status
	did    []string
	err    error
}

func (l *fakeLab) note(s string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.did = append(l.did, s)
	return l.err
}

func (l *fakeLab) Look(context.Context) demo.Status { return l.status }
func (l *fakeLab) BeforeRelease(string)             {}
func (l *fakeLab) Inject(_ context.Context, fault, target string, by time.Duration) error {
	if by != 0 {
		target += " " + by.String()
	}
	return l.note(strings.TrimSpace(fault + " " + target))
}
func (l *fakeLab) HealAll(context.Context) error                { return l.note("heal all") }
func (l *fakeLab) SetMode(_ context.Context, m demo.Mode) error { return l.note("mode " + string(m)) }
func (l *fakeLab) SetScene(_ context.Context, x demo.Scene) error {
	return l.note("scene " + string(x.Name))
}
func (l *fakeLab) SetScenario(_ context.Context, name string) error {
	return l.note("scenario " + name)
}

// fakeTour is a tour that is only told about.
type fakeTour struct {
	mu     sync.Mutex
	status demo.TourStatus
	did    []int
	wait   bool // a step lasts until it is left
}

func (f *fakeTour) Status() demo.TourStatus {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.status
}

func (f *fakeTour) Do(ctx context.Context, step int) (demo.Seen, error) {
	f.mu.Lock()
	f.did = append(f.did, step)
	wait := f.wait
	f.mu.Unlock()
	if wait {
		<-ctx.Done()
		return demo.Seen{}, ctx.Err()
	}
	return demo.Seen{}, nil
}

func tourStatus() demo.TourStatus {
	moment := func(left time.Duration) demo.Moment {
		return demo.Moment{
			Resource: "tour:order", Need: 3,
			Votes: []demo.NodeVote{
				{Node: "n1", Owner: "alice", Left: left}, {Node: "n2", Owner: "alice", Left: left}, {Node: "n3", Dead: true},
				{Node: "n4", Owner: "alice", Left: left}, {Node: "n5", Dead: true},
			},
			Roles: []demo.Role{{Name: "alice", Does: "HOLDS tour:order", Note: "quorum reached (3 of 5)"}, {Name: "bob", Does: "idle"}},
		}
	}
	return demo.TourStatus{
		Seen: demo.Seen{
			Step: 7, Of: len(demo.Steps), Title: demo.Steps[7].Title, Text: demo.Steps[7].Text,
			Lines:   []string{"n3 and n5 are down.", "Alice's lock was extended on the other three."},
			Moments: []demo.Moment{moment(4 * time.Second), moment(9 * time.Second)},
		},
		Running: true, Nodes: demoStatus().Nodes,
	}
}

func demoStatus() demo.Status {
	return demo.Status{
		Started: ago(41 * time.Second), Kind: lab.Embedded, TTL: 3 * time.Second,
		Workers: []demo.Worker{
			{Name: "worker-1", State: demo.Working, Resource: "stock:phone", Fence: 212, Since: ago(800 * time.Millisecond)},
			{Name: "worker-2", State: demo.Waiting, Resource: "stock:phone", Since: ago(100 * time.Millisecond), Note: "worker-1 holds the lock"},
			{Name: "worker-3", State: demo.Lost, Resource: "ledger", Fence: 207, Since: ago(1100 * time.Millisecond), Note: "needs 3 of 5, reached 2"},
			{Name: "worker-4", State: demo.Idle, Since: ago(1300 * time.Millisecond)},
		},
		Nodes: []lab.Status{
			{Name: "n1", Addr: "127.0.0.1:7001", State: lab.Up}, {Name: "n2", Addr: "127.0.0.1:7002", State: lab.Up},
			{Name: "n3", Addr: "127.0.0.1:7003", State: lab.Down}, {Name: "n4", Addr: "127.0.0.1:7004", State: lab.Up}, {Name: "n5", Addr: "127.0.0.1:7005", State: lab.Paused},
		},
		Scenario: demo.Scenarios[0], Mode: demo.Fenced, Store: "sqlite",
		Locks: []string{"stock:phone", "ledger"},
		Holds: map[string]demo.Hold{
			"stock:phone": {Holder: "worker-1", Until: t0.Add(2200 * time.Millisecond), Votes: allVote(demo.VoteHolder)}, "ledger": {Votes: allVote(demo.VoteFree)},
		},
		Table: []demo.ModeTally{
			{Scenario: "contention", Mode: demo.Naive, Ran: 12 * time.Second, Operations: 410, Writes: 388, WaitP50: 4 * time.Millisecond, WaitP99: 310 * time.Millisecond, Contended: 90, DoubleEntries: 17, Store: store.Audit{Entries: 388, Oversold: 12, Lost: 5}},
			{Scenario: "contention", Mode: demo.Redlock, Ran: 9 * time.Second, Operations: 222, Writes: 220, WaitP50: 9 * time.Millisecond, WaitP99: 420 * time.Millisecond, DoubleEntries: 1, Losses: 1, Voided: []string{"stop"}, Store: store.Audit{Lost: 1}},
			{Scenario: "contention", Mode: demo.Fenced, Ran: 20 * time.Second, Operations: 580, Writes: 571, WaitP50: 9 * time.Millisecond, WaitP99: 433 * time.Millisecond, Refused: 2, Losses: 2},
		},
		Faults: []demo.ActiveFault{{Name: "kill", Target: "n3", Since: ago(8 * time.Second)}, {Name: "slow", Target: "n1", By: 80 * time.Millisecond, Since: ago(3 * time.Second)}, {Name: "stop", Target: demo.Holder, By: 9 * time.Second, Since: ago(time.Second), Pending: true}},
		Events: []demo.Event{{At: ago(8 * time.Second), Text: "n3 was killed"}, {At: ago(3 * time.Second), Text: "requests to n1 are delayed by 80ms"}},
		Inside: []demo.Visit{
			{Worker: "worker-2", Resource: "stock:phone", Fence: 210, From: ago(18 * time.Second), To: ago(14 * time.Second)},
			{Worker: "worker-1", Resource: "stock:phone", Fence: 211, From: ago(13 * time.Second), To: ago(6 * time.Second), StoppedAt: ago(11 * time.Second), WokenAt: ago(7 * time.Second), LeaseEnded: ago(8 * time.Second)},
			{Worker: "worker-3", Resource: "ledger", Fence: 207, From: ago(16 * time.Second), To: ago(4 * time.Second)},
			{Worker: "worker-4", Resource: "stock:phone", Fence: 212, From: ago(7500 * time.Millisecond), To: ago(5 * time.Second), Double: true},
			{Worker: "worker-1", Resource: "stock:phone", Fence: 213, From: ago(800 * time.Millisecond)},
		},
		Grants: 212, Contended: 176, NoQuorum: 9, Losses: 3,
	}
}

// look is how a screen is drawn in a test.
type look struct {
	depth draw.Depth
	ascii bool
	theme string
}

var (
	coloured = look{depth: draw.Depth256}
	sixteen  = look{depth: draw.Depth16}
	mono     = look{depth: draw.DepthAttrs}
	plain    = look{depth: draw.DepthNone}
	ascii    = look{depth: draw.DepthNone, ascii: true}
)

// testScreen is an App in a test, driven by messages without a terminal.
type testScreen struct {
	t      testing.TB
	app    *App
	source *fakeSource
	now    time.Time
	quit   bool // the app wanted to end
}

func newScreen(t testing.TB, w, h int, l look, c Config) *testScreen {
	t.Helper()
	made, err := draw.NewKit(l.theme, l.depth, l.ascii)
	if err != nil {
		t.Fatal(err)
	}
	k := &screen.Styles{Kit: made}
	if c.Title == "" {
		c.Title = "payments-prod"
	}
	s := &testScreen{t: t, now: t0, source: &fakeSource{snap: incident(), emit: make(chan inspect.Snapshot)}}
	backend := &backend{ctx: context.Background(), source: s.source, lab: c.Lab, tour: c.Tour, audit: c.Audit, out: discard{}, now: func() time.Time { return s.now }, tick: func(int, time.Duration) cmd { return nil },
		crashed: func(v any) { t.Errorf("crashed: %v", v) }, running: newTracker(), stop: func() error { return nil }}
	s.app = newApp(c, k, backend, ago(5*time.Minute))
	s.app.locks.Folding = lockview.FoldNone // most tests need long lists; those of folding press v
	s.resize(w, h)
	return s
}

type discard struct{}

func (discard) Write(p []byte) (int, error) { return len(p), nil }
