package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// List is a table of locks that get one line each.
type List struct {
	Title text.Safe
	Rows  []Row
	// Omitted counts the locks of the groups that have no row.
	Omitted int
	Step    Step
}

// Row is one line of a [List], about one lock. Others counts the similar locks of the same group that have no row of
// their own, and that this row therefore stands for too.
type Row struct {
	Key, Status, Age, TTL, Holder, Usually, Refused, Note text.Safe
	Others                                                int
	// MayHaveMore says that Others is a lower bound.
	MayHaveMore bool
	IsProblem   bool
}

// rowGroup identifies the locks that one row may stand for.
type rowGroup struct {
	ofKey string
	// ofName is the group of the lock's readable name ([KnownName]), which only SQL advisory locks have. Their keys are
	// mere numbers, so ofKey alone would put unrelated advisory locks into one row.
	ofName string
}

func (s *Survey) rowGroupOf(l *inspect.Lock) rowGroup {
	return rowGroup{ofKey: s.groupOf(l), ofName: dialect.GroupOf(KnownName(l))}
}

// Alike divides cases into sets of similar locks, which can share a row of a table. The locks of a set belong to one
// group, and have the same problem status or the same [Suspicion]. The order of the cases is kept. A leak is
// represented by its one lock with the status LEAK; its other locks are dropped.
func (s *Survey) Alike(cases []*Case) (sets [][]*Case) {
	type kind struct {
		group     rowGroup
		problem   inspect.Status
		suspicion Suspicion
	}
	index := make(map[kind]int)
	for _, c := range cases {
		if c.FollowsLeak() {
			continue
		}
		k := kind{group: s.rowGroupOf(c.Lock), suspicion: c.Suspicion}
		if c.Hold.Problem() {
			k.problem = c.Hold
		}
		i, listed := index[k]
		if !listed {
			i = len(sets)
			index[k] = len(sets)
			sets = append(sets, nil)
		}
		sets[i] = append(sets[i], c)
	}
	return sets
}

// ProblemList returns the table of the problems that are not explained in full. It has one row for each set of similar
// locks, as returned by [Survey.Alike].
func (w Writer) ProblemList(sets [][]*Case) List {
	const mostRows = 50
	list := List{Title: "These locks have a problem too; dlock why KEY" + w.databaseOption() + " explains each:"}
	for _, set := range sets {
		list.add(w, set, min(1, mostRows-len(list.Rows)))
	}
	return list
}

// SuspectList returns the table of suspects, with the headline as its title. Each element of sets has similar suspects
// of one group, as returned by [Survey.Alike]; sets must not be empty.
//
// Three kinds of suspect are common on a healthy system: [Quiet] (held, with no sign of waiters), [Renewing] and
// [Young] (too early to tell). A set of these kinds gets only one row, and the parameter few is the most rows for each
// kind. The parameter spare is how many Quiet sets may get a second row, which shows the set's lock that expires first.
func (s *Survey) SuspectList(w Writer, sets [][]*Case, few, spare int) (list List) {
	const mostRows, mostOfGroup = 20, 3
	var rows [NoSuspicion]int
	spare = min(spare, few-countQuietSets(sets))
	for _, set := range sets {
		kind := set[0].Suspicion
		before := len(list.Rows)
		switch {
		case kind < Quiet:
			list.add(w, set, min(mostOfGroup, mostRows-before))
		case kind == Quiet && spare > 0 && hidesEarlierExpiry(set):
			list.add(w, withEarliestExpirySecond(set), 2)
			spare--
		default:
			list.add(w, set, min(1, few-rows[kind]))
		}
		rows[kind] += len(list.Rows) - before
	}
	list.Title = s.Headline()
	list.Step = s.suspectStep(w)
	return list
}

// suspectStep is the step after the table of suspects, which suggests dlock why KEY. The command has the key of the
// first suspect only if the evidence points to that lock. The step is zero if the answer has a more useful command,
// such as one that finishes the scan.
func (s *Survey) suspectStep(w Writer) Step {
	first := s.Suspects[0]
	outlastsOthers := func(c *Case) bool { return c.OutlastsSimilar }
	standsOut := first.OutlastsSimilar && !slices.ContainsFunc(s.Suspects[1:], outlastsOthers)
	isCommon := first.Suspicion >= Quiet && !standsOut // a healthy system has such suspects too
	mayBeLeader := first.Suspicion == Renewing || first.Suspicion == Young && first.expiresOrRenewsSoon()
	// Finishing the scan comes first: this suspect may be a leader before its first renewal, and the stuck lock may not
	// have been scanned yet.
	yieldsToScan := s.AwaitsLockNames() && !first.isUnusual()
	switch {
	case isCommon && len(s.Rows.Suspects()) > 0, (isCommon || yieldsToScan) && s.canFindMoreLocks(w):
		return Step{}
	case isCommon && len(s.Suspects) > 1, mayBeLeader: // naming a healthy leader might lead the user to stop it
		return Step{Lead: "If you know that work is stuck behind one:", Commands: w.Why("KEY")}
	case len(s.Suspects) == 1:
		return w.askAbout(*first, "this lock")
	}
	return w.askAbout(*first, "the first lock")
}

