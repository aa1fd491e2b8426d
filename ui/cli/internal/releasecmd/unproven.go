package releasecmd

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A release by age must not stop working in silence. This file counts the locks that look old enough and are kept only
// for lack of proof, and ends the command with the way to get that proof.

// unprovenLocks has those of all passes.
type unprovenLocks struct {
	of     *releaser
	groups inspect.Groups // empty during a search
	// A later pass takes the pending locks, and counts them again if they stay.
	final, pending shortfalls
}

// shortfalls sums up the [release.Shortfall] of some locks.
type shortfalls struct {
	locks, forWatch, forRerun int
	heldFor, rerunIn          time.Duration // the longest
	namedKeys                 []string      // those of forWatch, unless a search has found them
}

func (s shortfalls) plus(o shortfalls) shortfalls {
	s.locks += o.locks
	s.forWatch += o.forWatch
	s.forRerun += o.forRerun
	s.heldFor = max(s.heldFor, o.heldFor)
	s.rerunIn = max(s.rerunIn, o.rerunIn)
	s.namedKeys = append(s.namedKeys, o.namedKeys...)
	return s
}

func (u *unprovenLocks) beginPass(r *releaser) {
	u.of = r
	u.pending = shortfalls{}
}

// add takes a lock that is left out, and reports whether it looks old enough. u may be nil.
func (u *unprovenLocks) add(l *inspect.Lock, why release.Reason) bool {
	if u == nil || !why.Undecided() {
		return false
	}
	r := u.of
	known := r.nodes.State.WithRenewals(*l)
	s, looksOld := r.conditions().Shortfall(&known, u.groups.Of(l.ID.Key), why, cmp.Or(lastRead(l), r.f.Now()))
	if !looksOld {
		return false
	}

	one := shortfalls{locks: 1, rerunIn: s.RerunIn}
	if s.CanWatch {
		one.forWatch = 1
		one.heldFor = s.HeldFor
	}
	if s.CanWatch && !r.isSearch() {
		one.namedKeys = []string{l.ID.Key}
	}
	if s.RerunIn > 0 {
		one.forRerun = 1
	}
	if why.WatchCanSettle() {
		u.pending = u.pending.plus(one)
	} else {
		u.final = u.final.plus(one)
	}
	return true
}

// reportUnproven follows the last pass, and returns the exit code for those locks.
func (r *releaser) reportUnproven() int {
	all := r.unproven.final.plus(r.unproven.pending)
	if all.locks == 0 {
		return exit.OK
	}
	r.f.Warnf("kept %s old enough, for lack of proof", words.Plural(all.locks, "lock that looks", "locks that look"))
	if all.forWatch == 0 {
		r.f.Warnf("a watch cannot give that proof; check the holder with dlock why KEY, and release the lock by its key")
		return exit.Incomplete
	}

	heading := "To watch for up to " + text.Exact(all.heldFor) + ", and release what stays unchanged, run:"
	printCommands(r.f, heading, []text.Safe{r.watchCommand(all)})
	if all.forRerun > 0 && r.keepsAges() {
		r.f.Warnf("%s", r.rerunAdvice(all))
	}
	return exit.Incomplete
}

// watchCommand is the typed command with a watch. It keeps --if-overdue, since the same glob may match the healthy
// holds of a group with a longer limit.
func (o options) watchCommand(s shortfalls) text.Safe {
	o.kept = slices.DeleteFunc(slices.Clone(o.kept), func(word string) bool { return word == "--watch" })
	at := slices.Index(o.kept, "--if-held-for")
	if at >= 0 {
		o.kept = slices.Delete(o.kept, at, at+2)
	}
	more := slices.Concat(o.scope, []string{"--if-held-for", string(text.Exact(s.heldFor)), "--watch"})
	if o.consent == waived {
		more = append(more, "--yes")
	}
	return o.command(s.namedKeys, more...)
}

// keepsAges reports whether this run's sightings are saved in a folder that is meant to last.
func (r *releaser) keepsAges() bool {
	state := r.nodes.State
	return state != nil && r.f.AgesDir() == r.f.Settings.StateDir && state.Save() == nil
}

func (r *releaser) rerunAdvice(s shortfalls) text.Safe {
	advice := "or repeat this command in " + text.Seconds(text.RoundUp(s.rerunIn, time.Second))
	if s.forRerun < s.locks {
		advice += ", which can prove the age of " + text.Count(s.forRerun) + " of them"
	}
	if r.nodes.State.IsFirstRun() { // a job with a new home each time looks the same
		advice += ", if " + text.Argument(r.f.AgesDir()) + " is kept until then"
	}
	return advice
}
