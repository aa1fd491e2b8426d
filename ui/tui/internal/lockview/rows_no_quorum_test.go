package lockview

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

func TestARowWithoutAQuorum(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		answers string
		// The unreachable nodes last stored that token, with that TTL.
		token string
		ttl   time.Duration
		want  []string
	}{
		"free":                        {"--uuu", "", 0, []string{"no quorum"}},
		"an attempt":                  {"oouuu", "", 7 * s, []string{"no quorum"}},
		"a running hold":              {"hhuuu", tuitest.TokenA, 7 * s, []string{"4411", " 7s"}},
		"a hold beside an attempt":    {"ohuuu", tuitest.TokenA, 7 * s, []string{"4411", " 7s"}},
		"a hold behind an attempt":    {"oouuu", tuitest.PlainToken, 7 * s, []string{"e9fb", " 7s"}},
		"an attempt after its expiry": {"oouuu", tuitest.TokenA, -s, []string{"no quorum"}},
	} {
		l := tuitest.LockOf("lock:a", c.answers, inspect.Unknown, c.ttl)
		l.HeldSince = time.Time{}
		for i := range l.Copies {
			one := &l.Copies[i]
			if one.Answer == inspect.AnswerUnreachable {
				one.Token, one.HasToken = c.token, c.token != ""
			} else {
				one.Change, one.ChangedAt = inspect.Taken, tuitest.Now
			}
		}
		waiter := inspect.TracedClient{Addr: "10.0.0.12:5000", Certain: true, Count: 1}
		snap := snapshotAt(0, l.WithTraceResult(inspect.TraceResult{At: tuitest.Now, Waiters: []inspect.TracedClient{waiter}}))
		snap.Target = tuitest.Fresh(2).Target
		nextExpiry := tuitest.Count(&snap, nil).FirstEnd
		if nextExpiry.IsZero() != (c.want[0] == "no quorum") {
			t.Errorf("%s: the summary's next expiry is %v", name, nextExpiry)
		}
		v := new(View)
		_, cells, _ := strings.Cut(tuitest.LineWith(t, tableLines(v, show(v, snap, 120, 36)), "UNKNOWN"), "UNKNOWN")
		for _, want := range append(c.want, ".12") {
			if strings.Count(cells, want) != 1 || strings.Contains(cells, "?") {
				t.Errorf("%s: want %q once and no question mark in %q", name, want, cells)
			}
		}
	}
}

func TestWaitersThatWereRefusedHaveGivenUp(t *testing.T) {
	for refused, want := range map[int]string{0: "none", 131: "gave up"} {
		l := tuitest.PlainLock("lock:a", "h", time.Minute).WithTraceResult(inspect.TraceResult{Continuous: true})
		l.Refused = refused
		cell := lockdesc.WaitersOf(l).Cell(lockdesc.Format{})
		if string(cell) != want {
			t.Errorf("%d refused attempts: %q", refused, cell)
		}
	}
}

func TestAGroupsLaneHasNoHoldsWithoutAQuorum(t *testing.T) {
	began := tuitest.Now.Add(-time.Minute)
	snap := snapshotAt(0)
	snap.Target = inspect.Target{Quorum: 2, Nodes: []inspect.NodeStatus{
		{Name: "n1", State: inspect.NodeUp}, {Name: "n2", State: inspect.NodeDown, Since: began}, {Name: "n3", State: inspect.NodeDown, Since: began},
	}}
	sc := show(new(View), snap, 120, 36)
	group := &GroupRow{Pattern: "lock:order:*"}
	group.activity.recordBusy(true, began)
	picture := lanes.Strips(lanes.OfNodes(&snap, sc.Now), []lanes.Chart{row{group: group}.chart(sc)}, lanes.Options{Width: 100, Span: 20 * time.Second})
	lane := string(picture.Rows[0].Line.Text())
	if !strings.Contains(lane, "no quorum") || strings.Contains(lane, "╍") {
		t.Error(lane)
	}
}

func TestWithoutAQuorumAGroupHasOneRowForItsExpiredHolds(t *testing.T) {
	unknown := func(key string, ttl time.Duration) *inspect.Lock {
		l := tuitest.LockOf(key, "--uuu", inspect.Unknown, ttl)
		l.Expiry = inspect.Expiry{At: tuitest.Now.Add(ttl)}
		return &l
	}
	wanted := unknown("order:1002", -time.Second)
	wanted.Waiters = inspect.Known(1)
	v := &View{Folding: FoldAll}
	orderAt(v, 0, groupOfLocks("order", 30)...)
	snap := snapshotAt(1, unknown("leader", -time.Second), unknown("order:1000", -time.Second), unknown("order:1001", time.Minute), wanted)
	snap.Target = tuitest.Fresh(2).Target
	v.SetRows(v.Arrangement(snap, false).Arrange())
	var names []string
	for _, r := range v.rowsBetween(0, len(v.Rows)) {
		names = append(names, string(r.name("")))
	}
	slices.Sort(names)
	if !slices.Equal(names, []string{"leader", "order:*", "order:1001", "order:1002"}) {
		t.Error(names)
	}
}

func TestNoRowIsFreeWhileTooFewNodesAreReadable(t *testing.T) {
	cluster := tuitest.Fresh(5).Target
	cluster.Topology = inspect.Cluster
	cluster.Quorum = 1
	withDown := func(shard int) inspect.Target {
		target := cluster
		target.Nodes = slices.Clone(cluster.Nodes)
		target.Nodes[shard].State = inspect.NodeDown
		return target
	}
	sentinel := inspect.Target{Topology: inspect.Sentinel, Quorum: 1, Nodes: tuitest.Fresh(0).Target.Nodes[:1]}
	for name, c := range map[string]struct {
		target  inspect.Target
		answers string
		isFree  bool
	}{
		"a bare quorum":       {tuitest.Fresh(3).Target, "fffuu", true},
		"no quorum":           {tuitest.Fresh(2).Target, "ffuuu", false},
		"an earlier read":     {tuitest.Fresh(2).Target, "fffff", false},
		"its shard":           {withDown(0), "f", false},
		"another shard":       {withDown(1), "f", true},
		"the primary is down": {sentinel, "f", false},
	} {
		for _, source := range []string{"", "state:free"} {
			l := tuitest.LockOf("lock:a", c.answers, inspect.Expired, 0)
			l.History = []inspect.Event{{At: l.GoneAt, Kind: inspect.Released}}
			v := &View{Filter: filter.Parse(source), MovedAt: after(0)}
			s := snapshotAt(0, &l)
			s.Target = tuitest.Fresh(5).Target
			show(v, s, 80, 24) // the row is selected
			s.Target = c.target
			table := strings.Join(tableLines(v, show(v, s, 80, 24)), "\n")
			if strings.Contains(table, "FREE") != c.isFree {
				t.Errorf("%s, filter %q:\n%s", name, source, table)
			}
		}
	}
}

func TestAGroupCountsNoHealthyLocksWithoutAQuorum(t *testing.T) {
	for up, want := range map[int]string{3: "0 locks without a problem", 2: "cannot tell how many"} {
		s := tuitest.Fresh(up)
		head := groupPanel(tuitest.ContextOf(&s, 80, 24), &GroupRow{Pattern: "lock:order:*"}).brief.Head
		if !strings.Contains(string(head.Text), want) {
			t.Errorf("%d nodes up: %q", up, head.Text)
		}
	}
}
