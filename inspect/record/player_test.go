package record

import (
	"context"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
)

// played is a player over ten pictures a second apart, with what it emits. The
// fourth has an event, the seventh a finding.
func played(t *testing.T, test func(p *Player, shown func() uint64)) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	for n := range 10 {
		s := steady(n)
		if n >= 3 {
			s.Events = []inspect.Event{{At: s.At, Kind: inspect.Taken, Key: "k"}}
		}
		if n >= 6 {
			s.Locks[0].Findings = []inspect.Finding{{ID: "stuck", Severity: inspect.High}}
		}
		if err := w.Add(s); err != nil {
			t.Fatal(err)
		}
	}
	w.Close()
	r := opened(t, name)
	synctest.Test(t, func(t *testing.T) {
		p := NewPlayers(r)[0]
		ctx, cancel := context.WithCancel(t.Context())
		last := uint64(1 << 40)
		done := make(chan error)
		go func() { done <- p.Watch(ctx, func(s inspect.Snapshot) { last = s.Seq }) }()
		test(p, func() uint64 { synctest.Wait(); return last })
		cancel()
		if err := <-done; err != context.Canceled {
			t.Errorf("watching ends with %v", err)
		}
	})
}

func TestPlayerGoesWhereItIsTold(t *testing.T) {
	played(t, func(p *Player, shown func() uint64) {
		at := func(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }
		want := func(what string, seq uint64, moment time.Time) {
			t.Helper()
			if got := shown(); got != seq {
				t.Errorf("%s: picture %d is shown, not %d", what, got, seq)
			}
			if got := p.Position().Moment; !got.Equal(moment) {
				t.Errorf("%s: the moment is %v, not %v", what, got, moment)
			}
		}
		want("begin", 0, at(0))
		p.Step(1)
		want("step", 1, at(1))
		p.Step(-5)
		want("step back beyond the beginning", 0, at(0))
		p.JumpTo(at(4).Add(700 * time.Millisecond))
		want("jump between", 4, at(4).Add(700*time.Millisecond))
		p.Step(-1)
		want("back to the one that is shown", 4, at(4))
		p.Step(-1)
		want("and to the one before", 3, at(3))
		p.JumpTo(at(-3))
		want("jump before the beginning", 0, at(0))
		if !p.ToEvent(1) {
			t.Error("there is an event")
		}
		want("event", 3, at(3))
		if !p.ToFinding(1) {
			t.Error("there is a finding")
		}
		want("finding", 6, at(6))
		if p.ToFinding(1) || p.ToEvent(1) {
			t.Error("there is nothing more")
		}
		want("nothing more", 6, at(6))
		if !p.ToEvent(-1) {
			t.Error("there was an event")
		}
		want("event before", 3, at(3))
		if p.ToFinding(-1) || p.ToEvent(-1) {
			t.Error("there was nothing before")
		}
		p.JumpTo(at(8))
		if !p.ToFinding(-1) {
			t.Error("there was a finding")
		}
		want("finding before", 6, at(6))
		p.JumpTo(at(99))
		want("jump behind the end", 9, at(9))
		s, err := p.Get(t.Context(), "kkk", "none")
		if err != nil || len(s.Locks) != 1 || s.Seq != 9 {
			t.Errorf("a read of one lock gives %d of picture %d (%v)", len(s.Locks), s.Seq, err)
		}
		if r := p.Execute(t.Context(), inspect.Plan{Steps: []inspect.Step{{Node: "n1"}}}, false); r.Outcome != inspect.OutRefused || len(r.Nodes) != 1 {
			t.Errorf("a release is %v", r)
		}
	})
}

// Who follows a recording that is still written sees each picture as it comes, also
// when the file is full and another takes its place, until he goes elsewhere.
func TestPlayerFollowsWhatGrows(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { w.Close() }()
	add := func(n int) {
		t.Helper()
		if err := w.Add(steady(n)); err != nil {
			t.Fatal(err)
		}
	}
	add(0)
	add(1)
	r := opened(t, name)
	synctest.Test(t, func(t *testing.T) {
		p := NewPlayers(r)[0]
		ctx, cancel := context.WithCancel(t.Context())
		last, done := uint64(1<<40), make(chan error)
		go func() { done <- p.Watch(ctx, func(s inspect.Snapshot) { last = s.Seq }) }()
		shows := func(what string, seq uint64, following bool, to int) {
			t.Helper()
			time.Sleep(2 * growEvery) // of the bubble's clock
			synctest.Wait()
			if pos := p.Position(); last != seq || pos.Following != following || !pos.To.Equal(steady(to).At) {
				t.Errorf("%s: picture %d is shown, not %d; %+v", what, last, seq, pos)
			}
		}
		shows("at the beginning", 0, false, 1)
		add(2)
		shows("more is there", 0, false, 2)
		p.Follow()
		shows("followed", 2, true, 2)
		add(3)
		shows("one more", 3, true, 3)
		w.most = w.size // it is full
		add(4)
		shows("in another file", 4, true, 4)
		w.Close()
		if w, err = Create(name, MinMax, "test"); err != nil {
			t.Fatal(err)
		}
		add(5)
		shows("recorded by another run", 5, true, 5)
		p.Step(-1)
		add(6)
		shows("a step back", 4, false, 6)
		p.Play()
		shows("played on", 5, false, 6)
		cancel()
		<-done
	})
}

func TestPlayerPlays(t *testing.T) {
	played(t, func(p *Player, shown func() uint64) {
		p.Play()
		time.Sleep(2500 * time.Millisecond) // of the bubble's clock
		if got := shown(); got != 2 {
			t.Errorf("after 2.5s picture %d is shown", got)
		}
		p.Speed(2)
		time.Sleep(1500 * time.Millisecond)
		if got := shown(); got != 5 {
			t.Errorf("after 3s more picture %d is shown", got)
		}
		p.Pause()
		stands := p.Position()
		time.Sleep(time.Minute)
		if p.Position() != stands || stands.Playing || shown() != 5 {
			t.Error("it goes on while it is paused")
		}
		p.Speed(1e9)
		if f := p.Position().Speed; f != MaxSpeed {
			t.Errorf("it plays %v times as fast", f)
		}
		p.Play()
		time.Sleep(time.Second)
		if got := p.Position(); got.Playing || !got.Moment.Equal(got.To) || shown() != 9 {
			t.Errorf("at the end it stands at %+v, picture %d", got, shown())
		}
		p.Speed(1)
		p.Play()
		time.Sleep(500 * time.Millisecond)
		if got := shown(); got != 0 {
			t.Errorf("played again from the end, picture %d is shown", got)
		}
	})
}
