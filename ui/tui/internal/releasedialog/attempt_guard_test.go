package releasedialog

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/inspect/testdata/nametest"
)

const modelKey = "lock:report"

// modelHold is one acquisition. The zero value is a free lock, and a zero end is no expiry.
type modelHold struct {
	id    int
	value string
	end   time.Time
}

// differs reports whether a read tells two holds apart.
func (h modelHold) differs(o modelHold) bool {
	return h.value != o.value || h.end.IsZero() != o.end.IsZero() || h.end.Sub(o.end).Abs() > 200*time.Millisecond
}

// modelRedis stores one lock on the clock of a synctest bubble, and knows which hold is which.
type modelRedis struct {
	mu    sync.Mutex
	hold  modelHold
	ended []modelHold
	// rejectsWatch makes it a proxy without WATCH. connection changes when all connections drop.
	rejectsWatch      bool
	connection        int
	confirmed         modelHold
	differed          bool // a reply has differed from the confirmed hold
	differedBeforeEnd bool
}

// modelWatch is a connection that has sent WATCH. Every write changes a hold's id or its end.
type modelWatch struct {
	redis      *modelRedis
	connection int
	hold       modelHold
}

func (m *modelRedis) WatchKey(context.Context, string) (store.KeyWatch, error) {
	if m.rejectsWatch {
		return nil, &evidence.Failure{Cause: evidence.Denied, Text: "ERR unknown command 'multi'"}
	}
	w := &modelWatch{redis: m}
	m.with(func() { w.connection, w.hold = m.connection, m.hold })
	return w, nil
}

func (m *modelRedis) WatchList(ctx context.Context, _ []string) (store.ListWatch, error) {
	return m.WatchKey(ctx, modelKey)
}

func (*modelRedis) MaxWatches() int { return 0 }

func (*modelRedis) FreeConnections(context.Context) (unknown evidence.Maybe[int]) { return unknown }

func (*modelWatch) Check(context.Context) error {
	panic("the model checks a watch only in its release")
}

func (w *modelWatch) Begin(context.Context) (err error) {
	w.redis.with(func() {
		if w.connection != w.redis.connection {
			err = store.ErrWatchLost
		}
	})
	return err
}

func (w *modelWatch) Release(ctx context.Context, a evidence.Action) (dialect.Effect, error) {
	written := false
	// A server forgets the WATCH of a connection that has dropped.
	w.redis.with(func() { written = w.connection == w.redis.connection && w.hold != w.redis.hold })
	if written {
		return 0, store.ErrWritten
	}
	return w.redis.Release(ctx, a)
}

func (m *modelRedis) Describe() store.Description {
	return store.Description{Name: "n1", Addr: "model", Timeout: time.Second}
}

// with runs do on the present state.
func (m *modelRedis) with(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.hold.end.IsZero() && !time.Now().Before(m.hold.end) {
		m.hold = modelHold{}
	}
	do()
}

func (m *modelRedis) Look(_ context.Context, q store.Request) store.Report {
	now, locks := time.Now(), make(map[string]evidence.Sample)
	m.with(func() {
		if h := m.hold; h.id != 0 {
			locks[modelKey] = evidence.Sample{
				Presence: evidence.Present, Never: h.end.IsZero(), Life: max(0, h.end.Sub(now)),
				Reading: evidence.Decode(dialect.Text(modelKey, h.value), dialect.Libraries{}),
			}
		}
		m.differed = m.differed || m.hold.differs(m.confirmed)
	})
	return q.AnswerFrom(locks, &evidence.Trip{Sent: now, Received: now})
}

// Release does what the scripts do: the arguments are the token, and for a value that is not
// unique 1 and the longest TTL that may be left.
func (m *modelRedis) Release(_ context.Context, a evidence.Action) (effect dialect.Effect, _ error) {
	m.with(func() {
		args, h := strings.Fields(a.Command), m.hold
		most, err := strconv.ParseInt(strings.Trim(args[len(args)-1], `"`), 10, 64)
		switch strict := err == nil && strings.Contains(a.Command, "PTTL"); {
		case h.id == 0:
			effect = dialect.Gone
		case h.value != a.Token:
			effect = dialect.Other
		case strict && (h.end.IsZero() != (most < 0) || most >= 0 && time.Until(h.end).Milliseconds() > most):
			effect = dialect.Anew
		default:
			m.differedBeforeEnd = m.differed
			effect, m.ended, m.hold = dialect.Deleted, append(m.ended, h), modelHold{}
		}
	})
	return effect, nil
}

// guardRun is one history of a lock, its clients and a person who releases it.
type guardRun struct {
	t      *testing.T
	rand   *rand.Rand
	redis  *modelRedis
	in     *inspect.Inspector
	values []string // that the clients write; none for a unique value each time
	holds  int
	// waitersResetTTL makes waiters send EXPIRE after each failed SETNX.
	waitersResetTTL bool
	askedAgain      bool
}

