package lockcore

import (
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
