package lockcore

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// usher checks in at a borrowed node that votes among others. The program makes
// connections too, so any connection may lead to a server that was restarted. The
// check-in therefore leads each pipeline: what follows it runs on the same server.
type usher struct {
	locker *Locker
	run    *runID
	// unchecked is when a script last ran behind a check-in that the server refused.
	unchecked atomic.Pointer[time.Time]
}

// checkInSource is sent whole, since the rest of a pipeline would run after a NOSCRIPT.
// So comments and indents are left out.
var checkInSource = regexp.MustCompile(`(?m)^ *(--.*\n)?`).ReplaceAllString(body("checkin"), "")

// lead puts the check-in into an empty pipeline.
func (u *usher) lead(ctx context.Context, pipe redis.Pipeliner) *redis.Cmd {
	if u.locker.marker == "" {
		return pipe.Eval(ctx, checkInSource, nil)
	}
	return pipe.Eval(ctx, checkInSource, []string{u.locker.marker})
}

// admit voids the answers behind a check-in that did not go well. Their error is no
// server's reply, since the scripts have run and what they granted must be given back.
func (u *usher) admit(checkIn *redis.Cmd, bundles []*bundle) {
	if run, err := checkIn.Text(); err == nil {
		u.run.seen.Store(run)
	} else if slices.ContainsFunc(bundles, func(b *bundle) bool { return b.cmd.Err() == nil }) {
		u.unchecked.Store(new(time.Now()))
	}
	err := u.objection()
	for _, b := range bundles {
		if err != nil && b.cmd.Err() == nil {
			b.cmd.SetErr(err)
		}
	}
}

var errUnchecked = errors.New("does not vote for the longest TTL, since it refused the check for a restart")

// objection is why the node's answers do not count, nil if they do.
func (u *usher) objection() error {
	// A token gets the same grant again, even in a quarantine that began after the grant.
	longest := max(u.locker.cfg.ttl, time.Duration(u.locker.longest.Load()))
	if at := u.unchecked.Load(); at != nil && time.Since(*at) < longest+longest/100 {
		return errUnchecked
	}
	// Addresses cannot show one server behind two clients: a failover client has none.
	run := u.run.load()
	for _, v := range u.locker.voters {
		if run != "" && v.run != u.run && v.run.load() == run {
			return fmt.Errorf("is the same server as %s; each voter must be a server of its own", v.Name())
		}
	}
	return nil
}

// trusts reports whether the node's hand-overs count. Two clients of one server hear each twice.
func (u *usher) trusts() bool { return u.run.seen.Load() != nil && u.objection() == nil }
