package words

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
)

// The summaries of a deployment without an alarm.
const (
	NoAlarm   text.Safe = "NO ALERTS" // clients may be waiting unseen
	NotAllYet text.Safe = "INCOMPLETE"
)

// Level grades the brief of a deployment.
type Level string

// The levels, the worst first.
const (
	LevelAlarm   Level = "alarm"   // locking does not work
	LevelWarning Level = "warning" // something needs attention
	LevelUnknown Level = "unknown" // no problem is known, but the evidence has gaps
	LevelClear   Level = "clear"
)

// headline is a reason to lead the brief of a deployment. The worst is first.
type headline uint8

const (
	headNoQuorum headline = iota
	headNoNewLocks
	headNodesDown
	headFailover
	headLoss
	headNoVotes
	headProblem
	headBareQuorum
	headUnchecked
	headFinding
	headUnseen
	headClear
)

var levels = map[headline]Level{
	headNoQuorum:   LevelAlarm,
	headNoNewLocks: LevelAlarm,
	headUnchecked:  LevelUnknown,
	headUnseen:     LevelUnknown,
	headClear:      LevelClear,
}

// hides reports whether a brief with this headline omits the note of another.
func (h headline) hides(other headline) bool {
	if h == headNoNewLocks {
		return other == headUnseen // the cause of any wait is known
	}
	return h == headNoQuorum // all locks are unknown
}

// candidate is a brief that applies. If a worse one leads, only its note is shown.
type candidate struct {
	headline headline
	Brief
	note        Fact
	traces      bool // a trace could tell more
	offersTrace bool // its advice says so already
	isRoutine   bool // most healthy deployments have it
}

func advising(h headline, head Fact, do text.Safe, note Fact) candidate {
	return candidate{headline: h, Brief: Brief{Head: head, Do: Fact{Text: do}}, note: note}
}

func note(message text.Safe) Fact { return Fact{Label: "note", Text: message} }

const (
	hangAdvice text.Safe = "If work is blocked, press / and type a lock name."
	traceOffer text.Safe = "Press o to see who holds each lock and who waits."
)

// OfAll is the brief of a deployment: the worst that applies, with notes on the rest. It gives no advice on waiters or
// long holds, which a leader has too: the live view adds the suspects of dlock why.
func (b Briefing) OfAll(c Census, lost Loss) Brief {
	all := slices.Concat(b.nodeCandidates(c, lost), b.leaderCandidates(), b.lockCandidates(c),
		b.gapCandidates(c), b.memberCandidates())
	noProblems := Fact{Label: "NO PROBLEMS", Text: Plural(c.Held, "lock is", "locks are") + " in use"}
	all = append(all, candidate{headline: headClear, Brief: Brief{Head: noProblems}, isRoutine: true})
	slices.SortStableFunc(all, func(x, y candidate) int { return cmp.Compare(x.headline, y.headline) })

	worst := all[0]
	r := worst.Brief
	r.SaysNoAlarm = worst.headline == headUnseen
	r.IsHealthy = !slices.ContainsFunc(all, func(one candidate) bool { return !one.isRoutine })
	r.Level = cmp.Or(levels[worst.headline], LevelWarning)
	r.Do.Label = "action"
	r.Do.Kind = FactAction

	for _, other := range all[1:] {
		if other.note != (Fact{}) && !worst.headline.hides(other.headline) {
			r.Facts = append(r.Facts, other.note)
		}
	}
	if c.Awaited != nil && worst.headline <= headNodesDown { // an outage keeps them waiting
		r.Facts = append(r.Facts, b.longestQueue(c))
	}
	repeatsHeader := r.IsHealthy && c.hasFullMargin(b.Snapshot)
	if worst.headline > headNodesDown && !repeatsHeader { // the others say how the nodes stand
		r.Facts = append(r.Facts, Fact{Label: "nodes", Kind: FactNodes, Text: c.Margin(b.Snapshot)})
	}
	// Beside a node that is down, a lock that never was renewed would read as its victim.
	if l := c.Oldest; l != nil && (l.Renewals > 0 || len(Failed(b.Snapshot.Target)) == 0) {
		which := b.some(sample{c.Silent, l}) + Verb(c.Silent, " is", " are") + " not being renewed"
		r.Facts = append(r.Facts, Fact{
			Label: "renewal",
			Kind:  FactLiveness,
			Text:  which + onlyIf(l.Renewals == 0, "; some clients never renew"),
			Short: which,
		})
	}

	isCalm := r.Level == LevelUnknown
	switch {
	case r.IsHealthy:
		r.Do.Text = ""
	case !b.Samples || !b.Snapshot.Target.OnRedis() || worst.offersTrace:
	case worst.LacksOnlyWaiters:
		r.Do.Text = traceOffer
		r.Do.Short = ""
	case worst.traces || isCalm && c.HiddenWaiters() != "":
		r.Facts = append(r.Facts, Fact{Label: "hint", Kind: FactAction, Text: traceOffer})
	}
	return r
}

