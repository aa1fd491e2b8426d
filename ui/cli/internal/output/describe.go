package output

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// How many owners and waiters are shown to a person.
const (
	MaxOwners    = 20
	waitersShown = 5
)

// Describe adds everything that is known about one lock.
func (pg *Page) Describe(s *inspect.Snapshot, l *inspect.Lock) {
	pg.Line("%s", pg.Paint(Bold, pg.Key(l.ID.Key)))
	pg.state(s, l)
	if l.Companion == nil && !l.Has(inspect.Data) {
		pg.holding(s, l)
	} else {
		for _, o := range l.Owners[:min(MaxOwners, len(l.Owners))] {
			pg.token(l, o)
		}
		pg.Field("ttl", lockdesc.TTLOf(l, s.At).Cell(pg.Format()), Plain)
	}
	group := s.Groups.Of(l.ID.Key)
	pg.group(group, s.Interval)
	pg.demand(s, l)
	hasUsualTime := words.HasUsualTime(group)
	pg.facts(l, s.At, hasUsualTime)

	var beside []text.Safe
	for _, c := range l.Companions {
		beside = append(beside, pg.Key(c.Key)+" ("+text.Clean(string(c.Role))+")")
	}
	pg.Field("related", text.Join(beside, ", "), Plain)

	name := "history"
	for _, e := range l.History {
		pg.EventLine(label(name), &e, "")
		name = ""
	}

	pg.findings(l, hasUsualTime)
	if l.OnRedis() {
		pg.Line("")
		pg.copies(s, l)
	}
}

// state adds the state and the status of a lock.
func (pg *Page) state(s *inspect.Snapshot, l *inspect.Lock) {
	d := lockdesc.Of(l, s.At)
	why := words.Voice{ASCII: pg.ASCII, Live: true}.Why(s, l, s.At)
	i := slices.IndexFunc(l.Findings, func(f inspect.Finding) bool { return isInState(l, f) })
	if i >= 0 {
		why = text.Clean(l.Findings[i].Text)
	}
	pg.titled(label("state"), labelCells, d.StatusCell()+":", why, stateStyle(d.Status))
	flags := flagsOf(l, s.At)
	status := text.Clean(strings.ToLower(string(d.StatusCell())))
	if flags != status && flags != "held,"+status {
		pg.Field("flags", flags, Plain)
	}
	if l.Muted {
		pg.Field("muted", "its unconfirmed alarms are not shown", Plain)
	}
}

// titled adds prose after a lead, and indents its other lines. Only its title has the style, since several lines in
// reverse video are hard to read.
func (pg *Page) titled(lead string, indent int, title, prose text.Safe, st Style) {
	lines := text.Wrap(title+" "+prose, pg.Width-indent)
	end := min(len(title), len(lines[0]))
	pg.Line("%s%s%s", lead, pg.Paint(st, lines[0][:end]), lines[0][end:])
	for _, line := range lines[1:] {
		pg.Line("%*s%s", indent, "", line)
	}
}

// group adds how long the holds of a group last. g may be nil.
func (pg *Page) group(g *inspect.Group, interval time.Duration) {
	if g == nil || g.Holds() == 0 {
		return
	}
	usual := words.UsualHold(g, interval)
	if usual != "" {
		pg.Prose("usually", usual+" (group "+text.Clean(g.Pattern)+")", Plain)
	}
}

// facts adds [words.Facts]. In place of an unknown library, it says how the lock is stored.
func (pg *Page) facts(l *inspect.Lock, now time.Time, hasUsualTime bool) {
	omitsLibrary := l.Library == "" || l.Library == dialect.Unknown
	for _, f := range words.Facts(l, now) {
		switch {
		case omitsLibrary && f.Kind == words.FactLibrary:
			pg.Prose("type", words.UnusualType(l), Plain)
			if l.ID.DB != 0 {
				pg.Field("database", words.Number(l.ID.DB), Plain)
			}
		case omitsLibrary && f.Kind == words.FactGuess:
		case hasUsualTime && f.Kind == words.FactStats:
			pg.Prose("waits", words.WaitTimes(l.Stats), Plain)
		default:
			pg.Prose(string(f.Label), f.Text, Plain)
		}
	}
}

