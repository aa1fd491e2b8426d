package lockcore_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestAwaitRelease(t *testing.T) {
	t.Parallel()
	const (
		loading = "LOADING Redis is loading the dataset in memory"
		replica = "READONLY You can't write against a read only replica."
		denied  = "NOPERM this user has no permissions to run the 'evalsha' command"
		limit   = 5 * time.Second
		never   = time.Minute
	)
	type outages []time.Duration // by node
	for name, c := range map[string]struct {
		reply      string
		outages    outages
		isKept     bool
		unreleased int
		longest    time.Duration // on fake time
	}{
		"a restart":             {reply: loading, outages: outages{time.Second}, longest: 2 * time.Second},
		"a failover":            {reply: replica, outages: outages{time.Second}, longest: 2 * time.Second},
		"one after the other":   {reply: loading, outages: outages{0, time.Second, 2 * time.Second}, longest: 3 * time.Second},
		"a quorum returns":      {reply: loading, outages: outages{0, time.Second, never}, unreleased: 1, longest: 3 * time.Second},
		"a quorum at once":      {reply: loading, outages: outages{0, 0, never}, unreleased: 1},
		"only one node returns": {reply: loading, outages: outages{time.Second, never, never}, isKept: true, unreleased: 2, longest: limit},
		"a permanent rejection": {reply: denied, outages: outages{never}, isKept: true, unreleased: 1},
	} {
		t.Run(name, func(t *testing.T) {
			playRestarts(t, len(c.outages), nil, func(s *scene) {
				l := s.process()
				k, err := l.Acquire(background, "job", tenMinutes)
				s.is("the lock", err, nil)
				time.Sleep(time.Second)
				for i, outage := range c.outages {
					if outage > 0 {
						s.nodes[i].refuse(c.reply)
						defer s.nodes[i].refuse("")
						defer time.AfterFunc(outage, func() { s.nodes[i].refuse("") }).Stop()
					}
				}

				ctx, cancel := context.WithTimeout(background, limit)
				defer cancel()
				began := time.Now()
				err = k.AwaitRelease(ctx)
				waited := time.Since(began)
				if (err != nil) != c.isKept || waited.Truncate(100*time.Millisecond) > c.longest {
					t.Errorf("after %v: %v", waited, err)
				}
				kept, isKept := errors.AsType[*lockcore.NotReleasedError](err)
				if isKept && kept.Within > 10*time.Minute-waited {
					t.Errorf("the lock stays for %v after a wait of %v", kept.Within, waited)
				}

				time.Sleep(100 * time.Millisecond)
				if s.carrying(k) != c.unreleased || len(l.Unreleased()) != c.unreleased {
					t.Errorf("%d nodes have the key, and these are reported: %v", s.carrying(k), l.Unreleased())
				}
			})
		})
	}
}
