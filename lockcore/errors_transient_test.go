package lockcore_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

// A node that this program has closed does not come back, so no call waits for it.
func TestAcquireDoesNotWaitForClosedNodes(t *testing.T) {
	for name, c := range map[string]struct {
		nodes, closed int
		others        func(d *deployment)
		want          error
	}{
		"the only one":                     {1, 1, nil, lockcore.ErrNoQuorum},
		"all":                              {3, 3, nil, lockcore.ErrNoQuorum},
		"a majority":                       {3, 2, nil, lockcore.ErrNoQuorum},
		"a majority, and the rest is down": {3, 2, func(d *deployment) { d.kill(2) }, lockcore.ErrNoQuorum},
		"a minority":                       {3, 1, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			d := deploy(t, lab.Embedded, c.nodes)
			l := d.locker()
			for _, n := range d.nodes[:c.closed] {
				if err := n.Close(); err != nil {
					t.Fatal(err)
				}
			}
			if c.others != nil {
				c.others(d)
			}
			ctx, cancel := context.WithTimeout(background, labtest.Patience)
			defer cancel()
			_, err := l.Acquire(ctx, "job", lockcore.WithWait(time.Hour))
			if !errors.Is(err, c.want) || errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v, want %v at once", err, c.want)
			}
			if err != nil && !strings.Contains(err.Error(), "the node's client is closed") {
				t.Errorf("the error does not say that the node was closed: %v", err)
			}
		})
	}
}

// A call that waits when the nodes are closed gets the error, too.
func TestWaitingEndsWhenTheNodesAreClosed(t *testing.T) {
	d := deploy(t, lab.Embedded, 3)
	holder, asked := d.locker(), make(chan struct{}, 100)
	d.acquire(holder, "job")
	l := d.locker(lockcore.WithObserver(lockcore.Observer{Refused: func(string, error) {
		select {
		case asked <- struct{}{}:
		default:
		}
	}}))
	ctx, cancel := context.WithTimeout(background, labtest.Patience)
	defer cancel()
	got := make(chan error, 1)
	go func() {
		_, err := l.Acquire(ctx, "job", lockcore.WithWait(time.Hour))
		got <- err
	}()
	<-asked
	for _, n := range d.nodes {
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if err := <-got; !errors.Is(err, lockcore.ErrNoQuorum) || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}
