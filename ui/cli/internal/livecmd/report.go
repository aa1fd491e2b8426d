package livecmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"dlock/inspect/record"
	"dlock/ui/cli/internal/audit"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/cli/internal/report"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/mute"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// exportReport writes one file with the report of each deployment.
func exportReport(ctx context.Context, f *cmdutil.Factory, all []*record.Recording, name, to, given string) error {
	var b bytes.Buffer
	ends := make([]error, len(all))
	for i, d := range f.Deployments() {
		if i > 0 {
			b.WriteByte('\n')
		}
		if err := addReport(d, &b, all[i], name, given); err != nil {
			return d.ReportOwn(err)
		}
		if n := all[i].Damaged(); n > 0 {
			ends[i] = exit.Errorf(exit.Incomplete, "%s of the recording cannot be read; that data is missing",
				output.Count(n, "line"))
		}
	}

	if to == "-" {
		if _, err := f.Stdout.Write(b.Bytes()); err != nil {
			return err
		}
	} else if err := writeNew(to, func(w io.Writer) error { _, err := b.WriteTo(w); return err }); err != nil {
		return exit.Usagef("cannot write the --export file: %s", err)
	}
	return f.ReportAll(ctx, ends)
}

// addReport adds the report of a recording, from a moment on if one was given.
func addReport(f *cmdutil.Factory, b *bytes.Buffer, r *record.Recording, name, given string) error {
	at, err := f.Moment(r, given, time.Time{})
	if err != nil {
		return err
	}

	first, _ := r.Span()
	audit, err := readAudit(f)
	if errors.Is(err, context.Canceled) {
		return err
	} else if err != nil {
		return exit.Usagef("cannot read the --audit file: %s", err)
	}
	sum, err := r.Summarise(at, audit.Releases, mute.Globs(f.Settings.Mute))
	if err != nil {
		return exit.Errorf(exit.Failure, "cannot read the recording: %s", err)
	}

	gone := text.Safe("")
	if sum.From.Equal(first) {
		gone = output.MissingStart(r)
	}
	name = filepath.Base(name)
	if f.Deployment != "" {
		name = f.Deployment + " in " + name
	}
	notes := []shared.Text{shared.Own(gone), shared.Own(output.Overlap(r)), shared.Own(audit.Warning())}
	if len(f.Settings.Mute) > 0 { // a glob can be a whole key, since dlock suggests the pattern of a group
		notes = append(notes, shared.Own("Unconfirmed alarms are muted for ").Then(shared.Globs(f.Settings.Mute...)))
	}
	report.Write(b, text.CleanMax(name, 200), notes, sum, audit.WasRead)
	return nil
}

// readAudit reads the file that --audit names. The default file is not read implicitly: reports are
// shared, and that file also covers other deployments.
func readAudit(f *cmdutil.Factory) (t audit.Trail, err error) {
	name := f.Settings.Audit
	if name == "" || name == "none" {
		return t, nil
	}
	if t, err = audit.Read(f.Context, name, f.Deployment); err != nil {
		return t, err
	}
	if note := t.Warning(); note != "" {
		f.Warnf("%s", note)
	}
	return t, nil
}

// writeNew writes a file that only its owner can read, and overwrites none.
func writeNew(name string, write func(io.Writer) error) error {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if os.IsExist(err) {
		return errors.New("it already exists and will not be overwritten")
	}
	if err != nil {
		return errors.New(settings.OSReason(err))
	}
	if err := cmp.Or(write(f), f.Close()); err != nil {
		_ = os.Remove(name) // a partial file would block the next attempt
		return errors.New(settings.OSReason(err))
	}
	return nil
}
