package cmdutil

import (
	"context"
	"errors"

	"dlock/inspect"
	"dlock/ui/cli/internal/audit"
	"dlock/ui/internal/holder"
)

var errNoStateDir = errors.New("no home directory to store it in")

// OpenAudit checks the audit file before anything is sent, so that a release
// that could not be recorded does not happen.
func (f *Factory) OpenAudit(command, reason string) (*audit.Log, error) {
	name := f.Settings.AuditFile()
	switch name {
	case "none":
		return nil, nil
	case "":
		return nil, errNoStateDir
	}
	log, public, err := audit.Open(name, audit.Options{
		Managed:    f.Settings.Audit == "",
		Operator:   f.Identity(),
		Version:    f.Version,
		Deployment: f.Settings.Deployment(),
		Command:    command,
		Reason:     reason,
		Now:        f.Now,
		Redact:     f.Settings.Secrets().Redact,
	})
	if public {
		f.Warnf("other users can read or write the audit log; restrict it (chmod 600)")
	}
	return log, err
}

// AuditedInspector is an inspector that records each release in the audit file before it
// sends it.
type AuditedInspector struct {
	Inspector
	Log *audit.Log
}

func (r *AuditedInspector) Execute(ctx context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	return r.Log.Execute(ctx, r.Inspector, p, dryRun)
}

// AskHolders runs the holder command, and keeps the answers for the audit lines of a release.
func (f *Factory) AskHolders(ctx context.Context, auditLog *audit.Log, holds []holder.Hold) []holder.Answer {
	const maxOutput = 500 // bytes; cut after redacting, or half a secret would stay
	answers := f.Settings.Holder.Ask(ctx, holds, f.Now)
	secrets := f.redactor()
	for i, h := range holds {
		message := secrets.Redact(answers[i].Said)
		answers[i].Said = message[:min(len(message), maxOutput)]
		if ctx.Err() == nil {
			auditLog.RecordHolder(h, answers[i])
		}
	}
	return answers
}
