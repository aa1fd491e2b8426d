package judge

import (
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestALossAfterAnExpiryIsNotBlamedOnRenewals(t *testing.T) {
	const ttl = 3 * time.Second
	const thirdToken = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	blamesRenewals := func(f Finding) bool { return f.RenewalsStopped }
	s := newStage(t, 5, Rules{})
	for range 4 {
		s.step(all(5, has(firstToken, ttl))...)
	}
	s.after(ttl-ttl/10, all(5, has(firstToken, ttl/10))...)
	second := has(secondToken, time.Hour)
	l, _ := s.step(all(5, second)...)
	if !slices.ContainsFunc(l.Findings, blamesRenewals) {
		t.Fatalf("after the expiry: %v", l.Findings)
	}

	s.loseQuorum(second)
	third := has(thirdToken, time.Hour)
	l, _ = s.step(third, third, third, second, second)
	if severityOf(l, evidence.FindingRetaken) != High || slices.ContainsFunc(l.Findings, blamesRenewals) {
		t.Errorf("after the loss: %v", l.Findings)
	}
}