func (b Briefing) nodeCandidates(c Census, lost Loss) (all []candidate) {
	t := b.Snapshot.Target
	q := b.Snapshot.Quorum()
	down := Failed(t)
	if q.HidesAllLocks() {
		all = append(all, candidate{headline: headNoQuorum, Brief: b.withoutQuorum(c, down)})
	} else if len(down) > 0 {
		all = append(all, candidate{headline: headNodesDown, Brief: b.withoutNodes(c, down)})
	}
	if NoNewLocks(b.Snapshot) != "" {
		all = append(all, candidate{headline: headNoNewLocks, Brief: b.withoutNewLocks()})
	}
	if f := nodeFinding(b.Snapshot, inspect.FindingFailover); f != nil {
		head := Fact{Label: "FAILOVER", Text: Prose(f.Text)}
		all = append(all, advising(headFailover, head, Prose(f.Advice), note(Prose(f.Text))))
	}
	label, isLost := lost.label(b.Now)
	if isLost {
		all = append(all, advising(headLoss, Fact{Label: label, Text: lost.Text(b.Now)},
			"Press 3 to list the lost locks. Check whether their holders are running.", Fact{}))
	}
	if q.Replicas > 0 && q.SpareReadable() < 0 && q.Pending == 0 {
		all = append(all, advising(headNoVotes, Fact{Label: NoQuorum(q), Text: "replicas are up, but cannot vote"},
			"Use independent primaries; press 2 to view nodes.", Fact{}))
	}
	if f := nodeFinding(b.Snapshot, evidence.FindingBareQuorum); f != nil {
		// This leads only if no row has a problem, as after an outage. So its label must be no lock's status.
		head := Fact{Label: "WARNING", Text: "held locks are " + meanings[inspect.StatusDegraded]}
		all = append(all, advising(headBareQuorum, head, Prose(f.Advice), Fact{}))
	}
	severe := severeNodeFinding(b.Snapshot)
	if severe != nil {
		message := Prose(severe.Sentence())
		short := b.Fitter().Truncate(message, 55)
		all = append(all, advising(headFinding, Fact{Label: "WARNING", Text: message, Short: short},
			"Press "+b.findingsKey()+" to view findings.", Fact{Label: "note", Text: message, Short: short}))
	}
	return all
}

func (b Briefing) longestQueue(c Census) Fact {
	l := c.Awaited
	f := b.waiting(c.Awaited)
	others := onlyIf(c.Waiting > l.Waiters.Value, "; "+text.Count(c.Waiting-l.Waiters.Value)+" waiting for other locks")
	f.Text = "on " + b.Key(l.ID.Key) + ": " + cmp.Or(f.Short, f.Text) + others
	f.Short = ClientsWait(c.Waiting, "") + "; press w for details"
	return f
}

func (b Briefing) lockCandidates(c Census) (all []candidate) {
	if s := c.hints.severe; s.n > 0 {
		message := b.some(s) + Verb(s.n, " has", " have") + " a HIGH finding"
		advice := "Press " + b.findingsKey() + " to view findings."
		all = append(all, advising(headFinding, Fact{Label: "WARNING", Text: message}, advice, note(message)))
	}
	if c.hints.worst.n > 0 {
		head := Fact{
			Label: StatusWord(c.hints.status),
			Text:  b.some(c.hints.worst) + ": " + meanings[c.hints.status.Name],
		}
		all = append(all, advising(headProblem, head, "Press "+b.choose("↓", "j")+" for details.", Fact{}))
	}
	return all
}

// some names the oldest lock of a sample, and counts the others.
func (b Briefing) some(s sample) text.Safe {
	return b.Fitter().TruncateMiddle(b.Key(s.oldest.ID.Key), 36) + onlyIf(s.n > 1, " and "+text.Count(s.n-1)+" more")
}

