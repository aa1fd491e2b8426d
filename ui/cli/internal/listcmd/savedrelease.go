package listcmd

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/release/policy"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/cmdline"
)

// savedRelease adds the commands that release a stuck lock from a file. An exporter's verdict rests on history
// that a new dlock why lacks, so that may print no release. A problem that the file's writer only took from an
// exporter does not count.
func savedRelease(pg *output.Page, l *inspect.Lock) {
	l = l.WithoutReportedProblem()
	if !l.OnRedis() || !releaseHelps(l.HoldStatus()) {
		return
	}
	if isWithheld(l) {
		pg.Line("")
		pg.Paragraph(0, "The file masks the name or the value that a release needs. With your --node or --profile, run:")
		pg.Line("  %s", cmdline.Command("why", []string{l.ID.Key}))
		return
	}
	// A file does not say whether only the exporter's globs have made a lock of the key.
	isLockByItself := dialect.SaysLock(l.ID.Key) || l.Confidence == dialect.Certain
	mayBeData := !isLockByItself || !l.IsCertain() || policy.MayBePrivate(l)
	commands := cmdline.ReleaseSaved(l, mayBeData && l.Type == "string")
	if len(commands) == 0 {
		return
	}
	pg.Line("")
	if l.Renewals > 0 {
		pg.Paragraph(0, "Another renewal outdates this command, so save the locks after its holder has stopped.")
	}
	if mayBeData {
		pg.Paragraph(0, "Make sure in the application's code that the key is a lock, not data.")
	}
	pg.Paragraph(0, "Check that its holder is not running. Then, with your --node or --profile:")
	for _, command := range commands {
		pg.Line("  %s", command)
	}
}

func isWithheld(l *inspect.Lock) bool {
	isHidden := func(o inspect.Owner) bool {
		_, isHash := dialect.Masked(o.Token)
		return dialect.IsHidden(o.Token) || !isHash && dialect.IsMaskedName(o.Token)
	}
	return dialect.IsMaskedName(l.ID.Key) || slices.ContainsFunc(l.Owners, isHidden)
}

func releaseHelps(s inspect.Status) bool {
	switch s.Name {
	case inspect.StatusSplit, inspect.StatusBlocking, inspect.StatusOverdue, inspect.StatusNoExpiry,
		inspect.StatusLeak, inspect.StatusLeaked:
		return true
	}
	return false
}
