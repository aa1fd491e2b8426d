package lockinfo

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/metrics"
	"dlock/inspect/store"
	"dlock/inspect/testdata/polltest"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
)

// The view and the exporter have watched the trouble, while ls, get and why start after it. All must give a lock the
// same status, except where only watching can show more.

const plainTTL = 30 * time.Minute

var plainKeys = []string{"lock:outbox", "lock:scheduler", "lock:payslip", "lock:ledger"}

type plainEntry struct {
	token   string
	expires time.Time
}

// plainNode is a server without persistence. While it hangs, the SETs of clients wait in its sockets.
type plainNode struct {
	name           string
	started        time.Time
	isDown, isHung bool
	entries        map[string]plainEntry
	waiting        map[string]string
}

// plainRedlock has clients that use SET NX, and neither renew nor restore their keys.
type plainRedlock struct {
	mu      sync.Mutex
	rand    *rand.Rand
	nodes   []*plainNode
	holders map[string]string
}

func newPlainRedlock(nodes int, r *rand.Rand) *plainRedlock {
	d := &plainRedlock{rand: r, holders: map[string]string{}}
	for i := range nodes {
		n := &plainNode{name: fmt.Sprint("n", i+1)}
		n.start(time.Now().Add(-24 * time.Hour))
		d.nodes = append(d.nodes, n)
	}
	return d
}

func (n *plainNode) start(at time.Time) {
	*n = plainNode{name: n.name, started: at, entries: map[string]plainEntry{}, waiting: map[string]string{}}
}

func (n *plainNode) set(key, token string) (isGranted bool) {
	_, isTaken := n.entries[key]
	switch {
	case n.isDown, isTaken:
		return false
	case n.isHung:
		n.waiting[key] = token
		return false
	}
	n.entries[key] = plainEntry{token, time.Now().Add(plainTTL)}
	return true
}

// toggleLock releases a held lock, and tries to acquire a free one.
func (d *plainRedlock) toggleLock(key string) {
	token := d.holders[key]
	delete(d.holders, key)
	if token == "" {
		token = fmt.Sprintf("%016x%016x", d.rand.Uint64(), d.rand.Uint64())
		votes := 0
		for _, n := range d.nodes {
			if n.set(key, token) {
				votes++
			}
		}
		if votes > len(d.nodes)/2 {
			d.holders[key] = token
			return
		}
	}
	for _, n := range d.nodes {
		if !n.isDown && !n.isHung && n.entries[key].token == token {
			delete(n.entries, key)
		}
	}
}

// toggleNode ends a node's fault, or begins one if a quorum remains.
func (d *plainRedlock) toggleNode(n *plainNode) {
	faulty := slices.DeleteFunc(slices.Clone(d.nodes), func(n *plainNode) bool { return !n.isDown && !n.isHung })
	switch {
	case n.isDown:
		n.start(time.Now())
	case n.isHung:
		n.isHung = false
		for key, token := range n.waiting {
			n.set(key, token)
		}
		clear(n.waiting)
	case len(faulty) < len(d.nodes)/2:
		n.isDown = d.rand.IntN(2) == 0
		n.isHung = !n.isDown
	}
}

func (d *plainRedlock) change() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.rand.IntN(2) == 0 {
		d.toggleNode(d.nodes[d.rand.IntN(len(d.nodes))])
		return
	}
	d.toggleLock(plainKeys[d.rand.IntN(len(plainKeys))])
}

// plainLinks are one process's connections to the nodes.
type plainLinks struct{ layout store.Layout }

func (l *plainLinks) Layout() *store.Layout               { return &l.layout }
func (*plainLinks) Due(bool) bool                         { return false }
func (*plainLinks) LookUp(context.Context, []string) bool { return false }
func (*plainLinks) Trouble() (names, why []string)        { return nil, nil }

func (d *plainRedlock) connect() *inspect.Inspector {
	links := &plainLinks{store.Layout{Topology: inspect.Redlock}}
	for _, n := range d.nodes {
		links.layout.Servers = append(links.layout.Servers, &plainLink{d: d, node: n, name: n.name})
	}
	return polltest.New(links, inspect.Config{})
}

type plainLink struct {
	d     *plainRedlock
	node  *plainNode
	name  string
	facts evidence.Facts
}

func (l *plainLink) Describe() store.Description {
	return store.Description{Name: l.name, Addr: l.name + ":6379", Timeout: time.Second}
}

func (*plainLink) Release(context.Context, evidence.Action) (dialect.Effect, error) {
	return dialect.Other, errors.New("read-only")
}

func (l *plainLink) Look(ctx context.Context, q store.Request) store.Report {
	report, isHung := l.reply(q)
	if isHung {
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
		report.Err = context.DeadlineExceeded
	}
	return report
}

func (l *plainLink) reply(q store.Request) (r store.Report, isHung bool) {
	l.d.mu.Lock()
	defer l.d.mu.Unlock()
	n := l.node
	if n.isDown || n.isHung {
		return store.Report{Err: errors.New("connection refused"), Facts: l.facts}, n.isHung
	}

	now := time.Now()
	trip := &evidence.Trip{Sent: now, Received: now}
	samples := make(map[string]evidence.Sample)
	for key, e := range n.entries {
		reading := evidence.Decode(dialect.Text(key, e.token), dialect.Libraries{})
		samples[key] = evidence.Sample{Presence: evidence.Present, Life: e.expires.Sub(now), Reading: reading}
	}
	runID := n.name + n.started.String()
	if l.facts.RunID != "" && l.facts.RunID != runID {
		l.facts.Restarted = now
		l.facts.Replaced = now
	}
	l.facts.At = now
	l.facts.Role = "master"
	l.facts.RunID = runID
	l.facts.AOF = inspect.Known(false)
	l.facts.Save = inspect.Known("")
	l.facts.Uptime = inspect.Known(now.Sub(n.started).Truncate(time.Second))
	r = q.AnswerFrom(samples, trip)
	r.Facts = l.facts
	return r, false
}

