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

// A caller whose own context has no end must not be told that its deadline has
// passed; and one whose deadline has passed is told so, whatever the nodes do.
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
