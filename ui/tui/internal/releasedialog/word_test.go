package releasedialog

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/ui/internal/draw"
	"dlock/ui/tui/internal/tuitest"
)

func TestTheNameIsAskedForOnlyWhereAWrongRowCostsMore(t *testing.T) {
	for name, c := range map[string]struct {
		change func(d *releaseDialog)
		want   string
	}{
		"a lock":        {func(*releaseDialog) {}, "release"},
		"a quiet group": {func(d *releaseDialog) { d.setup.InQuietGroup = true }, "reindex"},
		"a record": {func(d *releaseDialog) {
			d.single().history.Flags = []inspect.Flag{inspect.Perhaps}
		}, "reindex"},
		"a store without an undo": {func(d *releaseDialog) { d.single().lock.Habits.Store = dialect.Etcd }, "reindex"},
	} {
		d := confirming(t).d
		c.change(d)
		d.askWord()
		if d.word != c.want || slices.Contains(d.answers(), releaseWord) != (c.want == releaseWord) {
			t.Errorf("%s: asks for %q and takes %q, want %q", name, d.word, d.answers(), c.want)
		}
	}
}

func TestARenewalKeepsTheWordOnlyIfItIsNoNews(t *testing.T) {
	const unique = "57:5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	for name, c := range map[string]struct {
		value      string
		renewedAgo time.Duration
		releases   bool
	}{
		"a unique token that is being renewed": {unique, time.Second, true},
		"a holder that had stopped renewing":   {unique, time.Hour, false},
		"a value that repeats":                 {"1", time.Second, false},
	} {
		for _, seenByRead := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				m := &modelRedis{hold: modelHold{id: 1, value: c.value, end: time.Now().Add(time.Minute)}}
				g := &guardRun{t: t, redis: m, in: inspect.Open([]store.Server{m}, inspect.Config{})}
				watched := *g.read().Locks[0]
				watched.Renewals = 3
				watched.RenewalPeriod = 10 * time.Second
				watched.LastRenewal = time.Now().Add(-c.renewedAgo)
				d, e := newRelease("", tuitest.Refs(watched), nil, time.Now())
				d.onRead(e.ID, g.read(), nil, time.Now())
				d.seen = true

				time.Sleep(time.Until(arm(d, time.Now())))
				m.with(func() { m.hold.end = m.hold.end.Add(time.Minute) })
				if seenByRead {
					d.onRead(d.read(time.Now()).ID, g.read(), nil, time.Now())
				}
				for _, s := range d.press(time.Now()).Send {
					d.onResult(s.ID, g.in.Execute(t.Context(), s.Plan, false), nil, time.Now())
				}
				if released := len(m.ended) > 0; released != c.releases {
					t.Errorf("%s, seen by a read %v: released %v (%s)", name, seenByRead, released, d.note)
				}
			})
		}
	}
}

func TestTabLeadsToAReason(t *testing.T) {
	open := func() *releaseRig {
		r := confirming(t)
		r.d.setup.Recorded = "Recorded."
		return r
	}
	mustSend := func(r *releaseRig, reason string) {
		t.Helper()
		if sent := r.key("enter").Send; len(sent) != 1 || sent[0].Plan.Reason != reason {
			t.Fatalf("want one plan with the reason %q: %+v", reason, sent)
		}
	}

	r := open()
	r.typeWord("release")
	mustSend(r, "")

	r = open()
	r.typeWord("release")
	r.key("tab")
	r.typeWord("see ")
	r.d.onKey(draw.Key{Typed: "INC-42\nand INC-43", Paste: true, At: r.now})
	tuitest.LineWith(t, r.d.arming(drawnOn(80, 24), 40), "INC-42 and INC-43")
	mustSend(r, "see INC-42 and INC-43")

	r = open()
	r.key("tab")
	r.typeWord("release")
	r.d.readAt = r.now
	if r.key("enter").Sends() {
		t.Fatal("the reason has confirmed the release")
	}
	r.typeWord("release") // enter has led back to the confirmation
	mustSend(r, "release")

	r = confirming(t)
	r.key("tab")
	r.typeWord("release") // nothing is recorded, so there is no other field
	mustSend(r, "")
}