// statusesIn returns the status of each stored lock, after checking that all outputs of the snapshot have it.
func statusesIn(t *testing.T, s inspect.Snapshot) map[string]inspect.Status {
	t.Helper()
	var written bytes.Buffer
	var doc struct {
		Locks []struct{ Key, Status string }
	}
	if err := errors.Join(document.WriteSnapshot(&written, s), json.Unmarshal(written.Bytes(), &doc)); err != nil {
		t.Fatal(err)
	}
	exporter := metrics.New(10)
	exporter.Observe(s)

	statuses := make(map[string]inspect.Status)
	for i, l := range s.Locks {
		status := l.Status()
		why := diagnosis.NewSurvey(s, diagnosis.Run{Began: s.At, Keys: []string{l.ID.Key}}, s.Assess)
		if doc.Locks[i].Status != status.String() || why.Asked.Status != status {
			t.Errorf("%s is %s, in JSON %s, and in why %s", l.ID.Key, status, doc.Locks[i].Status, why.Asked.Status)
		}
		isExported := func(p metrics.Problem) bool { return p.Lock == l && p.Status == status }
		isScanned := s.Scan.Passes > 0 // the exporter counts nothing before that
		if isScanned && slices.ContainsFunc(exporter.Problems(), isExported) != status.Problem() {
			t.Errorf("%s is %s, and the exporter has %v", l.ID.Key, status, exporter.Problems())
		}
		if l.State != inspect.Expired || status.Name == inspect.StatusStray {
			statuses[l.ID.Key] = status
		}
	}
	return statuses
}

// showsMore reports whether a watcher's status rests on events that a later process cannot know: a loss, or a release or
// a write that rules out a restart as the cause of a lone copy. The later process then has the cautious status.
func showsMore(watched, later inspect.Status) bool {
	switch watched.Name {
	case inspect.StatusLost, inspect.StatusTwoHolders:
		return later.Name != inspect.StatusStray
	case inspect.StatusStray, "":
		return later.Name == inspect.StatusPartial
	}
	return watched.Name == inspect.StatusUnknown && later.Name == "" // only a node that is down has the key
}

func TestAllOutputsGiveALockOneStatusAfterNodeTrouble(t *testing.T) {
	agreed := make(map[inspect.StatusName]int)
	for run := range labtest.Size[uint64](12, 100) {
		r := rand.New(rand.NewPCG(seedtest.Seed(t), run))
		synctest.Test(t, func(t *testing.T) { compareOutputs(t, newPlainRedlock(3+2*int(run%2), r), agreed) })
		if t.Failed() {
			t.Fatalf("run %d", run)
		}
	}
	for _, name := range []inspect.StatusName{inspect.StatusHeld, inspect.StatusDegraded, inspect.StatusStray} {
		if agreed[name] == 0 {
			t.Errorf("no lock was %s: %v", name, agreed)
		}
	}
}

func compareOutputs(t *testing.T, d *plainRedlock, agreed map[inspect.StatusName]int) {
	const betweenChanges, racesEnd = 4 * time.Second, 12 * time.Second
	ctx, stop := context.WithCancel(t.Context())
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer stop()
	var view inspect.Snapshot
	watcher.Go(func() {
		_ = d.connect().Watch(ctx, func(s inspect.Snapshot) {
			d.mu.Lock()
			defer d.mu.Unlock()
			view = s
		})
	})

	for round := range 8 {
		for range 4 {
			synctest.Sleep(betweenChanges)
			d.change()
		}
		synctest.Sleep(racesEnd)
		d.mu.Lock()
		last := view
		d.mu.Unlock()
		watched := statusesIn(t, last)

		ls, lsErr := d.connect().Look(ctx)
		get, getErr := d.connect().Get(ctx, plainKeys...)
		var why inspect.Snapshot
		short, cancel := context.WithTimeout(ctx, 3*time.Second)
		_ = d.connect().Watch(short, func(s inspect.Snapshot) { why = s })
		cancel()
		if err := errors.Join(lsErr, getErr); err != nil {
			t.Fatal(err)
		}

		later := []map[string]inspect.Status{statusesIn(t, ls), statusesIn(t, get), statusesIn(t, why)}
		for _, key := range plainKeys {
			status := later[0][key]
			if later[1][key] != status || later[2][key] != status || watched[key] != status && !showsMore(watched[key], status) {
				t.Errorf("round %d: %s with %s is %s in the view, %s in ls, %s in get and %s in why",
					round, key, d.votes(key), watched[key], status, later[1][key], later[2][key])
			} else if watched[key] == status {
				agreed[status.Name]++
			}
		}
	}
}

// votes has the start of each node's token, and ? for a node that cannot be read.
func (d *plainRedlock) votes(key string) string {
	var all []string
	for _, n := range d.nodes {
		vote := (n.entries[key].token + "--")[:2]
		if n.isDown || n.isHung {
			vote += "?"
		}
		all = append(all, vote)
	}
	return strings.Join(all, " ")
}