func (g *guardRun) acquire() {
	g.holds++
	h := modelHold{id: g.holds, value: fmt.Sprintf("5d02c1f0-8a55-4c8e-9f0e-0b7c6f1b%04d", g.holds)}
	if len(g.values) > 0 {
		h.value = g.values[g.rand.IntN(len(g.values))]
	}
	if ttl := []time.Duration{0, 5 * time.Second, time.Minute, time.Hour}[g.rand.IntN(4)]; ttl > 0 {
		h.end = time.Now().Add(ttl)
	}
	g.redis.with(func() { g.redis.hold = h })
}

// interleave lets time pass and clients act, with tick after each step.
func (g *guardRun) interleave(tick func()) {
	for range g.rand.IntN(5) {
		switch g.rand.IntN(8) {
		case 0:
			g.redis.with(func() { g.redis.hold = modelHold{} })
		case 1:
			g.acquire()
		case 2:
			g.otherOperator()
		case 3:
			g.redis.with(func() { g.redis.connection++ })
		}
		g.resetTTL()
		synctest.Sleep(time.Duration(1+g.rand.IntN(1500)) * time.Millisecond)
		tick()
	}
}

func (g *guardRun) resetTTL() {
	g.redis.with(func() {
		if h := &g.redis.hold; g.waitersResetTTL && h.id != 0 {
			h.end = time.Now().Add(10 * time.Minute)
		}
	})
}

// otherOperator releases the lock with another dlock, and a waiter then writes the same value and TTL.
func (g *guardRun) otherOperator() {
	in := inspect.Open([]store.Server{g.redis}, inspect.Config{})
	differed := false
	g.redis.with(func() { differed = g.redis.differed })
	defer g.redis.with(func() { g.redis.differed = differed }) // the person does not see these replies
	guard := in.Guard(g.t.Context(), modelKey)
	s, _ := in.Get(g.t.Context(), modelKey) // the model never fails
	holder, _ := s.Locks[0].Holder()
	if plan, err := inspect.PlanRelease(*s.Locks[0], holder.Token); err == nil {
		in.Execute(g.t.Context(), plan.AsConfirmed().Guarded(guard), false)
		g.redis.with(func() {
			if len(g.redis.ended) > 0 && len(g.values) > 0 {
				g.holds++
				g.redis.hold = modelHold{id: g.holds, value: g.redis.ended[0].value, end: g.redis.ended[0].end}
			}
			g.redis.ended = nil
		})
	}
}

// execute sends a plan after the first confirmation, which may end only the hold that was shown.
func (g *guardRun) execute(p inspect.Plan) inspect.Result {
	r := g.in.Execute(g.t.Context(), p, false)
	g.redis.with(func() {
		m := g.redis
		for _, h := range m.ended {
			noticeable := !m.rejectsWatch || m.differedBeforeEnd || h.differs(m.confirmed)
			if h.id != m.confirmed.id && noticeable {
				g.t.Errorf("confirmed %+v, ended %+v", m.confirmed, h)
			}
		}
	})
	return r
}

// decideAgain is the answer to the second question: yes, if the hold is still the same.
func (g *guardRun) decideAgain() (same bool) {
	g.askedAgain = true
	g.resetTTL()
	g.redis.with(func() { same = g.redis.hold.id == g.redis.confirmed.id })
	return same
}

// show reads the lock for the person, who confirms the hold that it shows.
func (g *guardRun) show() inspect.Snapshot {
	g.redis.with(func() { g.redis.confirmed, g.redis.differed = g.redis.hold, false })
	return g.read()
}

func (g *guardRun) read() inspect.Snapshot {
	s, err := g.in.Get(g.t.Context(), modelKey)
	if err != nil {
		g.t.Fatal(err)
	}
	return s
}

// atThePrompt does what dlock release does.
func (g *guardRun) atThePrompt() {
	guard := g.in.Guard(g.t.Context(), modelKey)
	l := g.show().Locks[0]
	plan, err := inspect.PlanRelease(*l, l.Owners[0].Token)
	if err != nil {
		g.t.Fatal(err)
	}
	g.interleave(func() {})
	if r := g.execute(plan.AsConfirmed().Guarded(guard)); r.NeedsReconfirmation() && g.decideAgain() {
		g.execute(r.Plan.Reconfirmed())
	}
}

