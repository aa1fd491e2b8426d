package inspect

import (
	"context"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func confirmedUnder(t *testing.T, i *Inspector, g *Guard, key string) Plan {
	t.Helper()
	l := seenBy(t, i, key)
	p, err := PlanRelease(l, l.Owners[0].Token)
	if err != nil {
		t.Fatal(err)
	}
	return p.AsConfirmed().Guarded(g)
}

func TestAGuardWatchesEachKeyOnItsShard(t *testing.T) {
	t.Parallel()
	nodes := open(t, []string{labtest.StartCluster(t, 3).URL}, node.Options{})
	i, client := New(nodes, Config{}), nodes[0].Client()
	rewritten := map[string]bool{"lock:a": true, "lock:b": false, "lock:c": true, "lock:d": false, "lock:e": false}
	var keys []string
	set := func(key string) {
		if err := client.Set(t.Context(), key, "1", 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	for key := range rewritten {
		keys = append(keys, key)
		set(key)
	}
	guard := i.Guard(t.Context(), keys...)
	for key, again := range rewritten {
		p := confirmedUnder(t, i, guard, key)
		if again {
			set(key)
		}
		r := i.Execute(t.Context(), p, false)
		if (r.Change() == ChangeWritten) != again || (r.Outcome == OutReleased) == again {
			t.Errorf("%s: %s: %+v", key, r.Outcome, r.Nodes)
		}
	}
}

func TestAGuardThatIsLostOnOneNodeStopsTheReleaseOnAll(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Process, 3)
	f.set("lock:a", "1", 0, 1, 2, 3)
	ctx, end := context.WithCancel(t.Context())
	defer end()
	p := confirmedUnder(t, i, i.Guard(ctx, "lock:a"), "lock:a")
	if err := f.clients[0].Do(ctx, "client", "kill", "type", "normal").Err(); err != nil {
		t.Fatal(err)
	}
	if r := i.Execute(ctx, p, false); r.Change() != ChangeUnknown || r.Count(OutChanged) != 3 {
		t.Errorf("%s: %+v", r.Outcome, r.Nodes)
	}
	end()
	labtest.Eventually(t, "the guard's connections to close", func() bool {
		return !strings.Contains(f.clients[1].ClientList(t.Context()).Val(), "cmd=multi")
	})
}

func TestAGuardOfAListCountsTheFreeConnectionsOfTheFullestNode(t *testing.T) {
	t.Parallel()
	const maxClients = 60
	f, i := hand(t, lab.Process, 3)
	if err := f.clients[1].Do(t.Context(), "config", "set", "maxclients", maxClients).Err(); err != nil {
		t.Fatal(err)
	}
	var keys []string
	for n := range 2 * MaxGuarded {
		keys = append(keys, "lock:"+strings.Repeat("a", n))
	}
	isReported := strings.Contains(f.clients[1].Info(t.Context(), "clients").Val(), "maxclients:")
	labtest.Eventually(t, "the count", func() bool { // a request that times out leaves its node out
		ctx, end := context.WithCancel(t.Context())
		defer end()
		free := i.Guard(ctx, keys...).FreeConnections
		next := i.Guard(ctx).FreeConnections // only this count includes the connections of that guard
		isCounted := free.Known == isReported && next.Known == isReported && (next.Value > 0) == isReported
		return isCounted && free.Value < maxClients && next.Value < maxClients-MaxGuarded
	})
}

func TestAGuardLeavesAFullServerHalfOfItsFreeConnections(t *testing.T) {
	t.Parallel()
	const maxClients = 14
	f, i := hand(t, lab.Process, 1)
	server := f.clients[0]
	if err := server.Do(t.Context(), "config", "set", "maxclients", maxClients).Err(); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(server.Info(t.Context(), "clients").Val(), "maxclients:") {
		t.Skip("the server does not report its limit")
	}
	var keys []string
	for n := range 2 * MaxGuarded {
		keys = append(keys, "lock:"+strings.Repeat("a", n))
	}
	free := i.Guard(t.Context(), keys...).FreeConnections
	clients := strings.Count(server.ClientList(t.Context()).Val(), " addr=")
	if !free.Known || clients < 1+free.Value/2 || maxClients-clients < free.Value/2 {
		t.Errorf("%+v were free, and now %d of %d are taken", free, clients, maxClients)
	}
}

func TestAReleaseEndsTheAgeInAWatch(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Process, 1)
	i.SetInterval(time.Hour)
	f.set("lock:a", "1", 0, 1)
	w := watchOf(t, i)
	w.untilLock("the lock", "lock:a", func(l Lock) bool { return l.State == Held })
	p, err := PlanRelease(seenBy(t, i, "lock:a"), "1")
	if err != nil {
		t.Fatal(err)
	}
	results := make(chan Result)
	go func() { results <- i.Execute(t.Context(), p, false) }()
	labtest.Eventually(t, "a waiter to acquire the lock", func() bool { return f.clients[0].SetNX(t.Context(), "lock:a", "1", 0).Val() })
	r := <-results
	s := w.until("the release", func(s Snapshot) bool { return hasEvent(s.Events, "lock:a", Operator) })
	if since := lock(t, s, "lock:a").HeldSince; !since.IsZero() && since.Before(r.At) {
		t.Errorf("the next holder has held the lock since %v, before the release at %v", since, r.At)
	}
}

func TestAGuardOutlastsAnIdleTimeout(t *testing.T) {
	t.Parallel()
	f, i := hand(t, lab.Process, 1)
	server := f.clients[0]
	f.exec(1, "config", "set", "timeout", 3)
	keys := []string{"lock:same", "lock:written"}
	for _, key := range keys {
		f.set(key, "1", 0, 1)
	}
	guard := i.Guard(t.Context(), keys...)
	same := confirmedUnder(t, i, guard, keys[0])
	written := confirmedUnder(t, i, guard, keys[1])
	f.set(keys[1], "1", 0, 1)

	idle := labtest.Client(t, f.lab.Nodes()[0]).Conn()
	defer idle.Close()
	if err := idle.ClientSetName(t.Context(), "witness").Err(); err != nil {
		t.Fatal(err)
	}
	labtest.Eventually(t, "the server to close an idle connection", func() bool {
		clients, err := server.ClientList(t.Context()).Result()
		return err == nil && !strings.Contains(clients, "name=witness")
	})
	if r := i.Execute(t.Context(), same, false); r.Outcome != OutReleased {
		t.Errorf("the unchanged lock: %s: %+v", r.Outcome, r.Nodes)
	}
	if r := i.Execute(t.Context(), written, false); r.Change() != ChangeWritten {
		t.Errorf("the written lock: %s: %+v", r.Outcome, r.Nodes)
	}
}

func TestAGetAsAPollReadsOnlyAChangedValue(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{})
	f.set("lock:a", "first", time.Hour, 1)
	w := f.watch()
	w.untilLock("the lock", "lock:a", ownedBy("first"))
	w.betweenPolls(func() {
		const gets = 50
		before := calls(t, f.clients[0], "getrange")
		for range gets {
			if _, err := f.Get(AsPoll(t.Context()), "lock:a"); err != nil {
				t.Fatal(err)
			}
		}
		if reads := calls(t, f.clients[0], "getrange") - before; reads == gets {
			t.Errorf("%d reads of an unchanged value", reads)
		}

		f.set("lock:a", "second", 2*time.Hour, 1)
		s, err := f.Get(AsPoll(t.Context()), "lock:a")
		if err != nil || !ownedBy("second")(lock(t, s, "lock:a")) {
			t.Errorf("the new holder is missing: %+v, %v", s.Locks, err)
		}
	})
}

