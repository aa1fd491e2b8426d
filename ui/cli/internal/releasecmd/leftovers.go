package releasecmd

import (
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/words"
)

// leftovers counts what a release by glob and condition has left out. Those keys may be millions, so they
// are not listed.
type leftovers struct {
	unmet, mayBeData int
	// young are locks whose idle time the scan has reset, and which the next run needs.
	young []attempt
}

// hasStateCondition reports whether a condition is about the lock itself, and so can select among a glob's locks.
func (o options) hasStateCondition() bool { return o.ifNoExpiry || o.needsAge() }

// takes reports whether a lock that was read at a time is to be listed for release.
func (n *leftovers) takes(l *inspect.Lock, at time.Time, o options) bool {
	if l.Companion != nil || l.State == inspect.Expired {
		return false
	}
	read := *l
	holder, known := l.Holder()
	read.Idle = o.idle.of(l, holder.Token, at)
	switch {
	case !l.SureWithoutGlob():
		n.mayBeData++
	case !known || unmet(read, holder, at, o) != "":
		n.unmet++
		if o.ifHeldFor > 0 && worthKeeping(&read) && len(n.young) < maxInMemory {
			n.young = append(n.young, declined(*detached(&read), holder.Token, ""))
		}
	default:
		return true
	}
	return false
}

// report says what was left out, and returns the exit code that follows from it.
func (n *leftovers) report(f *cmdutil.Factory, selected int) int {
	if n.mayBeData > 0 {
		f.Warnf("left out %s that may be data; release such keys one at a time, or list them under \"locks\" in the config file",
			output.Count(n.mayBeData, "key"))
	}
	if n.unmet > 0 {
		f.Warnf("left out %s that %s not known to meet the conditions", output.Count(n.unmet, "lock"), words.Verb(n.unmet, "is", "are"))
	}
	if selected > 0 {
		return exit.OK
	}
	f.Warnf("nothing to release: no lock was found that matches --match and meets the conditions")
	return exit.NotThere
}
