package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// scripted is a server that has the locks which a test gives it.
type scripted struct {
	Server // it releases nothing
	name   string
	locks  map[string]sample
	err    error
	last   Request
}

func (s *scripted) Describe() Description { return Description{Name: s.name, Timeout: time.Minute} }

func (s *scripted) Look(_ context.Context, q Request) Report {
	if s.last = q; s.err != nil {
		return Report{err: s.err}
	}
	return q.AnswerFrom(s.locks, when(time.Now()))
}

// inspectorOf has so many scripted servers.
func inspectorOf(servers int, c Config) *Inspector {
	l := &Layout{Topology: Redlock}
	for n := range servers {
		l.Servers = append(l.Servers, &scripted{name: fmt.Sprint("n", n+1)})
	}
	return newInspector(l, c, time.Now)
}

// turnsOf makes what a Watch has.
func turnsOf(i *Inspector) *turns {
	t := newTurns(newInspection(i, forWatch))
	t.agenda = t
	return t
}

// tell has a member report.
func tell(in *inspection, member int, r Report) {
	in.members[member].launched = time.Now()
	in.absorb(context.Background(), reply{Report: r, from: in.members[member]})
}

func showTo(t *turns, emit func(Snapshot)) {
	(&watch{inspection: t.inspection, emit: emit}).show(context.Background())
}

func heldFor(life time.Duration) sample {
	return sample{presence: present, got: text("token"), life: life}
}

func TestNoBudgetIsMoreThanAllTime(t *testing.T) {
	if c := withDefaults(Config{ScanBudget: 7}); c.ScanBudget != 1 {
		t.Errorf("a budget of %v", c.ScanBudget)
	}
}

// Permissions may have changed while a server was away, and its cursor is worth nothing.
func TestAServerThatWasAwayIsAskedAnew(t *testing.T) {
	in := newInspection(inspectorOf(1, Config{}), forLook)
	server := in.members[0].server.(*scripted)
	for n, step := range []struct {
		err  error
		anew bool
	}{{nil, false}, {errors.New("gone"), false}, {nil, true}, {nil, false}} {
		server.err = step.err
		in.launch(t.Context(), in.members[0], job{find: &Find{}})
		if in.settle(t.Context()); server.last.Retry != step.anew || server.last.Find.Anew != step.anew {
			t.Errorf("request %d: %+v", n, server.last)
		}
	}
}

// A Watch needs none of the code for very many locks.
func TestWatchWithThePlainAgenda(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := newInspection(inspectorOf(1, Config{}), forWatch)
		server := in.members[0].server.(*scripted)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var got []string
		w := &watch{inspection: in, emit: func(s Snapshot) {
			state := "none"
			if len(s.Locks) > 0 {
				state = fmt.Sprint(s.Locks[0].State, " ", s.Events[len(s.Events)-1].Kind)
			}
			got, server.locks = append(got, state), nil
			switch s.Seq {
			case 1:
				server.locks = map[string]sample{"lock:a": heldFor(time.Hour)}
			case 20:
				stop()
			}
		}}
		err := w.run(ctx)
		if got = slices.Compact(got); !errors.Is(err, context.Canceled) || !slices.Equal(got, []string{"none", "held taken", "expired released", "none"}) || len(in.known) > 0 {
			t.Errorf("%q, %v; %d keys are left", got, err, len(in.known))
		}
	})
}
