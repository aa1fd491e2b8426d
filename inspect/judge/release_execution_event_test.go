package judge

import (
	"testing"
	"time"
)

func TestAReleaseIsToldWithItsSending(t *testing.T) {
	sent := time.Unix(100, 0)
	x, _ := NewExecution(Plan{Operator: "ana@desk"}, 1, false, false, sent)
	e := x.Finish(nil, sent.Add(2*time.Second))
	if outcome, who, undo := e.Deed(); !e.At.Equal(sent) || who != "ana@desk" || undo || outcome != "not reached; deleted on 0 of 0 nodes" {
		t.Errorf("%+v", e)
	}
}