// SuspectLine is the line "Less likely: …", which mentions the suspects in an answer that has a problem. It leaves out
// the suspects of any group with a leak, and is "" if no suspect remains.
func (s *Survey) SuspectLine(v words.Voice) text.Safe {
	others := slices.DeleteFunc(slices.Clone(s.Suspects), func(c *Case) bool {
		return s.leaks[s.groupOf(c.Lock)] != nil
	})
	rows := s.Rows.Suspects()
	line := text.Safe("Less likely: ")
	switch {
	case len(others) > 0:
		line += keyWithName(v, others[0].Lock) + " (" + others[0].Note() + ")"
	case len(rows) > 0:
		line += v.Key(rows[0].Key) + " (" + noteHeld + ")"
	default:
		return ""
	}
	more := len(others) + len(rows) - 1
	if more > 0 {
		line += " and " + text.Count(more) + " more"
	}
	return line + "."
}

// add appends a row for each of the first locks in set, up to the given number of rows. set has similar locks of one
// group. The last appended row counts, in its field Others, the locks of set that got no row.
func (list *List) add(w Writer, set []*Case, rows int) {
	if rows <= 0 {
		list.Omitted += len(set)
		return
	}
	shown := set[:min(rows, len(set))]
	for _, c := range shown {
		d := lockdesc.Of(c.Lock, w.Snapshot.At)
		row := w.briefRow(c.Lock)
		row.Status = statusCell(*c)
		row.Holder = w.holderCell(*c, d.Holders)
		row.Usually = w.usualCell(c.Usual)
		row.Refused = w.demandCell(*c)
		row.Note = c.Note()
		row.IsProblem = c.Class() == Problem
		list.Rows = append(list.Rows, row)
	}
	list.Rows[len(list.Rows)-1].Others = len(set) - len(shown)
	if set[0].leak != nil {
		list.Rows[len(list.Rows)-1].Others = set[0].leak.size - 1
		list.Rows[len(list.Rows)-1].MayHaveMore = set[0].leak.mayBeLarger
	}
}

// briefRow has only a lock's key, age and TTL.
func (w Writer) briefRow(l *inspect.Lock) Row {
	coarse := lockdesc.Format{ASCII: w.Voice.ASCII, Live: true}
	d := lockdesc.Of(l, w.Snapshot.At)
	return Row{
		Key: keyWithName(w.Voice, l),
		Age: d.Age.Cell(coarse),
		TTL: onlyIf(d.TTL.Applies(), d.TTL.Cell(coarse)),
	}
}

func statusCell(c Case) text.Safe {
	bug := c.harmfulBug()
	if bug != nil && !c.Hold.Problem() {
		return text.Capitals(bug.ID) + onlyIf(bug.Unconfirmed, "?")
	}
	// A key that polling has never found has the status EXPIRED too, although each of its short holds may have been
	// released.
	if c.Status.Name == inspect.StatusExpired && !c.lastHoldExpired() {
		return text.Capitals(lockdesc.Free)
	}
	return text.Capitals(lockdesc.Printed.Name(c.Status, c.Lock))
}

// holderCell is the cell for the HOLDER column. It has the holders' names as dlock ls shows them, followed by a state
// such as "(idle)" if the holder is idle, waiting or stopped. If no holder has a name or a masked value, the cell is
// only the state.
func (w Writer) holderCell(c Case, holders lockdesc.Holders) text.Safe {
	h := c.Holder
	names := holders.Cell(w.format())
	switch {
	case holders.Any(lockdesc.Client.IsKnown):
	case c.SoleWinner != "": // the present holder is unknown, so name the client that keeps winning
		return lockdesc.LastLabel + text.Clean(c.SoleWinner)
	case !holders.First().Masked:
		return holderState(h)
	}
	hasStopped := h.Renewal == inspect.RenewalStopped || h.Disconnected && !h.Renews()
	if h.Idle || h.WaitsFor != "" || hasStopped {
		return names + " (" + holderState(h) + ")"
	}
	return names
}

func holderState(h inspect.Liveness) text.Safe {
	switch {
	case h.WaitsFor != "":
		return "waits"
	case h.Idle:
		return "idle"
	case h.Active:
		return "active"
	case h.Renews():
		return "renews"
	case h.Renewal == inspect.RenewalStopped:
		return "stopped"
	case h.Connected:
		return "connected"
	case h.Disconnected:
		return "disconnected"
	}
	return "unknown"
}

func (w Writer) usualCell(u inspect.Usual) text.Safe {
	switch {
	case !u.Known, u.LongestIsBound && u.P50 == 0:
		return "?"
	case u.Longest == 0:
		return "<1s"
	}
	return w.typicalHold(u, "~")
}

func (w Writer) demandCell(c Case) text.Safe {
	d := c.Demand
	starved := c.refusedWhileStarving()
	switch {
	case starved > 0:
		return text.Count(starved) + " in " + text.Brief(c.Lock.TraceResult.For)
	case d.Refused > 0:
		return text.Count(d.Refused) + onlyIf(d.Hosts > 0, " on "+words.Plural(d.Hosts, "host", "hosts"))
	case d.Waiters > 0:
		return text.Count(d.Waiters) + " waiting"
	case w.mayHaveWaiters(c):
		return "likely"
	case w.Run.Traced > 0 && w.isLittleTraced():
		return "?"
	case w.Run.Traced > 0 || d.Sight == inspect.SightAll:
		return "0"
	}
	return "?"
}
