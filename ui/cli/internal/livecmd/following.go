package livecmd

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
)

// followPeriod is how soon a live view notices that the servers have changed.
const followPeriod = 100 * time.Millisecond

// Servers returns the servers to inspect, and when their present workload began. What an earlier
// workload did to a lock says nothing about its holder, so a new one is watched from the start.
type Servers func() (urls []string, since time.Time)

// following is the source of a live view whose servers change. Each set of servers is one
// "database" of the switchable, numbered by its place in known.
type following struct {
	*switchable
	urls  Servers
	known [][]string
	since time.Time
	// resample ends the running sample, so that it starts again on the new servers.
	resample atomic.Pointer[context.CancelFunc]
}

// withServers makes a source follow s.urls, if it has any. Call done after the last use.
func withServers(f *cmdutil.Factory, s *liveSource, in cmdutil.Inspector) (_ cmdutil.Inspector, done func()) {
	if s.urls == nil {
		return in, func() {}
	}
	var opened []*cmdutil.Connection
	w := &following{urls: s.urls, known: [][]string{f.Settings.Nodes}}
	w.switchable = &switchable{Inspector: in, open: func(i int) (cmdutil.Inspector, error) {
		c, err := f.OpenURLs(w.known[i])
		if err != nil {
			return nil, err
		}
		opened = append(opened, c)
		return s.samplers.wrap(c, c), nil
	}}
	if s.screen.Sample != nil {
		s.screen.Sample = w.sample
	}
	return w, func() {
		for _, c := range opened {
			c.Close()
		}
	}
}

func (w *following) follow() error {
	urls, since := w.urls()
	i := slices.IndexFunc(w.known, func(known []string) bool { return slices.Equal(known, urls) })
	if i < 0 {
		i = len(w.known)
		w.known = append(w.known, urls)
	}
	if i == w.shownDatabase() && since.Equal(w.since) {
		return nil
	}
	w.since = since
	err := w.switchTo(i)
	if cancel := w.resample.Load(); cancel != nil {
		(*cancel)()
	}
	return err
}

func (w *following) sample(ctx context.Context, keys []string) error {
	here, cancel := context.WithCancel(ctx)
	defer cancel()
	w.resample.Store(&cancel)
	s, ok := w.shown().(*sampler)
	if !ok {
		return errors.New("tracing works on Redis only")
	}
	if err := s.sample(here, keys); here.Err() == nil || ctx.Err() != nil {
		return err
	}
	return w.sample(ctx, keys)
}

func (w *following) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	if err := w.follow(); err != nil {
		return err
	}
	ctx, end := context.WithCancelCause(ctx)
	var follower sync.WaitGroup
	defer follower.Wait()
	defer end(nil)
	follower.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(followPeriod):
			}
			if err := w.follow(); err != nil {
				end(err)
			}
		}
	})
	return w.switchable.Watch(ctx, emit)
}

// Execute goes to the servers that are shown. A plan for earlier ones finds no token to release.
func (w *following) Execute(ctx context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	return w.shown().Execute(ctx, p, dryRun)
}
