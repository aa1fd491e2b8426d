package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Gap is something that could change the answer, and was not seen.
type Gap struct {
	// The field What describes the unseen thing. The answer prints it after "Not seen:".
	What text.Safe
	// Cause says why dlock cannot tell whether work is stuck, as a clause for the headline. Setting it makes the answer
	// incomplete (see [Survey.IsComplete]); it is "" for a gap that is only mentioned.
	Cause text.Safe
	// Step tells the user how to see what is missing. It may be zero.
	Step Step

	isOfOtherLocks bool // it cannot change the verdict on a lock that was found
}

// ofOtherLocks marks gaps that hide only locks other than those of the answer.
func ofOtherLocks(gaps ...Gap) []Gap {
	for i := range gaps {
		gaps[i].isOfOtherLocks = true
	}
	return gaps
}

func (g Gap) isDecisive() bool { return g.Cause != "" }

func (g Gap) hasCommand() bool { return len(g.Step.Commands) > 0 }

// IsComplete reports whether dlock has seen enough to say that there is no problem. If not, dlock why exits with 8.
func (s *Survey) IsComplete() bool {
	return !slices.ContainsFunc(s.Gaps(s.plainWriter()), Gap.isDecisive)
}

// Gaps lists what was not seen. The gaps that make the answer incomplete come first.
func (s *Survey) Gaps(w Writer) []Gap {
	before := []Gap{s.interruption(), s.outage(w), s.exporter()}
	databases := s.otherDatabases(w)
	databases.isOfOtherLocks = s.Asked == nil // a named key may be in another database too
	after := slices.Concat(
		[]Gap{s.deniedKeys()},
		ofOtherLocks(s.unscannedKeys(w), s.lateHolds(w)),
		// Refused attempts in another database may be the stuck work that the user is looking for.
		[]Gap{s.retriedDatabases(w), databases, s.untracedNodes(), s.unseenNodes(w)},
		ofOtherLocks(s.unreadGuesses(w)),
		[]Gap{s.unlistedLocks(), s.pollers(), s.evictions()},
		ofOtherLocks(s.limits()),
		ofOtherLocks(s.rowGaps(w)...),
	)
	waiters := s.withForcedTrace(w, s.waiters(), slices.Concat(before, after))

	if s.Pair != nil && s.Pair.IsOptional {
		waiters.Cause = ""
		for i := range after {
			after[i].Cause = ""
		}
	}

	var decisive, others []Gap
	// If the user typed NAME and this survey is about a match such as lock:NAME, s.Literal is the survey of NAME
	// itself. If that survey is complete, no gap here makes the answer incomplete. Otherwise a script that checks the
	// free key NAME would get the exit code 8 only because another lock's key contains NAME.
	staysComplete := s.Literal != nil && s.Literal.IsComplete()
	for _, g := range slices.Concat(before, []Gap{waiters}, after) {
		if staysComplete {
			g.Cause = ""
		}
		if g.isDecisive() {
			decisive = append(decisive, g)
		} else if g.What != "" {
			others = append(others, g)
		}
	}
	return slices.Concat(decisive, s.doubtfulQuorum(), others)
}

// GapsForText is [Survey.Gaps] for a person. Under a lock's problem it omits those that concern only other locks and
// leave the answer complete, since they would distract from the next step.
func (s *Survey) GapsForText(w Writer) []Gap {
	return slices.DeleteFunc(s.Gaps(w), func(g Gap) bool {
		return len(s.Problems) > 0 && g.isOfOtherLocks && !g.isDecisive()
	})
}

// canFindMoreLocks reports whether some gap may hide the stuck lock, and has a command that would look for the lock in
// what was not seen. Unreadable nodes of a Redlock are no such gap while dlock reads a quorum, since each held lock is
// then stored on at least one readable node.
func (s *Survey) canFindMoreLocks(w Writer) bool {
	relevant := *s
	readsQuorum := s.Target.Quorum > 1 && s.Quorum().CanRead()
	relevant.NodeTrouble = s.NodeTrouble && !readsQuorum
	return slices.ContainsFunc(relevant.Gaps(w), func(g Gap) bool { return g.isDecisive() && g.hasCommand() })
}

func (s *Survey) interruption() Gap {
	if !s.Interrupted {
		return Gap{}
	}
	polled := text.Brief(s.Elapsed()) + " of polling"
	if s.HasOnePoll() {
		polled = "its first poll"
	}
	return Gap{
		What:  "problems that take longer to detect, since dlock was interrupted after " + polled,
		Cause: "it was interrupted",
	}
}