// A release polls without a Watch, or before its scan has found the keys.
func TestPollsWithoutAWatchSkipValuesAndShowEachChange(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{})
	keys := []string{"lock:dead", "lock:endless", "lock:ended", "lock:taken", "lock:overwritten"}
	for _, key := range keys {
		f.set(key, "first", time.Hour, 1)
	}
	server := f.clients[0]
	server.Persist(t.Context(), "lock:endless")
	get := func(ctx context.Context) Snapshot {
		s, err := f.Get(ctx, keys...)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	labtest.Eventually(t, "a poll that reads no value", func() bool {
		before := calls(t, server, "getrange")
		get(AsPoll(t.Context()))
		return calls(t, server, "getrange") == before
	})

	server.Del(t.Context(), "lock:ended")
	f.set("lock:taken", "second", 2*time.Hour, 1)
	server.Do(t.Context(), "SET", "lock:overwritten", "second", "KEEPTTL")
	s := get(AsPoll(t.Context()))
	isRight := ownedBy("first")(lock(t, s, "lock:dead")) && ownedBy("first")(lock(t, s, "lock:endless")) &&
		lock(t, s, "lock:ended").State == Expired && ownedBy("second")(lock(t, s, "lock:taken"))
	if !isRight {
		t.Errorf("a poll shows %+v", s.Locks)
	}
	if !ownedBy("second")(lock(t, get(t.Context()), "lock:overwritten")) {
		t.Error("a plain Get has used the sample of a poll")
	}
}
