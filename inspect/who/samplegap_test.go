package who

import (
	"maps"
	"slices"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect/trace"
	"dlock/lockcore/node"
)

func TestBetweenSamplesOnlyTheValuesOfChangedLocksAreRead(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	l := startServers(t, 1)
	client := labtest.Client(t, l.Nodes()[0])
	s := openSession(t, node.Options{}, l.URLs()...)
	srv := &server{node: s.nodes[0], polled: &s.Polled, replay: trace.New(trace.Config{})}
	srv.replayed = map[string]trace.Lock{"awaited without a TTL": {FailedAttempts: 1}}
	ttls := map[string]time.Duration{
		"same": time.Hour, "same without a TTL": 0, "awaited without a TTL": 0,
		"taken over": time.Hour, "released": time.Hour, "read long ago": time.Hour,
	}
	for key, ttl := range ttls {
		client.Set(ctx, key, tokenA, ttl)
	}
	keys := append(slices.Collect(maps.Keys(ttls)), "acquired")
	srv.gapReadings = srv.expiries(ctx, keys)
	for key, reading := range srv.gapReadings {
		shift := time.Minute // so that none is due on a busy machine
		if key == "read long ago" {
			shift = -rereadAfter
		}
		reading.From = reading.From.Add(shift)
		reading.To = reading.To.Add(shift)
		if reading.TTL > 0 {
			reading.TTL -= shift
		}
		srv.gapReadings[key] = reading
	}

	client.Set(ctx, "taken over", tokenB, 2*time.Hour)
	client.Set(ctx, "acquired", tokenB, time.Hour)
	client.Del(ctx, "released")
	got := srv.withoutSameHolds(ctx, append(keys, "never read"))
	slices.Sort(got)
	want := []string{"acquired", "awaited without a TTL", "never read", "read long ago", "released", "taken over"}
	if !slices.Equal(got, want) {
		t.Errorf("reads %q, want %q", got, want)
	}
}