func (g *guardRun) inTheDialog() {
	ctx, stop := context.WithCancel(g.t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	var mu sync.Mutex
	var watched inspect.Snapshot
	watching.Go(func() {
		_ = g.in.Watch(ctx, func(s inspect.Snapshot) { // it ends with ctx
			mu.Lock()
			defer mu.Unlock()
			watched = s
		})
	})
	synctest.Sleep(1500 * time.Millisecond)
	guard := g.in.Guard(ctx, modelKey)
	shown := g.show()
	d, e := newRelease("", shown.Locks, nil, time.Now())
	d.seen = true // there is no screen
	d.onGuard(guard)
	d.onRead(e.ID, shown, nil, time.Now())
	tick := func() {
		mu.Lock()
		d.onSnapshot(watched.Locks, time.Now())
		mu.Unlock()
		if e := d.onTick(time.Now()); e.Read != nil {
			d.onRead(e.ID, g.read(), nil, time.Now())
		}
	}
	g.interleave(tick)
	synctest.Sleep(time.Until(arm(d, time.Now())))
	tick()
	g.interleave(tick)
	for range 2 {
		if d.single().caution() != "" {
			d.typed = ""
			time.Sleep(time.Until(arm(d, time.Now())))
			if !g.decideAgain() {
				return
			}
			d.readAt = time.Now()
		}
		for _, s := range d.press(time.Now()).Send {
			d.onResult(s.ID, g.execute(s.Plan), nil, time.Now())
		}
	}
}

func TestReleaseEndsOnlyTheConfirmedHold(t *testing.T) {
	t.Parallel()
	released, spared, askedAgain := 0, 0, 0
	for seed := range uint64(800) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 31))
			m := &modelRedis{rejectsWatch: r.IntN(4) == 0}
			g := &guardRun{
				t: t, rand: r, redis: m, in: inspect.Open([]store.Server{m}, inspect.Config{}), waitersResetTTL: r.IntN(4) == 0,
				values: [][]string{nil, {"locked"}, {"web-1", "web-2"}, {nametest.Holder(r)}, {nametest.Holder(r), nametest.Holder(r)}}[seed%5],
			}
			g.acquire()
			if seed%2 == 0 {
				g.atThePrompt()
			} else {
				g.inTheDialog()
			}
			m.with(func() {
				if m.hold.id == m.confirmed.id {
					t.Errorf("seed %d: the confirmed hold %+v was not released", seed, m.hold)
				}
				released += len(m.ended)
				if m.hold.id != 0 {
					spared++
				}
			})
			if g.askedAgain {
				askedAgain++
			}
			if t.Failed() {
				t.Logf("seed %d", seed)
			}
		})
	}
	if min(released, spared, askedAgain) < 100 {
		t.Errorf("%d holds were released, %d spared and %d asked about again: the histories lack variety", released, spared, askedAgain)
	}
}

// busySession is a lock in PostgreSQL whose session runs statements.
type busySession struct {
	statements int
	ended      bool
}

func (*busySession) Describe() store.Description {
	return store.Description{Name: "n1", Addr: "db:5432/shop", Timeout: time.Minute, Store: dialect.Postgres}
}

func (s *busySession) Look(_ context.Context, q store.Request) store.Report {
	seen := s.statements
	l := &evidence.Listing{
		Store: dialect.Postgres, Session: true, Decoded: dialect.Decoded{Holders: []dialect.Holder{{Token: "7@1"}}},
		Ending: func(dialect.Holder) (evidence.Ending, error) {
			return evidence.Ending{
				Does: "ends session 7", Command: fmt.Sprint("end after ", seen), Guard: seen, IfActive: &evidence.Action{Command: "end"},
			}, nil
		},
	}
	locks := map[string]evidence.Sample{"shop/42": l.Sample("shop/42")}
	if s.ended {
		locks = nil
	}
	return q.AnswerFrom(locks, &evidence.Trip{Sent: time.Now(), Received: time.Now()})
}

func (s *busySession) Release(_ context.Context, a evidence.Action) (dialect.Effect, error) {
	if a.Guard != nil && a.Guard != s.statements {
		return dialect.Anew, nil
	}
	s.ended = true
	return dialect.Deleted, nil
}

func TestAStatementOfTheSessionNeedsASecondConfirmation(t *testing.T) {
	for _, seenByRead := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			session := new(busySession)
			in := inspect.Open([]store.Server{session}, inspect.Config{})
			read := func() inspect.Snapshot {
				s, err := in.Get(t.Context(), "shop/42")
				if err != nil {
					t.Fatal(err)
				}
				return s
			}
			d, e := newRelease("", read().Locks, nil, time.Now())
			d.onRead(e.ID, read(), nil, time.Now())
			d.seen = true
			for _, wantEnded := range []bool{false, true} {
				time.Sleep(time.Until(arm(d, time.Now())))
				session.statements++
				if seenByRead {
					d.onRead(d.read(time.Now()).ID, read(), nil, time.Now())
				}
				for _, s := range d.press(time.Now()).Send {
					d.onResult(s.ID, in.Execute(t.Context(), s.Plan, false), nil, time.Now())
				}
				if d.step == releaseClosed || session.ended != wantEnded ||
					!wantEnded && !strings.Contains(string(d.single().caution()), "may have reacquired") {
					t.Fatalf("seen by a read %v: ended %v, step %d, %s", seenByRead, session.ended, d.step, d.note)
				}
			}
		})
	}
}
