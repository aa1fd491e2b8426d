package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestAResultIsUnverifiedIfUnreadNodesDecide(t *testing.T) {
	// Each letter is a node's follow-up read: free, present, or none since the reply was lost.
	for reads, want := range map[string]bool{
		"f": false, "p": false, "?": true,
		"fff??": false, "ppp??": false, "ff???": true, "ffpp?": true, "fppp?": false,
	} {
		var p Plan
		for n := range reads {
			p.Steps = append(p.Steps, Step{Node: string(rune('a' + n)), Send: true, action: new(evidence.Action)})
		}
		e, _ := NewExecution(p, Quorum(len(reads)), false, false, time.Time{})
		lost := &evidence.Failure{Cause: evidence.Unreachable}
		for n, read := range reads {
			e.Sent(n, 0, lost)
			switch read {
			case 'f':
				e.Saw(n, evidence.Sample{Presence: evidence.Absent})
			case 'p':
				e.Saw(n, evidence.Sample{Presence: evidence.Present})
			default:
				e.Missed(n, lost)
			}
		}
		e.Finish(nil, time.Time{})
		if e.Unverified != want {
			t.Errorf("%s: unverified is %v", reads, e.Unverified)
		}
	}
}
