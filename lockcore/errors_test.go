package lockcore

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestANodeInQuarantineHasAnswered(t *testing.T) {
	resting, down := NodeError{"n2", &QuarantineError{}}, NodeError{"n3", io.EOF}
	for want, nodes := range map[string][]NodeError{
		"3 replied, 1 can vote (": {resting, resting},
		"2 replied, 1 can vote (": {resting, down},
		"reached 1 (":             {down, down},
	} {
		if got := (&NoQuorumError{Need: 2, Reached: 1, Of: 3, Nodes: nodes}).Error(); !strings.Contains(got, want) {
			t.Errorf("%s: want %s", got, want)
		}
	}
}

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
