package agreetest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/testdata/polltest"
)

const plainTTL = 30 * time.Minute

// Keys are the locks of a [Redlock].
var Keys = []string{"lock:outbox", "lock:scheduler", "lock:payslip", "lock:ledger"}

type plainEntry struct {
	token   string
	expires time.Time
}

// plainNode is a server without persistence. While it hangs, the SETs of clients wait in its sockets.
type plainNode struct {
	name           string
	started        time.Time
	isDown, isHung bool
	isFull         bool
	entries        map[string]plainEntry
	waiting        map[string]string
}

// Redlock has clients that use SET NX, and neither renew nor restore their keys.
type Redlock struct {
	// LosesQuorum lets any number of nodes fail at once, and lets them run out of memory.
	LosesQuorum bool

	mu      sync.Mutex
	rand    *rand.Rand
	nodes   []*plainNode
	holders map[string]string
}

// NewRedlock returns nodes that have been up for a day, without locks.
func NewRedlock(nodes int, r *rand.Rand) *Redlock {
	d := &Redlock{rand: r, holders: map[string]string{}}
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
	case n.isDown, n.isFull, isTaken:
		return false
	case n.isHung:
		n.waiting[key] = token
		return false
	}
	n.entries[key] = plainEntry{token, time.Now().Add(plainTTL)}
	return true
}

// toggleLock releases a held lock, and tries to acquire a free one.
func (d *Redlock) toggleLock(key string) {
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

// toggleNode ends a node's fault, or begins one.
func (d *Redlock) toggleNode(n *plainNode) {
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
	case n.isFull:
		n.isFull = false
	case d.LosesQuorum && d.rand.IntN(4) == 0:
		n.isFull = true
	case d.LosesQuorum, len(faulty) < len(d.nodes)/2:
		n.isDown = d.rand.IntN(2) == 0
		n.isHung = !n.isDown
	}
}

// Change lets a client acquire or release a lock, or a node fail or recover.
func (d *Redlock) Change() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.rand.IntN(2) == 0 {
		d.toggleNode(d.nodes[d.rand.IntN(len(d.nodes))])
		return
	}
	d.toggleLock(Keys[d.rand.IntN(len(Keys))])
}

// LoseLocks restarts a majority of healthy nodes while two locks are held. One has a constant value, which makes its
// loss only a possible one. wait lets time pass between the steps.
func (d *Redlock) LoseLocks(wait func()) {
	majority := d.nodes[len(d.nodes)/2:]
	for _, step := range []func(){
		func() {
			d.toggleLock(Keys[1])
			d.holders[Keys[2]] = "1"
			for _, n := range d.nodes {
				n.set(Keys[2], "1")
			}
		},
		func() {
			for _, n := range majority {
				n.isDown = true
			}
		},
		func() {
			for _, n := range majority {
				n.start(time.Now())
			}
		},
	} {
		wait()
		d.mu.Lock()
		step()
		d.mu.Unlock()
	}
}

// plainLinks are one process's connections to the nodes.
type plainLinks struct{ layout store.Layout }

func (l *plainLinks) Layout() *store.Layout               { return &l.layout }
func (*plainLinks) Due(bool) bool                         { return false }
func (*plainLinks) LookUp(context.Context, []string) bool { return false }
func (*plainLinks) Trouble() (names, why []string)        { return nil, nil }

// Connect returns the inspector of a new process.
func (d *Redlock) Connect(c inspect.Config) *inspect.Inspector {
	links := &plainLinks{store.Layout{Topology: inspect.Redlock}}
	for _, n := range d.nodes {
		links.layout.Servers = append(links.layout.Servers, &plainLink{d: d, node: n, name: n.name})
	}
	return polltest.New(links, c)
}

type plainLink struct {
	d     *Redlock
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
	l.facts.Eviction = "noeviction"
	l.facts.MaxMemory = inspect.Known[int64](1 << 30)
	l.facts.UsedMemory = inspect.Known[int64](1 << 20)
	if n.isFull {
		l.facts.UsedMemory = l.facts.MaxMemory
	}
	l.facts.AOF = inspect.Known(false)
	l.facts.Save = inspect.Known("")
	l.facts.Uptime = inspect.Known(now.Sub(n.started).Truncate(time.Second))
	r = q.AnswerFrom(samples, trip)
	r.Facts = l.facts
	return r, false
}

// Votes has the start of each node's token, and ? for a node that cannot be read.
func (d *Redlock) Votes(key string) string {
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
