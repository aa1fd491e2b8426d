package lockcmd

import (
	"fmt"
	"time"

	"dlock/ui/cli/internal/procgroup"
	"dlock/ui/internal/text"
)

// survivorWatch follows the command's processes that dlock may not signal, as under sudo.
// Releasing the lock while one runs would start the next job beside it.
type survivorWatch struct {
	resource string
	find     func() string // names them, "" for none
	isHeld   func() bool
	warnf    func(format string, args ...any)

	seen       bool // there were some at the last call of mustWait, or since
	warnedHeld bool
	warnedLost bool
	services   string // the warning about survivors that dlock does not wait for
}

// leaveServices is for a command that has succeeded. It reports whether only survivors remain, and then warns.
// Those are services that the command has started, and may never exit. A job under "sudo job &" differs:
// by default sudo itself remains, and passes signals on.
func (w *survivorWatch) leaveServices(g *procgroup.Group) bool {
	names := w.find()
	if names == "" || !g.RejectsSignals() {
		return false
	}
	w.services = fmt.Sprintf("not permitted to signal %s, which the command left running; the lock on %s is not kept for that",
		names, text.Argument(w.resource))
	w.warnf("%s", w.services)
	return true
}

// check looks for survivors. It warns once while the lock is held, and once after a loss.
func (w *survivorWatch) check() {
	names := w.find()
	if names == "" {
		return
	}
	w.seen = true

	const message = "cannot stop the job: not permitted to signal %s; %s; stop it as its user or as an administrator"
	lock := "the lock on " + string(text.Argument(w.resource))
	isHeld := w.isHeld()
	switch {
	case isHeld && !w.warnedHeld:
		w.warnedHeld = true
		w.warnf(message, names, "dlock does not release "+lock+" while the job runs")
	case !isHeld && !w.warnedLost:
		w.warnedLost = true
		w.warnf(message, names, "the job is still running without "+lock+", so another run can overlap it")
	}
}

// mustWait reports whether the lock is to be kept for another round of SIGKILL. One round follows
// the exit of the last survivor, which may have started processes that have had no signal yet.
func (w *survivorWatch) mustWait() bool {
	seenBefore := w.seen
	w.seen = false
	w.check()
	return (seenBefore || w.seen) && w.isHeld()
}

// checkInterval is the time until the next check whether the command's processes have exited.
func (w *survivorWatch) checkInterval() time.Duration {
	if w.seen {
		return survivorCheck
	}
	return leftoverCheck
}

// addSummary adds what the warnings would have said to the error of a JSON report, which may be empty.
func (w *survivorWatch) addSummary(sentence string) string {
	summary := w.summary()
	if sentence != "" && summary != "" {
		sentence += "; "
	}
	return sentence + summary
}

func (w *survivorWatch) summary() string {
	const forbidden = "dlock was not permitted to signal the job, "
	switch {
	case w.warnedLost:
		return forbidden + "which kept running without the lock"
	case w.warnedHeld:
		return forbidden + "and waited for it to exit"
	}
	return w.services
}
