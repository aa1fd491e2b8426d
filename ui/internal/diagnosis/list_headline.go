package diagnosis

import (
	"slices"

	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A list of suspects looks the same on a healthy system and in an incident. Its headline therefore says only what dlock
// saw and what it cannot see, without an alarm or an all-clear.

// Headline is the first paragraph of an answer about all locks, if none has a problem. It introduces the list of
// suspects, if there is one.
func (s *Survey) Headline() text.Safe {
	overlap := onlyIf(s.FollowsOverlap, "A risk of two holders was found recently.")
	return s.plainWriter().withDatabase(words.Join(" ", overlap, s.evictionNote(), s.overwriteNote(), s.headlineOfRun()))
}

func (s *Survey) headlineOfRun() text.Safe {
	w := s.plainWriter()
	gaps := s.Gaps(w)
	decisive := slices.IndexFunc(gaps, Gap.isDecisive)
	followsWarning := s.FollowsOverlap || len(s.FaultyNodes(w.Voice))+len(s.Failovers())+len(s.evictingNodes())+len(s.overwritten) > 0
	noProblem := "No " + onlyIf(followsWarning, "other ") + "problem"
	noCause := s.noCauseFound(followsWarning || len(s.MissingLeaders) > 0)
	var cannotTell text.Safe
	if decisive >= 0 {
		cannotTell = "dlock cannot tell whether work is stuck: " + gaps[decisive].Cause + "."
	}
	hasOnlyQuiet := !slices.ContainsFunc(s.Suspects, func(c *Case) bool { return !c.isQuiet() })

	switch {
	case s.hasOnlyUnlikelySuspects() && (decisive < 0 || !hasOnlyQuiet):
		return words.Join(" ", noCause, cannotTell, s.suspectFacts(), w.littleTracedNote(), s.failoverNote())
	case len(s.Rows.Suspects()) > 0, !hasOnlyQuiet:
		return words.Join(" ", s.suspectFacts(), w.littleTracedNote(), s.failoverNote())
	case decisive >= 0:
		return words.Join(" ", cannotTell, s.suspectFacts())
	case len(s.Suspects) > 0:
		return words.Join(" ", s.suspectFacts(), w.littleTracedNote())
	case len(s.MissingLeaders) > 0:
		return words.Join(" ", "A stated leader is missing, and dlock cannot see whether a deploy is the cause.", w.littleTracedNote())
	case s.hasPossibleLocks():
		return words.Join(" ", noCause, "Some keys stayed: held locks, or data.", w.littleTracedNote())
	case s.unreadTables() > 0:
		tables := words.Plural(s.unreadTables(), "lock table", "lock tables")
		return noProblem + " was seen, but " + tables + " could not be read."
	case s.Checked == 0 && w.isLittleTraced():
		return "No lock was found" + w.butLittleTraced() + "."
	case s.Checked == 0 && s.MoreGuesses:
		return "No lock was checked, and some keys that are named like locks were not read."
	case s.Checked == 0:
		return "No lock was found, so none was checked."
	}
	return noProblem + " was seen on " + words.Plural(s.Checked, "lock", "locks") + w.butLittleTraced() + "."
}

// noCauseFound is a sentence such as "No cause was found in 15s." It opens the headline if the answer lists only things
// that most healthy systems have, such as leaders, so that a reader does not blame those for the stuck work.
func (s *Survey) noCauseFound(followsWarning bool) text.Safe {
	length := text.Brief(s.Elapsed())
	if s.HasOnePoll() {
		length = "one poll"
	}
	return "No " + onlyIf(followsWarning, "other ") + "cause was found in " + length + "."
}

// suspectFacts is the headline's sentence about the suspects. If there are none, it is about the locked rows of an SQL
// table that stayed held during the run. It is "" if there are neither.
func (s *Survey) suspectFacts() text.Safe {
	n := len(s.Suspects)
	rows := len(s.Rows.Suspects())
	if n == 0 {
		return onlyIf(rows > 0, words.Plural(rows, "lock", "locks")+" stayed held, and "+cannotSeeHolders(rows, false)+".")
	}

	some := func(meets func(*Case) bool) bool { return slices.ContainsFunc(s.Suspects, meets) }
	first := s.Suspects[0]
	locks := words.Plural(n, "lock", "locks")
	allQuiet := !some(func(c *Case) bool { return !c.isQuiet() })
	allCommon := !some(func(c *Case) bool { return c.Suspicion < Quiet })
	// Leaders are counted separately, since they are meant to keep their locks and to refuse their standbys.
	others := slices.DeleteFunc(slices.Clone(s.Suspects), func(c *Case) bool { return c.isPlainLeader() })
	leaders := n - len(others)
	andLeaders := onlyIf(leaders > 0, " "+renewedFact(words.Plural(leaders, "other lock", "other locks"), leaders))
	otherLocks := words.Plural(len(others), "lock", "locks")
	allWanted := !slices.ContainsFunc(others, func(c *Case) bool { return !c.Demand.Any() || c.mayBeOnlyObserved() })
	switch {
	case !some(func(c *Case) bool { return !c.hasReservation() }):
		return locks + s.stalledQueues()
	case first.mayOverlap(), first.losesHolds(), first.skipped.isSuspect(), first.hasReservation():
		return otherLocks + words.Verb(len(others), " needs", " need") + " a closer look." + andLeaders
	case allQuiet && some(func(c *Case) bool { return c.Lock.Isolated() }):
		return words.Plural(n, "key", "keys") + " stayed: " + words.Verb(n, "a held lock", "held locks") + ", or data."
	case s.suspectsOnlyLeaders():
		return renewedFact(locks, n)
	case !allCommon && allWanted:
		return "Clients want " + otherLocks + " and do not get " + words.Verb(len(others), "it", "them") +
			", and " + cannotSeeHoldersOf(others) + "." + andLeaders
	case first.Suspicion >= Quiet && some(func(c *Case) bool { return c.JustReleased }):
		return locks + words.Verb(n, " is", " are") + " held, and " + cannotSeeHoldersOf(s.Suspects) + "."
	case first.Suspicion >= Quiet:
		return locks + " stayed held, and " + cannotSeeHoldersOf(s.Suspects) + "."
	}
	return otherLocks + " may be stuck, and " + cannotSeeHoldersOf(others) + "." + andLeaders
}

func renewedFact(locks text.Safe, n int) text.Safe {
	return locks + words.Verb(n, " is", " are") + " renewed, as by a leader or a long job."
}

func cannotSeeHoldersOf(cases []*Case) text.Safe {
	// A lock with Habits.Session is freed when its holder's session ends. Since it is still held, that session is
	// alive.
	isAlive := func(c *Case) bool { return c.Holder.Alive() || c.Lock.Habits.Session }
	return cannotSeeHolders(len(cases), slices.ContainsFunc(cases, isAlive))
}

// suspectsOnlyLeaders reports whether there are suspects, and all of them look like healthy leaders: each is renewed on
// time, with no sign that its hold should have ended.
func (s *Survey) suspectsOnlyLeaders() bool { return s.suspectsOnly(Case.isPlainLeader) }

// hasOnlyUnlikelySuspects reports whether each suspect is either a leader's lock, or a key that may be data and is
// listed only because it has existed for long.
func (s *Survey) hasOnlyUnlikelySuspects() bool {
	return s.suspectsOnly(func(c Case) bool { return c.isPlainLeader() || c.isQuiet() && !c.Lock.IsCertain() && !c.isUnusual() })
}

func (s *Survey) suspectsOnly(meets func(Case) bool) bool {
	isOther := func(c *Case) bool { return !meets(*c) }
	return len(s.Suspects) > 0 && len(s.Rows.Suspects()) == 0 && !slices.ContainsFunc(s.Suspects, isOther)
}

// isPlainLeader reports whether a lock is renewed on time, with no sign that it should have ended.
func (c Case) isPlainLeader() bool {
	// Timely renewals may also come from a watchdog that was never stopped, so queued waiters may be blocked work. They
	// are known to be mere standbys only if the lock is a leader election.
	mayBlockWork := c.Demand.Queued && c.Lock.Kind != dialect.Election
	return c.isRenewingLeader() && c.Holder.Renews() && !c.isUnusual() && !mayBlockWork
}
