package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"dlock/demo/internal/service"
	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/fence"
)

// grant is a lock that a service has given to a worker.
type grant struct {
	service.Hold
	worker  string
	session *service.Session
}

// sessionWay is a lock of PostgreSQL, etcd or ZooKeeper.
func sessionWay(
	ctx context.Context,
	w *worker,
	resource, item string,
	patience time.Duration,
	visit func(context.Context, inside) error,
) error {
	r := w.round
	g, err := w.queueForLock(ctx, resource, patience)
	if err != nil {
		return err
	}
	r.grants.Store(resource, g)

	in := inside{fence: g.Fence, valid: g.session.Valid, rows: w.demo.store.Plain(r.run, item)}
	if r.mode.Fenced {
		in.rows = w.demo.store.Fenced(r.run, item, g.Fence)
	}
	err = visit(g.session.Context(), in)
	if errors.Is(err, errCrashed) {
		return err
	}

	r.grants.CompareAndDelete(resource, g)
	if why := g.session.Unlock(g.Hold); why != nil && r.ctx.Err() == nil {
		r.count(func(t *tally) { t.Losses++ })
		w.demo.set(w, Lost, resource, g.Fence, "lock lost: "+why.Error())
		if err != nil && !errors.Is(err, fence.ErrStale) && !errors.Is(err, errGaveUp) {
			err = lockcore.ErrLost
		}
	}
	return err
}

// sessionRetry is the pause before a worker begins another session.
const sessionRetry = 100 * time.Millisecond

// queueForLock waits for a lock, and opens a new session whenever one ends. A worker with a timeout
// (patience) holds a lock already, and so can use only the session of that lock.
func (w *worker) queueForLock(ctx context.Context, resource string, patience time.Duration) (g grant, err error) {
	// The run number keeps locks left by an earlier round from blocking this one.
	name := fmt.Sprintf("%d/%s", w.round.run, resource)
	for {
		err = nil
		if patience == 0 {
			err = w.client.needSession(w.round)
		}
		if err == nil {
			g = grant{worker: w.name, session: w.client.session}
			g.Hold, err = g.session.Lock(name, cmp.Or(patience, patient))
		}
		switch {
		case err == nil:
			return g, nil
		case ctx.Err() != nil:
			return g, ctx.Err()
		case patience > 0:
			return g, errGaveUp
		}
		w.blocked(ctx, resource, err)
		sleep(ctx, sessionRetry)
	}
}

// needSession opens a session unless the client has a live one.
func (k *client) needSession(r *round) error {
	if k.session != nil && k.session.Valid() {
		return nil
	}
	cable := &k.cable
	if r.mode.Mode == Advisory {
		cable = &k.kernel
	}
	dial := k.untilHangUp(func(ctx context.Context, network, addr string) (net.Conn, error) {
		return cable.Over(ctx, func(ctx context.Context) (net.Conn, error) {
			return r.servers.dial(ctx, network, addr)
		})
	})

	ctx, end := context.WithCancel(r.ctx)
	s, err := service.Open(ctx, r.servers.Service, service.Options{Owner: k.name, TTL: r.ttl, Dial: dial})
	if err != nil {
		end()
		return err
	}

	k.session = s
	k.endSession = end
	k.sessions.Go(func() {
		defer end()
		s.Keep()
	})
	return nil
}

// granted is the last acquisition of a lock, if the server may still hold it.
func (r *round) granted(resource string) (grant, bool) {
	found, _ := r.grants.Load(resource)
	g, ok := found.(grant)
	return g, ok && (g.session.Valid() || time.Now().Before(g.session.Expires()))
}

// holds returns the state of a service's locks. The members vote among themselves, so there are no votes to show.
func (r *round) holds() map[string]Hold {
	all := make(map[string]Hold)
	members, _ := r.servers.status()
	// The holders do not know yet that their locks were lost with the server.
	gone := r.mode.Mode == Advisory && len(members) > 0 && members[0].State == lab.Down
	for _, name := range r.names() {
		h := Hold{Votes: map[string]Vote{}}
		if g, ok := r.granted(name); ok && !gone {
			h.Holder = g.worker
			h.Until = g.session.Expires()
		}
		all[name] = h
	}
	return all
}

// evict takes a lock of a service away from its holder.
func (r *round) evict(ctx context.Context, resource string) error {
	g, ok := r.granted(resource)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, serviceTimeout)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	err := r.servers.Evict(ctx, g.Hold)
	if err == nil {
		r.grants.CompareAndDelete(resource, g)
	}
	return err
}
