package lockcore

import (
	"context"
	"errors"
	"testing"
)

// A waiter that is canceled while it raises the counters has its last refusal joined to the interruption.
func TestObserversSeeNoOutageInACancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	canceled := interrupted(ctx, "acquisition", &NoQuorumError{Resource: "job"})
	for _, err := range []error{canceled, joined(&NotAcquiredError{Resource: "job"}, canceled)} {
		observed := observedError(err)
		if errors.Is(observed, ErrNoQuorum) || !errors.Is(observed, context.Canceled) {
			t.Errorf("%v is observed as %v", err, observed)
		}
	}
}
