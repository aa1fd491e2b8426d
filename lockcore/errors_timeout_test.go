package lockcore_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"dlock/lockcore"
	"dlock/lockcore/node"
)

// A caller whose own context has no end must not get an error that its deadline has
// passed; and one whose deadline has passed gets that error, whatever the nodes do.
func TestDeadlineIsTheCallersOwn(t *testing.T) {
	t.Parallel()
	onEach(t, 3, func(t *testing.T, d *deployment) {
		l := d.locker(lockcore.WithNodeTimeout(20*time.Millisecond), lockcore.WithTTL(time.Minute), lockcore.WithWatchdog(false))
		k := d.acquire(l, "held", lockcore.WithNodeTimeout(patient))
		d.pause(0, 1, 2)
		defer d.resume(0, 1, 2)

		_, refused := l.TryAcquire(background, "job")
		for what, err := range map[string]error{"TryAcquire": refused, "Extend": k.Extend(background)} {
			var few *lockcore.NoQuorumError
			if !errors.As(err, &few) || errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, node.ErrTimeout) {
				t.Errorf("%s without a deadline, on nodes that hang: %v", what, err)
				continue
			}
			if node.Classify(err) != node.TimedOut || node.Classify(few.Nodes[0].Err) != node.TimedOut || !strings.Contains(node.Explain(err), "timed out") {
				t.Errorf("%s: package node does not see the timeout: %v", what, err)
			}
			var timeout net.Error
			if !errors.As(err, &timeout) || !timeout.Timeout() {
				t.Errorf("%s: no net.Error is found in %v", what, err)
			}
		}

		_, err := acquireUntilDeadline(l, "job", lockcore.ErrNoQuorum)
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, lockcore.ErrNoQuorum) {
			t.Errorf("the deadline has passed, on nodes that hang: %v", err)
		}
		if strings.ContainsAny(err.Error(), "\r\n") {
			t.Errorf("more than one line: %q", err)
		}
	})
}

func TestACancelledExtendDoesNotBlameTheNodes(t *testing.T) {
	t.Parallel()
	onEach(t, 1, func(t *testing.T, d *deployment) {
		k := d.acquire(d.locker(lockcore.WithNodeTimeout(patient), lockcore.WithTTL(time.Minute), lockcore.WithWatchdog(false)), "held")
		d.pause(0)
		defer d.resume(0)
		cause := errors.New("shutting down")
		ctx, cancel := context.WithCancelCause(background)
		cancel(cause)
		err := k.Extend(ctx)
		for _, want := range []error{context.Canceled, cause, lockcore.ErrNoQuorum} {
			if !errors.Is(err, want) {
				t.Fatalf("%v is not %v", err, want)
			}
		}
		_, hasDetails := errors.AsType[*lockcore.NoQuorumError](err)
		if !hasDetails || !k.Valid() || err.Error() != `renewal of "held" not confirmed: shutting down` {
			t.Errorf("%v; details: %v, valid: %v", err, hasDetails, k.Valid())
		}
	})
}

// The context ends long before the node timeout. With one node that replies, it shows a holder.
func TestUnreachableNodesAreNoQuorumWhenTheContextEndsFirst(t *testing.T) {
	t.Parallel()
	p := restartPlan(3, nil)
	p.nodeTimeout = 900 * time.Millisecond
	for _, hung := range []int{2, 3} {
		for _, end := range []error{context.DeadlineExceeded, context.Canceled} {
			p.play(t, func(s *scene) {
				s.leave(2, time.Minute)
				for _, n := range s.nodes[:hung] {
					n.site.hung.close()
					defer n.site.hung.open()
				}
				ending := func() context.Context {
					if end == context.DeadlineExceeded {
						ctx, cancel := context.WithTimeout(background, 100*time.Millisecond)
						time.AfterFunc(time.Second, cancel)
						return ctx
					}
					ctx, cancel := context.WithCancel(background)
					time.AfterFunc(100*time.Millisecond, cancel)
					return ctx
				}
				var observed error
				observer := lockcore.WithObserver(lockcore.Observer{Acquired: func(a lockcore.Acquisition) { observed = a.Err }})
				_, acquireErr := s.process().Acquire(ending(), "job", observer)
				_, holderErr := s.process().Holder(ending(), "job")
				for _, err := range []error{acquireErr, holderErr} {
					s.is("the nodes", err, lockcore.ErrNoQuorum)
					s.is("the context", err, end)
				}
				if errors.Is(observed, lockcore.ErrNoQuorum) != (end == context.DeadlineExceeded) {
					t.Errorf("after %v the observer got %v", end, observed)
				}
			})
		}
	}
}

// WithoutWait would make another attempt for the emptied node, and that must not replace the error.
func TestAContextThatEndsBeforeARetryKeepsNoQuorum(t *testing.T) {
	t.Parallel()
	p := restartPlan(3, nil)
	p.nodeTimeout = 900 * time.Millisecond
	p.play(t, func(s *scene) {
		s.forget(0)
		s.nodes[1].site.hung.close()
		defer s.nodes[1].site.hung.open()
		ctx, cancel := context.WithTimeout(background, 100*time.Millisecond)
		defer cancel()
		_, err := s.process().Acquire(ctx, "job", lockcore.WithoutWait())
		s.is("the nodes", err, lockcore.ErrNoQuorum)
		s.is("the context", err, context.DeadlineExceeded)
	})
}
