package releasecmd

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/agecache"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/release"
	"dlock/ui/words"
)

// leftClauses say why one lock is left out.
var leftClauses = [release.NumReasons]string{
	release.EndsWithSession: "it is released when its holder's session ends",
	release.TTLUnknown:      "cannot determine whether it has a TTL",
	release.NotOverdue:      "it is not known to be overdue, or it is muted; dlock why compares it with its group",
	release.OtherToken:      "the known hold time is for a different token",
	release.AgeUnproven:     "its age is unknown; name the keys without --if-held-for, or ask dlock why",
	release.Renewed:         "its holder renews it",
	release.Estimated:       "it is overdue only by an estimate of its age",
	release.Expiring:        "it expires within a minute unless its holder renews it",
	release.Changed:         "it was released or written after it was first read",
	release.OverLimit:       "the list is too long to watch its key; run the command again",
}

// leftovers counts what a release has left out. In a release by glob those keys may be millions, so they are not listed.
type leftovers struct {
	counts [release.NumReasons]int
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
		n.counts[release.MayBeData]++
	case !known || o.conditions().Check(&read, holder, at) != release.Selected:
		if o.ifHeldFor > 0 && l.OnRedis() && !read.ProvenAge(at).Known {
			n.counts[release.AgeUnproven]++
		} else {
			n.counts[release.OtherHold]++
		}
		if o.ifHeldFor > 0 && worthKeeping(&read) && len(n.young) < maxInMemory {
			n.young = append(n.young, declined(*detached(&read), holder.Token, ""))
		}
	default:
		return true
	}
	return false
}

func (n *leftovers) exclude(a *attempt, why release.Reason) {
	*a = declined(a.Before, a.Token, leftClauses[why])
	n.counts[why]++
}

// excludeUnproven leaves out the locks that meet a condition on their age only by an estimate, and of a list
// those whose holder may be running. Then it drops all estimates, so that no prompt shows one.
func (o options) excludeUnproven(s *inspect.Snapshot, ages *agecache.Cache, attempts []attempt) {
	for i := range attempts {
		a := &attempts[i]
		at := cmp.Or(lastRead(&a.Before), s.At) // the end of a long scan would add to the age
		if planned(*a) && o.needsAge() {
			why := o.conditions().Exclusion(new(ages.WithRenewals(a.Before)), s.Groups.Of(a.Before.ID.Key), at)
			if why != release.Selected {
				o.left.exclude(a, why)
			}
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
		case release.Reason(why) == release.MayBeData:
			lines = append(lines, fmt.Sprintf("left out %s that may be data; release such keys one at a time, "+
				"or list them under \"locks\" in the config file", output.Count(count, "key")))
		case release.Reason(why) == release.OtherHold:
			lines = append(lines, fmt.Sprintf("left out %s that %s not known to meet the conditions", locks, words.Verb(count, "is", "are")))
		default:
			lines = append(lines, fmt.Sprintf("left out %s%s: %s", locks, words.Verb(count, "", ", each for this reason"), leftClauses[why]))
		}
	}
	return lines
}
