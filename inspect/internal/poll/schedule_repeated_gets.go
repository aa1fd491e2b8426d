package poll

import (
	"context"
	"maps"
	"sync"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// Each read of a value may reset the key's idle time, so frequent reads look like a client that keeps trying to
// acquire the lock. A poll avoids them by comparing a key with its previous sample. This file keeps those samples for a
// Get that is repeated: there may be no Watch, its scan may not have found the key yet, or its interval may be longer.

// maxPolledKeys is for how many keys of a server the samples are kept. A release reads a longer list at most every five
// seconds.
const maxPolledKeys = 2500

// polledSampleAge is how long a sample is kept. Reads that are further apart look like no waiter.
const polledSampleAge = 10 * time.Second

type pollKey struct{}

// AsPoll returns a context for a Get that is repeated. Such a Get queries every node, but reads a value only when a
// poll would. It shows a new expiry or a free lock at once, and can be late to show a new value with the same expiry.
func AsPoll(ctx context.Context) context.Context { return context.WithValue(ctx, pollKey{}, true) }

func isPoll(ctx context.Context) bool { return ctx.Value(pollKey{}) != nil }

// polledSamples has the latest samples of the Gets with [AsPoll].
type polledSamples struct {
	mu       sync.Mutex
	byServer map[store.Server]map[string]evidence.Sample
}

// recall gives a question the kept sample of its key, unless it has a fresher one. p is nil outside such a Get.
func (p *polledSamples) recall(server store.Server, q *store.Question) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	kept, found := p.byServer[server][q.Key]
	switch {
	case !found:
	case q.Known:
		q.Before = evidence.Fresher(q.Before, kept)
	default:
		q.Before = kept
		q.Known = true
	}
}

// dropOld comes before each such Get.
func (p *polledSamples) dropOld(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for server, samples := range p.byServer {
		maps.DeleteFunc(samples, func(_ string, s evidence.Sample) bool { return now.Sub(s.Sent()) > polledSampleAge })
		if len(samples) == 0 {
			delete(p.byServer, server)
		}
	}
}

// keep takes the samples of a Get that has ended.
func (p *polledSamples) keep(t *table) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byServer == nil {
		p.byServer = make(map[store.Server]map[string]evidence.Sample)
	}
	for _, m := range t.members {
		samples := p.byServer[m.server]
		if samples == nil {
			samples = make(map[string]evidence.Sample)
			p.byServer[m.server] = samples
		}
		for key, k := range t.known {
			delete(samples, key)
			one, isSampled := k.sample(t.place(m, key))
			isStored := m.answers() && isSampled && one.Presence == evidence.Present
			if isStored && len(samples) < maxPolledKeys {
				samples[key] = one
			}
		}
	}
}
