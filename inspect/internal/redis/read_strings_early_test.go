package redis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/store"
)

// With many keys, the TTL, idle time and value are read in one round trip, and each channel is queried once. The
// results must equal those of separate round trips.
func TestEarlyValuesKeepIdleTimesAndLibraries(t *testing.T) {
	t.Parallel()
	const uuid, idle = "0f8fad5b-d9cb-469f-a165-70867728950e", 300
	ctx := t.Context()
	srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 0)
	client.Set(ctx, "model", uuid, 0)
	dump := client.Dump(ctx, "model").Val()
	subscriber := client.Subscribe(ctx, "registry-channel")
	defer func() { _ = subscriber.Close() }()
	if _, err := subscriber.ReceiveTimeout(ctx, labtest.Patience); err != nil {
		t.Fatal(err)
	}
	list := func(round int) ([]store.Question, cost) {
		var about []store.Question
		for n := range 6 {
			key := fmt.Sprintf("%s:%d-%d", []string{"registry", "lock"}[n%2], round, n)
			if err := client.Do(ctx, "restore", key, time.Hour.Milliseconds(), dump, "idletime", idle).Err(); err != nil {
				t.Fatal(err)
			}
			about = append(about, store.Question{Key: key})
		}
		var c cost
		if err := srv.sample(ctx, &c, about, sampleOptions{quiet: true, early: true}); err != nil {
			t.Fatal(err)
		}
		return about, c
	}
	for round := range 2 { // in the first, the size of values is not known yet
		about, c := list(round)
		for _, q := range about {
			want := "unknown"
			if strings.HasPrefix(q.Key, "registry:") {
				want = "spring"
			}
			if s := q.Sample; s.Idle < idle-1 || s.Reading.OnlyToken() != uuid || s.Reading.Recognised().Library != want {
				t.Errorf("%s: idle for %d s, %+v", q.Key, s.Idle, s.Reading.Decoded())
			}
		}
		commands := 3*len(about) + 2
		if labtest.KeepsIdleTimes(t, client) {
			commands += 2 // CLIENT NO-TOUCH ON and OFF
		}
		if round == 1 && (c.trips != 2 || c.commands != commands) {
			t.Errorf("%d commands in %d round trips", c.commands, c.trips)
		}
	}
}

// Large values that follow small ones make the next round trips smaller.
func TestEarlyValuesLimitTheSizeOfReplies(t *testing.T) {
	t.Parallel()
	srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 1)
	client.Set(t.Context(), "lock:large", strings.Repeat("x", 4000), time.Hour)
	for _, key := range []string{"lock:0", "lock:large"} {
		if err := srv.sample(t.Context(), &cost{}, []store.Question{{Key: key}}, sampleOptions{early: true}); err != nil {
			t.Fatal(err)
		}
	}
	if n := srv.batchSize("GETRANGE"); n*4000 > batchBytes {
		t.Errorf("%d values are read at once", n)
	}
}

// A read can reset the idle time. A key that is read twice keeps the one from before, unless a client has used the key in between.
func TestSecondReadAmongManyKeysKeepsTheIdleTime(t *testing.T) {
	t.Parallel()
	const key, idle = "lock:idle", 2 * time.Hour
	readers := map[string]func(*testing.T, *server, []store.Question) store.Report{
		"a batch that waited": func(t *testing.T, srv *server, about []store.Question) store.Report {
			t.Helper()
			f := feedOf(srv, "lock:*", 1)
			f.thorough = true
			f.batches <- report{Report: store.Report{Answers: about}, at: time.Now().Add(-2 * store.StaleAfter)}
			return f.Next(t.Context())
		},
		"a look": func(t *testing.T, srv *server, about []store.Question) store.Report {
			t.Helper()
			for n := range about {
				about[n] = store.Question{Key: about[n].Key, Before: about[n].Sample, Known: true}
			}
			return srv.Look(t.Context(), store.Request{About: about, Once: true})
		},
	}
	for name, readAgain := range readers {
		for _, between := range []string{"nothing", "an access", "a write of the same value"} {
			t.Run(name+"/"+between, func(t *testing.T) {
				t.Parallel()
				ctx := t.Context()
				srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 1)
				dump := client.Dump(ctx, "lock:0").Val()
				if err := client.Do(ctx, "restore", key, time.Hour.Milliseconds(), dump, "idletime", int(idle.Seconds())).Err(); err != nil {
					t.Fatal(err)
				}
				about := []store.Question{{Key: key}}
				for n := range maxDetailedKeys {
					about = append(about, store.Question{Key: fmt.Sprint("lock:", n)})
				}
				if err := srv.sample(ctx, &cost{}, about, sampleOptions{quiet: true}); err != nil {
					t.Fatal(err)
				}
				switch between {
				case "an access":
					client.Get(ctx, key)
					if !labtest.KeepsIdleTimes(t, client) { // our own read would hide it
						about[0].Sample.Read = when(time.Now().Add(-time.Minute))
					}
				case "a write of the same value":
					client.Set(ctx, key, "token", 2*time.Hour)
				}
				r := readAgain(t, srv, about)
				if r.Err != nil {
					t.Fatal(r.Err)
				}
				s := r.Answers[0].Sample
				if kept := time.Since(s.TouchedAt()) > idle/2; !s.IdleAsked || kept != (between == "nothing") {
					t.Errorf("idle time known: %t, last access at %v", s.IdleAsked, s.TouchedAt())
				}
			})
		}
	}
}
