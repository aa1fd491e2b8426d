package releasecmd

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/agecache"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/wording"
	"dlock/ui/words"
)

// leftReason is why a lock is left out of a list.
type leftReason int

const (
	leftData leftReason = iota
	leftUnmet
	leftAgeUnknown
	leftRenewed
	leftEstimate
	leftExpiring
	leftChanged
	leftUnwatched
	leftReasons
)

// leftClauses are those reasons for one lock. The first two have their details elsewhere.
var leftClauses = [leftReasons]string{
	leftAgeUnknown: "its age is unknown; name the keys without --if-held-for, or ask dlock why",
	leftRenewed:    "its holder renews it",
	leftEstimate:   "it is overdue only by an estimate of its age",
	leftExpiring:   "it expires within a minute unless its holder renews it",
	leftChanged:    "it was released or written after it was first read",
	leftUnwatched:  "the list is too long to watch its key; run the command again",
}

// leftovers counts what a release has left out. In a release by glob those keys may be millions, so they are not listed.
type leftovers struct {
	counts [leftReasons]int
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
		n.counts[leftData]++
	case !known || unmet(read, holder, at, o) != "":
		if o.ifHeldFor > 0 && l.OnRedis() && !read.ProvenAge(at).Known {
			n.counts[leftAgeUnknown]++
		} else {
			n.counts[leftUnmet]++
		}
		if o.ifHeldFor > 0 && worthKeeping(&read) && len(n.young) < maxInMemory {
			n.young = append(n.young, declined(*detached(&read), holder.Token, ""))
		}
	default:
		return true
	}
	return false
}

func (n *leftovers) exclude(a *attempt, why leftReason) {
	*a = declined(a.Before, a.Token, leftClauses[why])
	n.counts[why]++
}

// excludeUnproven leaves out the locks that meet a condition on their age only by an estimate, and of a list
// those whose holder may be running. Then it drops all estimates, so that no prompt shows one.
func (o options) excludeUnproven(s *inspect.Snapshot, ages *agecache.Cache, attempts []attempt, bulk bool) {
	reasons := map[wording.Exclusion]leftReason{
		wording.ExcludedRenewed: leftRenewed, wording.ExcludedEstimate: leftEstimate, wording.ExcludedExpiring: leftExpiring,
	}
	for i := range attempts {
		a := &attempts[i]
		at := s.At
		if !lastRead(&a.Before).IsZero() { // the end of a long scan would add to the age
			at = lastRead(&a.Before)
		}
		switch {
		case !planned(*a) || !o.needsAge():
		case bulk:
			why := wording.ExclusionOf(s, new(ages.WithRenewals(a.Before)), at, o.ifOverdue)
			if why != wording.NotExcluded {
				o.left.exclude(a, reasons[why])
			}
		case o.ifOverdue && !a.Before.ProvenOverdue(s.Groups.Of(a.Before.ID.Key), at):
			o.left.exclude(a, leftEstimate)
		}
		a.Before = a.Before.WithoutEstimates(at)
	}
}

// withoutExcluded is the list of a release by glob.
func (n *leftovers) withoutExcluded(attempts []attempt) []attempt {
	return slices.DeleteFunc(attempts, func(a attempt) bool {
		excluded := !planned(a) && a.Detail != "" && slices.Contains(leftClauses[:], a.Detail)
		if excluded {
			n.young = append(n.young, a)
		}
		return excluded
	})
}

// lines say how many locks were left out, and why.
func (n *leftovers) lines() (lines []string) {
	for why, count := range n.counts {
		locks := output.Count(count, "lock")
		switch {
		case count == 0:
		case leftReason(why) == leftData:
			lines = append(lines, fmt.Sprintf("left out %s that may be data; release such keys one at a time, "+
				"or list them under \"locks\" in the config file", output.Count(count, "key")))
		case leftReason(why) == leftUnmet:
			lines = append(lines, fmt.Sprintf("left out %s that %s not known to meet the conditions", locks, words.Verb(count, "is", "are")))
		default:
			lines = append(lines, fmt.Sprintf("left out %s%s: %s", locks, words.Verb(count, "", ", each for this reason"), leftClauses[why]))
		}
	}
	return lines
}
