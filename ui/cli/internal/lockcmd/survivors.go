package lockcmd

import (
	"time"

	"dlock/ui/text"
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
	if !w.warnedHeld && !w.warnedLost {
		return sentence
	}
	if sentence != "" {
		sentence += "; "
	}
	sentence += "dlock was not permitted to signal the job, "
	if w.warnedLost {
		return sentence + "which kept running without the lock"
	}
	return sentence + "and waited for it to exit"
}