// voteFindings has the statuses that are about votes, each with the finding that counts them.
var voteFindings = map[inspect.StatusName]string{
	inspect.StatusDegraded: evidence.FindingDegraded,
	inspect.StatusPartial:  evidence.FindingPartial,
	inspect.StatusStray:    evidence.FindingPartial,
	inspect.StatusSplit:    evidence.FindingSplit,
}

// isInState reports whether a finding's text is the explanation of the state.
func isInState(l *inspect.Lock, f inspect.Finding) bool {
	id, isAboutVotes := voteFindings[l.Status().Name]
	return isAboutVotes && f.ID == id && len(l.Owners) > 0
}

// hasVotesInText reports whether the state or a finding has the count of votes.
func hasVotesInText(l *inspect.Lock) bool {
	if len(l.Owners) == 0 {
		return false
	}
	switch l.Status().Name {
	case inspect.StatusHeld, inspect.StatusDegraded, inspect.StatusPartial, inspect.StatusStray:
		return true
	}
	return slices.ContainsFunc(l.Findings, func(f inspect.Finding) bool { return f.ID == evidence.FindingDegraded })
}

// holding adds who holds a lock, since when, and until when.
func (pg *Page) holding(s *inspect.Snapshot, l *inspect.Lock) {
	b := words.Briefing{Voice: pg.Voice, Snapshot: s, Now: s.At}
	d := words.Describe(b, l)
	if l.OnRedis() && l.Votes.Of != 1 && !hasVotesInText(l) {
		pg.Field("votes", words.Tally(l), Plain)
	}
	pg.owners(b, l)
	for _, f := range words.Details(l) {
		pg.Prose(string(f.Label), f.Text, Plain)
	}

	facts := []words.Fact{d.Of(words.FactExpiry), d.Of(words.FactAge)}
	if words.ShowsSign(l, s.At) { // one read seldom shows either
		facts = append(facts, d.Of(words.FactLiveness))
	}
	for _, f := range facts {
		pg.Prose(strings.ToLower(string(f.Label)), f.Text, Plain)
	}
}

// demand adds the waiters of a lock, or why they are unknown.
func (pg *Page) demand(s *inspect.Snapshot, l *inspect.Lock) {
	waiters := lockdesc.WaitersOf(l)
	switch {
	case waiters.AreKnown(), waiters.Refused > 0:
		pg.waiters(l, s.At)
	case l.State != inspect.Held:
	case l.OnRedis():
		pg.Prose("waiters", waiters.Text()+": one read cannot see them; run dlock why KEY", Plain)
	default:
		pg.Field("waiters", waiters.Text(), Plain)
	}
}

func (pg *Page) findings(l *inspect.Lock, hasUsualTime bool) {
	var advised []string
	for _, f := range shownFindings(l) {
		if isInState(l, f) {
			pg.Prose("action", text.Clean(f.Advice), Plain)
			continue
		}
		if hasUsualTime {
			f = words.BesideUsualTime(f)
		}
		pg.Prose("finding", FindingTitle(f)+": "+text.Clean(f.Text), SeverityStyle(f.Severity))
		if l.OnRedis() || !slices.Contains(advised, f.Advice) { // a store gives several findings its own advice
			pg.Prose("", text.Clean(f.Advice), Plain)
		}
		advised = append(advised, f.Advice)
	}
}

// shownFindings keeps, for a key that is data, only the finding that says why. The others speak of a lock.
func shownFindings(l *inspect.Lock) []inspect.Finding {
	if !l.Has(inspect.Data) {
		return l.Findings
	}
	for _, id := range []string{evidence.FindingDeclaredData, evidence.FindingData} {
		i := slices.IndexFunc(l.Findings, func(f inspect.Finding) bool { return f.ID == id })
		if i >= 0 {
			return l.Findings[i : i+1]
		}
	}
	return nil
}

