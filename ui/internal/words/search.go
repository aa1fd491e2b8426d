package words

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// AllKeys reports whether a scan searches among all keys.
func AllKeys(p inspect.Progress) bool { return slices.Contains(p.Match, "*") }

// Others counts the locks that a scan passed by, "" for none. Only their names were
// seen, so the number is an estimate.
func Others(p inspect.Progress) text.Safe {
	switch p.Others {
	case 0:
		return ""
	case 1:
		return "about 1 more lock with other key names"
	}
	return "about " + text.Count(p.Others) + " more locks with other key names"
}

// ShowsOthers is [Others] with the key or the option that shows those locks. If they were not counted, it says
// that there may be some.
func ShowsOthers(p inspect.Progress, by text.Safe) text.Safe {
	if p.Others == 0 && p.Unsurveyed && !AllKeys(p) {
		return "possibly more locks with other key names: " + by + " searches for them"
	}
	if p.Others == 0 {
		return ""
	}
	return Others(p) + ": " + by + " shows " + Verb(p.Others, "it", "them")
}

// OtherNamesUnread says how many keys outside the globs were not read, "" for none.
func OtherNamesUnread(p inspect.Progress) text.Safe {
	keys := text.Safe("keys")
	switch {
	case AllKeys(p), p.Outside == 0 && !p.Unsampled:
		return ""
	case p.Outside > 0:
		keys = Plural(p.Outside, "key", "keys")
	}
	return keys + " with other names not read" +
		onlyIf(p.Unsampled, " (the server is too large or far to sample them)") +
		onlyIf(p.SamplesDenied, " (the ACL denies some to this user)")
}

// MorePossible counts the possible locks that have no row, and names their largest group.
func MorePossible(p inspect.Progress) text.Safe {
	return "about " + PossibleLocks(p.MorePossible) + onlyIf(p.LargestGroup != "", ", such as "+text.Argument(p.LargestGroup))
}

// Unread says how many keys a search left out, "" for none.
func Unread(p inspect.Progress) text.Safe {
	if p.Unread == 0 {
		return ""
	}
	return "skipped " + Plural(p.Unread, "likely non-lock key", "likely non-lock keys") +
		"; --match 'NAME:*' reads all keys with that prefix"
}

// Denied counts the keys that a search could not read although they are named like locks, "" for none.
func Denied(p inspect.Progress) text.Safe {
	keys := Plural(p.Denied, "key that is named like a lock", "keys that are named like locks")
	return onlyIf(p.Denied > 0, keys+", which the ACL denies to this user")
}

// Missed says which locks can be missed where only scans find new ones, "" elsewhere.
func Missed(p inspect.Progress) text.Safe {
	// Rounded up, so that the figure does not change with each scan.
	step := 5 * time.Second
	if p.Misses > time.Minute {
		step = 30 * time.Second
	}
	return onlyIf(p.Misses > 0, "locks held under "+text.Seconds((p.Misses+step-1).Truncate(step))+" can be missed")
}

// PossibleLock is the one term for a key with the status PERHAPS.
const PossibleLock text.Safe = "possible lock"

// PossibleLocks counts such keys.
func PossibleLocks(n int) text.Safe { return Plural(n, PossibleLock, PossibleLock+"s") }

// NotWithMany is why a release of many leaves a key out.
const NotWithMany text.Safe = "it may be data"

// NotPolled says which locks a Watch has left out so far, "" if it knows of none.
func NotPolled(p inspect.Progress) text.Safe {
	var skipped text.Safe
	if p.Unread > 0 {
		skipped = Plural(p.Unread, "key", "keys") +
			" that the scan skipped as likely data (a glob such as 'NAME:*' skips none)"
	}
	return Join("; ", unscanned(p), Denied(p), skipped, ShowsOthers(p, "--all"), Missed(p))
}

// unscanned says what a first scan has not reached, and what it has covered. It is "" after that scan.
func unscanned(p inspect.Progress) text.Safe {
	if p.Passes > 0 {
		return ""
	}
	part := func(percent int) text.Safe {
		if percent == 100 {
			return "all"
		}
		return Number(percent) + "% of the"
	}
	var covered []text.Safe
	if p.MatchPercent > max(p.Percent, p.LockNamesPercent) && len(p.Match) > 0 {
		covered = append(covered, part(p.MatchPercent)+" keys that match "+Names(p.Match[:1]))
	}
	if p.LockNamesPercent > p.Percent {
		covered = append(covered, part(p.LockNamesPercent)+` names with "lock"`)
	}
	if p.Percent > 0 {
		covered = append(covered, part(p.Percent)+onlyIf(len(covered) > 0, " other")+" keys")
	}
	const missing = "locks among the keys that the scan had not reached"
	return missing + onlyIf(len(covered) > 0, " (it covered "+Join(", ", covered...)+")")
}

// Refused counts the attempts to acquire a lock that failed, "" for none.
func Refused(n int) text.Safe { return onlyIf(n > 0, Plural(n, "attempt", "attempts")+" refused") }