func (s *Survey) exporter() Gap {
	if !s.LacksExporter {
		return Gap{}
	}
	return Gap{What: "the ages and statements that the exporter has", Cause: "the exporter's evidence is missing"}
}

const serverStopped = "the server stopped replying"

func (s *Survey) outage(w Writer) Gap {
	doctor := Step{Lead: "To check the servers:", Commands: w.command("doctor", nil)}
	switch {
	case s.Stalled:
		polled := text.Brief(s.Elapsed())
		if s.HasOnePoll() {
			polled = "poll"
		}
		return Gap{What: "anything after the first " + polled + ", when " + serverStopped, Cause: serverStopped, Step: doctor}
	case s.NodeTrouble:
		return Gap{What: s.unreadNodes(), Cause: "a node could not be read", Step: doctor}
	case s.Unpolled >= time.Second:
		return Gap{What: "what happened during " + text.Brief(s.Unpolled) + " without replies"}
	}
	return Gap{}
}

// unreadNodes names the nodes whose locks may be missing, and the reason.
func (s *Survey) unreadNodes() text.Safe {
	var down, others []string
	for _, n := range s.Target.Nodes {
		switch {
		case n.State == inspect.NodeDown:
			down = append(down, n.Addr)
		case !n.Up() || n.Partial != "":
			others = append(others, n.Addr)
		}
	}
	var unreachable text.Safe
	if len(down) > 0 {
		unreachable = "the locks on " + words.Listed(down) + ", which " + words.Verb(len(down), "is", "are") +
			" unreachable"
	}
	unread := onlyIf(len(others) > 0, "the locks on "+words.Listed(others)+" that dlock could not read")
	return cmp.Or(words.Join("; ", unreachable, unread), "the locks on a node that dlock could not read")
}

func (s *Survey) waiters() Gap {
	reason := onlyIf(s.NoTrace != "", " ("+s.NoTrace+")")
	const needTrace = "addresses, slow waiters, convoys, deadlocks and locks that look like data, which need MONITOR"
	switch n := s.unseenWaiters; {
	case n > 0 && s.Target.OnRedis():
		return Gap{
			What: "the waiters of " + words.Plural(n, "lock", "locks") + " without a usable idle time; " +
				needTrace + reason,
			Cause: "it has no way to see waiting clients here",
		}
	case n > 0:
		return Gap{
			What:  "the waiters of " + words.Plural(n, "lock", "locks"),
			Cause: "it has no way to see waiting clients here",
		}
	case !s.Target.OnRedis():
		return Gap{}
	case s.Traced == 0 && s.isSearch():
		gap := Gap{
			What: needTrace + reason,
			Step: Step{Advice: givePrefix},
		}
		gap.Cause = onlyIf(s.Checked == 0, "no lock was found by its name, and only a trace finds the others")
		return gap
	case s.Traced == 0:
		return Gap{What: needTrace + reason}
	case s.plainWriter().isLittleTraced():
		return Gap{
			What: "the attempts of clients outside the " + text.Brief(s.Traced) + " that were traced" + reason,
			Step: s.seeMoreClients(),
		}
	}
	return Gap{}
}

// isSearch reports whether the user has given neither a key nor a glob, and the run was not cut short.
func (s *Survey) isSearch() bool {
	wasCutShort := s.Stalled || s.Interrupted
	return s.Asked == nil && len(s.Globs) == 0 && !wasCutShort
}

func (s *Survey) deniedKeys() Gap {
	what := words.Denied(s.Scan)
	var earlier Gap
	if s.Denied >= time.Second {
		earlier.What = "what happened to some locks during " + text.Brief(s.Denied) + " after the ACL denied their keys"
	}
	isDenial := func(f inspect.NodeFinding) bool { return f.ID == evidence.FindingForbiddenKeys }

	switch {
	case s.Asked != nil && s.Asked.isUnrecognised():
		return Gap{What: "whether it is held, and who waits for it", Cause: "it matches no known lock recipe"}
	case s.Asked != nil && s.Asked.isUnreported():
		return Gap{What: "its holder", Cause: "the server does not report this lock"}
	case s.Asked != nil && s.Asked.isDenied():
		return Gap{What: "its holder and its TTL", Cause: "the ACL denies the key"}
	case s.Literal != nil && s.Literal.Asked.isDeniedByACL():
		return Gap{What: "whether the denied key is a lock too", Cause: "the ACL denies the key"}
	case s.Asked != nil:
		return earlier
	case s.hasDenied, slices.ContainsFunc(s.Findings, isDenial):
		what = "the keys that the ACL denies to this user"
	case what == "":
		return earlier
	}
	repeat := Step{Advice: "Repeat this as a user that may read the denied keys."}
	return Gap{What: what, Cause: "this user may not read all locks", Step: repeat}
}

