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
	// lacksStatement says that an overdue lock was kept for a masked statement, which no watch can replace.
	lacksStatement bool
}

// shortfalls sums up the [release.Shortfall] of some locks.
type shortfalls struct {
	locks, forWatch int
	heldFor         time.Duration // the longest
	namedKeys       []string      // those of forWatch, unless a search has found them
}

func (s shortfalls) plus(o shortfalls) shortfalls {
	s.locks += o.locks
	s.forWatch += o.forWatch
	s.heldFor = max(s.heldFor, o.heldFor)
	s.namedKeys = append(s.namedKeys, o.namedKeys...)
	return s
}

func (u *unprovenLocks) beginPass(r *releaser) {
	u.of = r
	u.pending = shortfalls{}
}

// add takes a lock that is left out, and reports whether it looks old enough. u may be nil.
func (u *unprovenLocks) add(l *inspect.Lock, why release.Reason) bool {
	if u != nil && why == release.MayBeStated {
		u.lacksStatement = true
		return true
	}
	if u == nil || !why.Undecided() {
		return false
	}
	r := u.of
	known := r.nodes.State.WithRenewals(*l)
	s, looksOld := r.conditions().Shortfall(&known, u.groups.Of(l.ID.Key), why, cmp.Or(lastRead(l), r.f.Now()))
	if !looksOld {
		return false
	}

	one := shortfalls{locks: 1}
	if s.CanWatch {
		one.forWatch = 1
		one.heldFor = s.HeldFor
	}
	if s.CanWatch && !r.isSearch() {
		one.namedKeys = []string{l.ID.Key}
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
	if all.locks == 0 && r.unproven.lacksStatement {
		return exit.Incomplete // the reason was printed with the locks
	}
	if all.locks == 0 {
		return exit.OK
	}
	r.f.Warnf("kept %s old enough, for lack of proof", words.Plural(all.locks, "lock that looks", "locks that look"))
	if all.forWatch > 0 { // the reason for any other lock has come with its own advice
		heading := "To watch for " + text.Exact(all.heldFor) + ", and release what stays unchanged, run:"
		printCommands(r.f, heading, []text.Safe{r.watchCommand(all)})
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
