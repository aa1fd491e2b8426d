package whocmd

import (
	"fmt"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// logWidth is where the lines of a log are wrapped.
const logWidth = 120

// runLog is the output of dlock who. With --for it writes everything to a log first, which does not depend
// on the terminal or a pipe.
type runLog struct {
	*cmdutil.Factory
	log *logFile // nil if there is none
	// outputErr is the first failure of standard output, which is not written to again.
	outputErr error
}

// openLog warns if it fails, since the run is of use without a log too.
func (j *runLog) openLog(now time.Time) {
	log, err := createLog(j.Settings.StateDir, now)
	if err != nil {
		j.Warnf("findings are only printed, and not kept in a file: %s", settings.OSReason(err))
		return
	}
	j.log = log
}

// logName is "" without a log.
func (j *runLog) logName() string {
	if j.log == nil {
		return ""
	}
	return j.log.name()
}

func (j *runLog) closeLog() {
	if j.log == nil {
		return
	}
	if err := j.log.close(); err != nil {
		j.Factory.Warnf("%s may be incomplete: %s", j.logName(), settings.OSReason(err))
	}
	j.log = nil
}

// keep adds a page to the log only.
func (j *runLog) keep(write func(*output.Page)) {
	if j.log == nil {
		return
	}

	page := j.NewPage(j.log.file)
	page.Width = logWidth
	page.Color = false
	write(page)
	if page.Len() == 0 {
		return
	}

	secrets := j.Settings.Secrets()
	lines := strings.Split(page.String(), "\n")
	for i := range lines {
		lines[i] = secrets.Redact(lines[i])
	}
	if err := j.log.write(strings.Join(lines, "\n")); err != nil {
		j.Factory.Warnf("findings are no longer kept in %s: %s", j.logName(), settings.OSReason(err))
		_ = j.log.close()
		j.log = nil
	}
}

// show adds a page to the log, and prints it. With -o json it goes to standard error, since standard
// output is one document.
func (j *runLog) show(write func(*output.Page)) {
	j.keep(write)
	page := j.NewPage(j.Stdout)
	if j.Format == "json" {
		page.Width = 0
		page.Color = false
		write(page)
		for line := range strings.Lines(page.String()) {
			if line != "\n" {
				j.Factory.Warnf("%s", strings.TrimSuffix(line, "\n"))
			}
		}
		return
	}
	if j.outputErr == nil {
		write(page)
		j.outputErr = page.Print(j.Stdout)
	}
}

// Warnf also adds the message to the log.
func (j *runLog) Warnf(format string, args ...any) {
	// Redact before escaping, which would hide a secret from keep.
	message := j.Settings.Secrets().Redact(fmt.Sprintf(format, args...))
	j.keep(func(page *output.Page) { page.Line("dlock: %s", text.Escaped(message)) })
	j.Factory.Warnf(format, args...)
}

// mustStop reports whether a failure of standard output ends the run. With a log it goes on, unless
// its reader has left as head does. Under nohup, a reader such as tee has only died with the terminal.
func (j *runLog) mustStop() bool {
	readerHasEnough := exit.IsBrokenPipe(j.outputErr) && !signal.Ignored(syscall.SIGHUP)
	return j.outputErr != nil && (j.log == nil || readerHasEnough)
}
