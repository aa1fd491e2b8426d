package tui

import (
	"context"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// sessionStore has one lock, until that is released.
type sessionStore struct{ ended bool }

func (*sessionStore) Describe() store.Description {
	return store.Description{Name: "n1", Addr: "db:5432/shop", Timeout: time.Minute, Store: dialect.Postgres}
}

func (s *sessionStore) Look(_ context.Context, r store.Request) store.Report {
	l := &evidence.Listing{
		Store: dialect.Postgres, Session: true, Extra: dialect.Extra{Waiting: 2, WaitingKnown: true},
		Decoded: dialect.Decoded{Holders: []dialect.Holder{{Token: "7@1", Owner: "billing"}}},
		Details: []evidence.Detail{{Label: "session", Text: "server process 7, idle"}},
		Remarks: []evidence.Remark{{ID: "idle-holder", Severity: evidence.High, Text: "The holder is idle.", Advice: "Ask why."}},
		Ending: func(dialect.Holder) (evidence.Ending, error) {
			return evidence.Ending{Does: "ends session 7", Also: []string{"shop/43"}, Warnings: []string{"Its next query fails."}}, nil
		},
	}
	samples := map[string]evidence.Sample{"shop/42": l.Sample("shop/42")}
	if s.ended {
		samples = nil
	}
	return r.AnswerFrom(samples, &evidence.Trip{Sent: time.Now(), Received: time.Now()})
}

func (s *sessionStore) Release(context.Context, evidence.Action) (dialect.Effect, error) {
	s.ended = true
	return dialect.Deleted, nil
}

func TestALockThatEndsWithItsSession(t *testing.T) {
	in := inspect.Open([]store.Server{new(sessionStore)}, inspect.Config{})
	s := newScreen(t, 120, 36, plain, Config{})
	s.app.backend.source, s.now = in, time.Now()
	look := func() {
		snap, err := in.Look(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		s.load(snap)
	}
	shows := func(phrases ...string) {
		t.Helper()
		s.mustShow(phrases...)
		s.mustNotShow("VOTES", "quorum", "elete", "renew", "expiry", "all keys", "lock:*", "replica")
	}
	look()
	shows("BLOCKING", " session ", "The holder is idle.", "then press X")
	s.press("g", "enter")
	shows("server process 7, idle", "shop/43")
	s.press("2")
	shows("PostgreSQL is up")
	s.press("1", "X")
	shows("This ends session 7.", "releases shop/43", "Its next query fails.", "not possible")
	s.confirm("42")
	shows("Released. The lock is free")
	s.press("esc")
	look()
	shows("No locks were seen.", "advisory locks", "Not shown: locks that are rows")
}

// refusingStore has one lock that two wait for, and no release.
type refusingStore struct {
	sessionStore
	kind  string
	since time.Time
}

func (s *refusingStore) Look(_ context.Context, r store.Request) store.Report {
	l := &evidence.Listing{
		Store: dialect.Postgres, Session: true, Refusal: "stop the holder.",
		Extra:   dialect.Extra{Waiting: 2, WaitingKnown: true, Waiters: []dialect.Waiter{{Token: "8", Since: s.since}}},
		Decoded: dialect.Decoded{Kind: s.kind, Holders: []dialect.Holder{{Token: "7", Owner: "billing"}}},
	}
	return r.AnswerFrom(map[string]evidence.Sample{"a": l.Sample("a")}, &evidence.Trip{Sent: time.Now(), Received: time.Now()})
}

func TestWaitsInAStoreAreSummedUp(t *testing.T) {
	for says, server := range map[string]*refusingStore{
		"2 clients waiting, longest": {kind: dialect.Mutex, since: time.Now().Add(-time.Minute)},
		"HELD suspect":               {kind: dialect.Mutex},
		"HELD leader?":               {kind: dialect.Election, since: time.Now().Add(-time.Minute)},
	} {
		snap, err := inspect.Open([]store.Server{server}, inspect.Config{}).Look(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		s := newScreen(t, 120, 36, plain, Config{})
		s.now = snap.At
		s.load(snap)
		do := "heck that billing is"
		if server.kind == dialect.Election {
			do = "If work is stuck, select its lock"
		}
		s.mustShow(says, do)
		s.press("g")
		waiters := "It blocks 2 clients."
		if server.kind == dialect.Election {
			waiters = "with 2 standbys"
		}
		s.mustShow(waiters, "heck that billing is")
		if s.offers("release") {
			t.Errorf("X is offered:\n%s", s.view())
		}
	}
}
