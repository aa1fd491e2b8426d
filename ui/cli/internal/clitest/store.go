package clitest

import (
	"context"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// OneLockStore is a store with one lock.
type OneLockStore struct {
	store.Server
	List func() *evidence.Listing
}

func (s OneLockStore) Describe() store.Description {
	return store.Description{Name: "n1", Addr: "db", Timeout: time.Minute, Store: s.List().Store}
}

func (s OneLockStore) Look(_ context.Context, r store.Request) store.Report {
	samples := map[string]evidence.Sample{"a": s.List().Sample("a")}
	return r.AnswerFrom(samples, &evidence.Trip{Sent: time.Now(), Received: time.Now()})
}

// AdvisoryLock is an advisory lock whose holder ran a query so long ago.
func AdvisoryLock(token string, idle time.Duration, x dialect.Extra) *evidence.Listing {
	return &evidence.Listing{
		Store:   dialect.Postgres,
		Session: true,
		Extra:   x,
		HeldBy:  map[string]time.Time{token: time.Now().Add(-idle)},
		Decoded: dialect.Decoded{Kind: dialect.Advisory, Holders: []dialect.Holder{{Token: token}}},
	}
}
