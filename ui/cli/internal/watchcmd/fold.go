package watchcmd

import (
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
)

// foldEvery is how long renewals are counted before a line reports their number.
const foldEvery = time.Minute

// renewalFold counts renewals in place of a line for each. Its zero value folds none.
type renewalFold struct {
	on          bool
	n           int
	first, last time.Time // of the renewals counted, and of any event
}

// newRenewalFold folds for people only: a script that reads JSON or names kinds gets each event.
func newRenewalFold(f *cmdutil.Factory, o options) renewalFold {
	return renewalFold{on: f.Format == "text" && len(o.kinds) == 0 && !o.renewals}
}

// takes reports whether an event is counted and not to be printed.
func (f *renewalFold) takes(e *inspect.Event) bool {
	f.last = e.At
	if !f.on || e.Kind != inspect.Renewed {
		return false
	}
	f.n++
	if f.n == 1 {
		f.first = e.At
	}
	return true
}

// due is the line for what was counted, once its time has come.
func (f *renewalFold) due(now time.Time) []inspect.Event {
	if now.Sub(f.first) < foldEvery {
		return nil
	}
	return f.rest()
}

// rest is the line for what was counted, if anything was.
func (f *renewalFold) rest() []inspect.Event {
	if f.n == 0 {
		return nil
	}
	message := output.Count(f.n, "renewal") + " since " + f.first.Format(time.TimeOnly) + "; --renewals shows each one"
	f.n = 0
	return []inspect.Event{{At: f.last, Kind: inspect.Renewed, Text: message}}
}
