package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/words"
)

// Headline is the first sentence of a survey of all locks that has no problem.
func (s *Survey) Headline() text.Safe {
	gaps := s.Gaps(Writer{Snapshot: &s.Snapshot})
	decisive := slices.IndexFunc(gaps, Gap.isDecisive)
	switch {
	case len(s.Suspects)+len(s.Rows.Suspects()) > 0:
		return "No problem is certain."
	case decisive >= 0:
		return "dlock cannot tell whether work is stuck: " + gaps[decisive].Cause + "."
	case s.unreadTables() > 0:
		return "No problem was seen, but " + words.Plural(s.unreadTables(), "lock table", "lock tables") + " could not be read."
	case s.Checked == 0:
		return "No lock was found, so none was checked."
	}
	return "No problem was seen on " + words.Plural(s.Checked, "lock", "locks") + "."
}

// List is a table of locks that get one line each.
type List struct {
	Title text.Safe
	Rows  []Row
	// Omitted counts the locks of the groups that have no row.
	Omitted int
	Step    Step
}

// Row describes the first of the locks that have one group and one status. Others counts the rest.
type Row struct {
	Key, Status, Age, Holder, Usually, Refused text.Safe
	Others                                     int
}

// Alike splits locks into those of one group that have one problem, or none. It keeps their order.
func (s *Survey) Alike(cases []Case) (sets [][]Case) {
	type kind struct {
		group   string
		problem inspect.Status
	}
	index := make(map[kind]int)
	for _, c := range cases {
		k := kind{group: s.groupOf(c.Lock)}
		if c.Status.Problem() {
			k.problem = c.Status
		}
		i, listed := index[k]
		if !listed {
			i, index[k], sets = len(sets), len(sets), append(sets, nil)
		}
		sets[i] = append(sets[i], c)
	}
	return sets
}

// ProblemList lists the problems that get no full answer.
func (w Writer) ProblemList(sets [][]Case) List {
	const mostRows = 50
	list := w.list(sets, mostRows)
	list.Title, list.Step.Lead = "These locks have a problem too:", "For the evidence and the next step on one of them:"
	return list
}

// SuspectList lists the suspects of a survey, which must have some.
func (s *Survey) SuspectList(w Writer) List {
	const mostRows = 20
	list := w.list(s.Alike(s.Suspects), mostRows)
	list.Title = "Clients want these locks and do not get them:"
	if slices.ContainsFunc(s.Suspects, func(c Case) bool { return !c.Demand.Any() }) {
		list.Title = "These locks are wanted by clients, or are held for unusually long:"
	}
	list.Step.Advice, list.Step.Lead = "A leader or a long job looks the same.", "If one of these is the stuck work:"
	return list
}

// UnverifiedList lists the locks of a survey whose waiters cannot be seen. There must be some.
func (s *Survey) UnverifiedList(w Writer) List {
	const mostRows = 5
	list := w.list(s.Alike(s.Unverified), mostRows)
	list.Title, list.Step.Lead = "Clients may be waiting for these locks:", "If one of these is the stuck work:"
	return list
}

func (w Writer) list(sets [][]Case, mostRows int) (list List) {
	for i, set := range sets {
		if i >= mostRows {
			list.Omitted += len(set)
			continue
		}
		c := set[0]
		list.Rows = append(list.Rows, Row{
			Key: w.Voice.Key(c.Lock.ID.Key), Others: len(set) - 1, Status: statusCell(c), Holder: holderCell(c.Holder),
			Age:     wording.AgeOf(c.Lock, w.Snapshot.At).Cell(w.Snapshot.At, w.Voice.ASCII, true),
			Usually: w.usualCell(c.Usual), Refused: demandCell(c.Demand, w.Run.Traced > 0),
		})
	}
	list.Step.Commands = w.ask(sets[0][0])
	return list
}

func statusCell(c Case) text.Safe {
	bug := c.harmfulBug()
	if bug != nil && !c.Status.Problem() {
		return wording.Capitals(bug.ID)
	}
	return words.StatusWord(c.Status)
}

func holderCell(h inspect.Liveness) text.Safe {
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
	case !u.Known:
		return "?"
	case u.Longest == 0:
		return "<1s"
	}
	return w.typicalHold(u, "~")
}

func demandCell(d inspect.Demand, traced bool) text.Safe {
	switch {
	case d.Refused > 0:
		return text.Count(d.Refused) + when(d.Hosts > 0, " on "+words.Plural(d.Hosts, "host", "hosts"))
	case d.Waiters > 0:
		return text.Count(d.Waiters) + " waiting"
	case d.Any():
		return "likely"
	case traced || d.Sight == inspect.SightAll:
		return "0"
	}
	return "?"
}
