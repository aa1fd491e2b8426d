package doctorcmd

import (
	"context"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/lockcmd"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

const (
	probeResource = lockcore.ProbeResource
	// probeTTL is how long the probe's lock stays if we are killed, and
	// probeWait how long a probe waits for another one.
	probeTTL  = 10 * time.Second
	probeWait = 3 * time.Second
)

// probeReport is what became of taking, renewing and releasing a lock.
type probeReport []probeStep

type probeStep struct {
	name    string
	took    time.Duration
	failure string // in one sentence, "" if it was done
	advice  string
	// unprotected is what the quarantine does not cover for this user, which the acquisition has shown.
	unprotected []string
}

// runProbe acquires, renews and releases a lock with a reserved name. The error is a usage error or
// that of ctx; the nodes' errors are in the report.
func runProbe(ctx context.Context, f *cmdutil.Factory) (probeReport, error) {
	locker, err := lockcmd.OpenLocker(f, lockcmd.Lease{TTL: probeTTL, Wait: probeWait})
	if err != nil {
		return nil, err
	}
	defer locker.Close()

	var r probeReport
	step := func(name string, do func() error) {
		began := time.Now()
		err := do()
		s := probeStep{name: name, took: time.Since(began)}
		if err != nil {
			s.failure = locker.Explain(probeResource, err)
			s.advice = "Applications may fail in the same way; fix that cause, then run the probe again."
		}
		if lockcmd.FailedWith(err, node.Forbidden) {
			s.advice = "Applications that acquire locks as this user will also fail; " +
				locker.ACLCommand + " prints the required permissions."
		}
		if lockcmd.FailedWith(err, node.Moved) {
			s.advice = "dlock run and acquire need that URL. Inspecting, and applications with a cluster client, are not affected."
		}
		r = append(r, s)
	}

	var lock *lockcore.Lock
	step("acquire", func() error {
		lock, err = locker.Acquire(ctx, probeResource, lockcore.WithWatchdog(false))
		return err
	})
	// A key pattern that is narrowed to the user's own locks denies the probe's lock as well as the marker.
	if lock != nil || lockcmd.FailedWith(err, node.Forbidden) {
		r[0].unprotected = locker.Unprotected()
	}
	if lock != nil {
		step("renew", func() error { return lock.Extend(ctx) })
		// Also if it could not be renewed, or the command was interrupted.
		step("release", func() error { return lock.Release(context.Background()) })
	}
	return r, ctx.Err()
}

// finding is about the first step that failed; ok reports that none did.
func (r probeReport) finding() (f inspect.Finding, ok bool) {
	i := slices.IndexFunc(r, func(s probeStep) bool { return s.failure != "" })
	if i < 0 {
		return f, true
	}
	return inspect.Finding{
		ID:       evidence.FindingProbe,
		Severity: inspect.High,
		Text:     "Failed to " + r[i].name + " the test lock: " + r[i].failure + ".",
		Advice:   r[i].advice,
	}, false
}

func (r probeReport) write(pg *output.Page) {
	for _, s := range r {
		outcome := "done"
		if s.failure != "" {
			outcome = "failed"
		}
		pg.Line("probe  %-7s  %-6s  %s", s.name, outcome, text.Latency(s.took))
	}
	for _, cause := range r.unprotected() {
		pg.Paragraph(0, text.Clean("Unprotected: "+cause+"."))
	}
}

func (r probeReport) unprotected() []string {
	var causes []string
	for _, s := range r {
		causes = append(causes, s.unprotected...)
	}
	return causes
}

// jsonProbe is the probe in `doctor -o json`.
type jsonProbe struct {
	Resource string          `json:"resource"`
	OK       bool            `json:"ok"`
	Steps    []jsonProbeStep `json:"steps"`

	Unprotected []string `json:"unprotected,omitempty"`
}

type jsonProbeStep struct {
	Step   string  `json:"step"`
	OK     bool    `json:"ok"`
	TookUS int64   `json:"took_us"`
	Error  *string `json:"error"`
}

func (r probeReport) json() *jsonProbe {
	_, ok := r.finding()
	out := &jsonProbe{Resource: probeResource, OK: ok, Steps: []jsonProbeStep{}, Unprotected: r.unprotected()}
	for _, s := range r {
		out.Steps = append(out.Steps, jsonProbeStep{
			Step:   s.name,
			OK:     s.failure == "",
			TookUS: s.took.Microseconds(),
			Error:  document.Text(s.failure),
		})
	}
	return out
}
