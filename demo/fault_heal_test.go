package demo

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// startWithoutQuorum starts a demo whose only worker cannot enter, so that its faults stay pending.
func startWithoutQuorum(t *testing.T) *Demo {
	t.Helper()
	d, err := Start(t.Context(), Config{Kind: lab.Embedded, Scenario: "wallet", Faults: FaultsNone, Nodes: 1, Workers: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Stop(); err != nil {
			t.Error(err)
		}
	})
	if err := d.Inject(t.Context(), "kill", "n1", 0); err != nil {
		t.Fatal(err)
	}
	// A new round leaves no worker with a lock from before the kill.
	if err := d.SetMode(t.Context(), Single); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestHealAllCancelsPendingFaultsBeforeTheNodesReturn(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"crash", "stop", "stuck"} {
		for _, target := range []string{Holder, "worker-1"} {
			t.Run(fault+" "+target, func(t *testing.T) {
				t.Parallel()
				d := startWithoutQuorum(t)
				if err := d.Inject(t.Context(), fault, target, time.Hour); err != nil {
					t.Fatal(err)
				}
				if err := d.HealAll(t.Context()); err != nil {
					t.Fatal(err)
				}

				status := d.Status()
				var done []string
				for _, e := range status.Events {
					if e.Fault != "" {
						done = append(done, e.Fault)
					}
				}
				if want := []string{"kill", fault, "wake", "restart"}; !slices.Equal(done, want) {
					t.Errorf("the events are %q, want %q", done, want)
				}
				if len(status.Faults) > 0 {
					t.Errorf("these faults remain: %+v", status.Faults)
				}

				grants := status.Grants
				labtest.Eventually(t, "two more acquisitions", func() bool {
					status = d.Status()
					return status.Grants >= grants+2
				})
				if slices.ContainsFunc(status.Inside, func(v Visit) bool { return v.Died || !v.StoppedAt.IsZero() }) {
					t.Errorf("the cancelled fault has happened: %+v", status.Inside)
				}
			})
		}
	}
}

func TestHealingAcceptsAFaultThatHasJustEnded(t *testing.T) {
	t.Parallel()
	d := startWithoutQuorum(t)
	if err := d.Inject(t.Context(), "crash", Holder, 0); err != nil {
		t.Fatal(err)
	}

	// The crash ends after it was listed, and before it is healed.
	err := d.healThose(t.Context(), func(ActiveFault) bool {
		d.dropPendingFaults()
		return true
	})
	if err != nil {
		t.Error(err)
	}
	status := d.Status()
	if len(status.Faults) > 0 {
		t.Errorf("these faults remain: %+v", status.Faults)
	}
	for _, e := range status.Events {
		if strings.HasPrefix(e.Text, "wake") {
			t.Errorf("no worker was resumed, but an event says %q", e.Text)
		}
	}
}

func TestResumingAWorkerWithoutAFaultIsAnError(t *testing.T) {
	t.Parallel()
	err := startWithoutQuorum(t).Inject(t.Context(), "wake", "worker-1", 0)
	if err == nil || err.Error() != "worker-1 is not paused" {
		t.Errorf("got %v", err)
	}
}