// gapCandidates are the reasons why there may be locks or waiters that dlock has not seen.
func (b Briefing) gapCandidates(c Census) (all []candidate) {
	unchecked := func(what, do text.Safe) {
		all = append(all, advising(headUnchecked, Fact{Label: NotAllYet, Text: what}, do, note(what)))
	}
	s := b.Snapshot
	switch {
	case !s.Blind():
	case s.Scan.Cut:
		unchecked("the scan stopped early, so locks may be missing", "Use a narrower pattern.")
	case len(s.Scan.Match) > 0 && s.Scan.Passes == 0:
		progress := onlyIf(s.Scan.Percent > 0, " ("+Number(s.Scan.Percent)+"%)")
		unchecked("the first scan is not complete"+progress+", so locks may be missing", b.scanAdvice())
		all[len(all)-1].offersTrace = b.Samples
	default:
		unchecked("not all keys have been read, so locks may be missing", "Wait, or press 2 to view nodes.")
	}

	missed := Missed(s.Scan)
	// A hold that ends between scans so close together has kept no client waiting for long.
	missesOnlyShortHolds := s.Scan.Misses <= inspect.LongWait
	if !missesOnlyShortHolds {
		unchecked(missed+": "+Prose(s.Scan.Untracked),
			"Raise --scan-budget to scan more often, or name the lock's key.")
	}
	if others := Others(s.Scan); others != "" && !AllKeys(s.Scan) {
		unchecked(others+" (press a)", "Press a to search all keys.")
	}
	if n, which := otherDatabases(s.Target, func(db inspect.Database) bool { return db.Locks > 0 }); n > 0 {
		do := "Connect to " + which + " too."
		if b.SwitchesDatabase {
			do = "Press b to check " + which + "."
		}
		unchecked(which+Verb(n, " has", " have")+" unchecked locks"+onlyIf(b.SwitchesDatabase, " (press b)"), do)
	}

	if hidden := c.HiddenWaiters(); hidden != "" {
		unseen := advising(headUnseen, noAlarmBut(hidden), hangAdvice, note(hidden))
		unseen.isRoutine = true
		unseen.LacksOnlyWaiters = true
		all = append(all, unseen)
	}
	if n := c.hints.uncertain; n > 0 {
		message := "waiters unknown for " + PossibleLocks(n)
		uncertain := advising(headUnseen, noAlarmBut(message), hangAdvice, Fact{})
		uncertain.traces = true
		uncertain.isRoutine = true
		all = append(all, uncertain)
	}
	if missed != "" && missesOnlyShortHolds {
		all = append(all, advising(headUnseen, noAlarmBut(missed), hangAdvice, note(missed)))
	}
	if where := b.unsearched(); where != "" {
		all = append(all, advising(headUnseen, noAlarmBut(where), hangAdvice, note(where)))
	}
	if s.Target.Store == dialect.Postgres || s.Target.Store == dialect.MySQL {
		const do = "If work is stuck, run dlock why: this view does not read lock tables."
		all = append(all, advising(headUnseen, noAlarmBut("only dlock why reads lock tables"), do, Fact{}))
	}
	return all
}

// TraceDuringScan offers a trace, which needs no scan.
const TraceDuringScan = "Press o to find locks with waiters before the scan ends."

func (b Briefing) scanAdvice() text.Safe {
	if b.Samples {
		return TraceDuringScan
	}
	return "Wait for the scan to finish."
}

// noAlarmBut is the head of a summary without a problem, whose evidence has a gap.
func noAlarmBut(gap text.Safe) Fact {
	return Fact{Label: NoAlarm, Text: "no problem seen; " + gap, Short: gap}
}

// unsearched says where locks could be without any sign of them yet, "" if nowhere.
func (b Briefing) unsearched() text.Safe {
	s := b.Snapshot
	isUndecided := func(db inspect.Database) bool { return db.Locks == 0 && !db.Scanned }
	if n, which := otherDatabases(s.Target, isUndecided); n > 0 {
		return which + Verb(n, " has", " have") + " not been fully scanned for locks"
	}
	if s.Scan.AsOf.IsZero() || s.Scan.Misses != 0 {
		return ""
	}
	return "locks acquired in the last " + Coarse(b.Now, s.Scan.AsOf) + " may be missing"
}

// otherDatabases counts and names the other databases that meet a condition.
func otherDatabases(t inspect.Target, meets func(inspect.Database) bool) (n int, which text.Safe) {
	const named = 3
	for _, db := range t.Databases {
		if meets(db) {
			n++
			which = Join(", ", which, Number(db.Number))
		}
	}
	if n > named {
		return n, Number(n) + " other databases"
	}
	return n, Verb(n, "database ", "databases ") + which
}