func (pg *Page) owners(b words.Briefing, l *inspect.Lock) {
	for i, o := range l.Owners[:min(MaxOwners, len(l.Owners))] {
		f := words.DescribeOwner(b, l, o)
		name := string(f.Label)
		if len(l.Owners) > 1 && words.InPlaceOfHolder(l, &o) == "" {
			name = fmt.Sprintf("holder %d", i+1)
		}
		facts := words.OwnerFacts(l, &o, b.Now)
		if len(l.Owners) == 1 && hasVotesInText(l) { // the table of nodes follows too
			facts = slices.DeleteFunc(facts, func(s text.Safe) bool { return s == words.OnNodes(o) })
		}
		pg.Field(name, words.Join(", ", f.Lead, words.Join(", ", facts...)), Plain)
		isTokenTheName := o.Called() != "" && f.Lead == text.Argument(l.ReleaseToken(o.Token))
		if !isTokenTheName {
			pg.token(l, o)
		}
	}
	if more := len(l.Owners) - MaxOwners; more > 0 {
		pg.Field("", "and "+words.Number(more)+" more; -o json lists all", Plain)
	}
}

// token adds what release takes as --token, also for a key that may be data.
func (pg *Page) token(l *inspect.Lock, o inspect.Owner) {
	pg.Field("token", text.Argument(l.ReleaseToken(o.Token)), Plain)
}

// waiters counts the waiters and names the first in the queue.
func (pg *Page) waiters(l *inspect.Lock, now time.Time) {
	all := lockdesc.WaitersOf(l).Text()
	if l.WaitersAreProcesses {
		all += "; each process may have several threads waiting"
	}
	pg.Prose("waiters", all, Plain)
	named := l.WaiterList[:min(waitersShown, len(l.WaiterList))]
	for _, w := range named {
		waited, givesUp := words.Waits(&w, now)
		pg.Field("", words.Join(", ", cmp.Or(text.Name(w.Owner), text.Argument(w.Token)), waited, givesUp), Plain)
	}
	if more := l.Waiters.Value - len(named); more > 0 && len(named) > 0 {
		pg.Field("", "and "+words.Number(more)+" more", Plain)
	}
}

// copies adds each node's reply.
func (pg *Page) copies(s *inspect.Snapshot, l *inspect.Lock) {
	addr := make(map[string]string, len(s.Target.Nodes))
	for _, n := range s.Target.Nodes {
		addr[n.Name] = n.Addr
	}
	t := &Table{indent: 2, Columns: []Column{
		{Title: "NODE"}, {Title: "ADDRESS", DropOrder: 1}, {Title: "REPLY"},
		{Title: "TTL", AlignRight: true}, {Title: "TOKEN / DETAIL", MinWidth: 12, CutMiddle: true},
	}}
	for _, c := range l.Copies {
		answer, token, ttl := pg.Copy(l, &c, s.At)
		message := cmp.Or(words.Join(": ", token, text.CleanMax(c.Error, 300)), "-")
		t.Rows = append(t.Rows, []Cell{
			{text.Clean(c.Node), Plain}, {text.Clean(addr[c.Node]), Faint}, {answer, answerStyles[c.Answer]}, {ttl, Plain}, {message, Plain},
		})
	}
	pg.Table(t)
}

// OtherNodeFindings is [Page.NodeFindings] after [Page.Describe]. It does not repeat the locks' votes.
func (pg *Page) OtherNodeFindings(findings []inspect.NodeFinding) {
	isRepeated := func(f inspect.NodeFinding) bool { return f.ID == evidence.FindingBareQuorum }
	pg.NodeFindings(slices.DeleteFunc(slices.Clone(findings), isRepeated))
}

// NodeFindings adds what is worth attention about the nodes.
func (pg *Page) NodeFindings(findings []inspect.NodeFinding) {
	if len(findings) > 0 {
		pg.Line("")
	}
	for _, f := range inspect.Shared(findings) {
		const indent = 2
		pg.titled("", indent, FindingTitle(f.Finding)+":", text.Clean(f.Sentence()), SeverityStyle(f.Severity))
	}
}

// FindingTitle is a finding's severity and name.
func FindingTitle(f inspect.Finding) text.Safe {
	return text.Capitals(f.Severity) + " " + words.FindingName(f)
}