// unscannedKeys is the gap about the keys that the scan has not reached. It is zero if the user has named a key, which
// dlock reads directly and without a scan.
func (s *Survey) unscannedKeys(w Writer) Gap {
	scan := s.Scan
	scan.Denied = 0 // deniedKeys has a separate gap for the keys that the ACL denies
	scan.Misses = 0 // ignore holds that begin and end between two scans, since they are not stuck
	switch {
	case s.Asked != nil:
		return Gap{}
	case scan.Cut:
		return Gap{
			What:  "the locks after the first " + text.Count(scan.Keys),
			Cause: "there are more locks than it reads",
			Step:  Step{Advice: "Repeat this with a narrower glob."},
		}
	case s.isScanned():
		return Gap{What: words.NotPolled(scan)}
	}
	gap := Gap{What: words.NotPolled(scan), Cause: "the scan did not finish"}
	if s.Target.OnRedis() && s.LockNamesPercent() == 100 {
		gap.Cause = "the scan of all keys did not finish, only that of lock names"
	}
	if !s.Interrupted {
		gap.Step = s.finishScan(w)
	}
	return gap
}

// unlistedLocks is the gap about the locks that an SQL server does not list. It sets no Cause, so the answer counts as
// complete: a lock that blocks work has a waiter, and the server lists each lock that has a waiter.
func (s *Survey) unlistedLocks() Gap {
	i := slices.IndexFunc(s.Findings, func(f inspect.NodeFinding) bool { return f.ID == evidence.FindingUnlistedLocks })
	if i < 0 || s.Asked != nil {
		return Gap{}
	}
	gap := Gap{What: "the holders of tables, and named locks that no client is waiting for"}
	isHeldTable := func(l *inspect.Lock) bool { return l.Kind == dialect.Table && l.State == inspect.Held }
	if slices.ContainsFunc(s.Locks, isHeldTable) {
		gap.Step.Advice = words.Prose(s.Findings[i].Advice)
	}
	return gap
}

// pollers is the gap about the PostgreSQL sessions that dlock's database user may not see, such as those of clients
// that retry a lock in a loop. It sets no Cause, so the answer counts as complete: blocked clients are still visible,
// and a retrying client would make its lock only a suspect, never a problem.
func (s *Survey) pollers() Gap {
	hidden := hiddenSessions(&s.Snapshot)
	if hidden == nil {
		return Gap{}
	}
	return Gap{
		What: "idle holders, clients that poll and the full age of transactions, " +
			"since this user cannot see other users' sessions",
		Step: Step{Advice: words.Prose(hidden.Advice)},
	}
}

// hiddenSessions is the finding that PostgreSQL hides the state and query of other users' sessions, or nil.
func hiddenSessions(s *inspect.Snapshot) *inspect.NodeFinding {
	i := slices.IndexFunc(s.Findings, func(f inspect.NodeFinding) bool { return f.ID == evidence.FindingHidden })
	if i < 0 || s.Target.Store != dialect.Postgres {
		return nil
	}
	return &s.Findings[i]
}

// limits is the gap about the kinds of locks that a normal run cannot find in this store.
func (s *Survey) limits() Gap {
	if !s.Target.OnRedis() {
		mayBeUnread := s.Rows.Result == nil && (s.Asked == nil || s.IsMissing())
		return Gap{What: onlyIf(mayBeUnread, stores.Of(s.Target.Store).Unread)}
	}
	isQuiet := s.Asked == nil && s.Count() == 0 && s.Traced > 0 && !s.plainWriter().isLittleTraced()
	var narrower text.Safe = "glob"
	if len(s.Globs) > 0 {
		narrower = "key"
	}
	return Gap{What: onlyIf(isQuiet, "a rarely tried lock that looks like data (give its "+narrower+", or --for)")}
}
