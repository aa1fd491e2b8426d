package whycmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/who"
	"dlock/ui/internal/wording"
	"dlock/ui/option"
	"dlock/ui/text"
	"dlock/ui/words"
)

const (
	// An answer has at most so many lines of evidence, and one of several at most fewLines.
	evidenceLines, fewLines = 6, 3
	// maxProblems is how many get an answer; JSON has all.
	maxProblems = 5
	// narrowest is the width at which lines of evidence are counted if the output has none.
	narrowest, labelCells = 80, 12
)

type printer struct {
	*output.Page
	*survey
	factory *cmdutil.Factory
}

func printText(ctx context.Context, f *cmdutil.Factory, in *cmdutil.Connection, s *survey) error {
	p := printer{f.NewPage(f.Stdout), s, f}
	p.nodes()
	switch {
	case s.asked != nil:
		p.one()
	case len(s.problems) > 0:
		p.all()
	case len(s.blockers) == 0:
		p.none()
	}
	if gaps := p.gaps(); len(gaps) > 0 {
		p.Line("")
		p.Paragraph(0, "Not seen: "+text.Join(gaps, "; ")+".")
	}
	if s.asked != nil && !s.exists(s.asked) {
		p.elsewhere(ctx, in)
	}
	return p.Print(f.Stdout)
}

func (p printer) about(l *inspect.Lock) subject {
	return p.subject(l, p.Voice, p.factory.Settings.Pasteable())
}

func (p printer) headline(s text.Safe, style output.Style) {
	if p.Len() > 0 {
		p.Line("")
	}
	for _, line := range text.Wrap(s, p.Width) {
		p.Line("%s", p.Paint(style, line))
	}
}

// nodes prints why servers grant no locks, which comes before any lock's own problem.
func (p printer) nodes() {
	for _, f := range inspect.Shared(p.blockers) {
		p.headline(words.Prose(f.Text), output.Warning)
		p.Paragraph(2, words.Prose(f.Advice))
	}
}

func (p printer) one() {
	cause := p.causeOf(p.asked)
	if cause != p.asked {
		relation := text.Safe(" is held by a client that waits for another lock. The cause:")
		if p.asked.Status().Name == inspect.StatusLeaked {
			relation = " is overdue, like others of its group. The cause:"
		}
		p.headline(p.Key(p.asked.ID.Key)+relation, output.Plain)
	}
	p.answer(p.about(cause), evidenceLines)
}

// all prints the problems. Those of one group with one status have one answer.
func (p printer) all() {
	type kind struct {
		group  string
		status inspect.Status
	}
	var kinds []kind
	alike := make(map[kind][]*inspect.Lock)
	for _, l := range p.problems {
		k := kind{p.groupOf(l), l.Status()}
		if alike[k] == nil {
			kinds = append(kinds, k)
		}
		alike[k] = append(alike[k], l)
	}
	lines, rest := evidenceLines, len(p.problems)
	if len(kinds) > 1 {
		lines = fewLines
	}
	for _, k := range kinds[:min(len(kinds), maxProblems)] {
		locks := alike[k]
		p.answer(p.about(locks[0]), lines)
		if others := locks[1:]; len(others) > 0 {
			p.Paragraph(0, "The same applies to "+wording.Some(others, 3, func(l *inspect.Lock) text.Safe { return p.Key(l.ID.Key) })+".")
		}
		rest -= len(locks)
	}
	if rest > 0 {
		p.headline(words.Plural(rest, "more lock has", "more locks have")+" a problem; -o json lists all.", output.Plain)
	}
}

// answer prints the verdict, as much evidence as fits in so many lines, and the next step.
func (p printer) answer(c subject, lines int) {
	style, spacious := output.Bold, lines == evidenceLines
	if p.isProblem(c.lock) {
		style = output.Warning
	}
	p.headline(c.verdict(), style)
	facts := slices.DeleteFunc(c.evidence(), func(f fact) bool { return f.text == "" })
	if spacious && len(facts) > 0 {
		p.Line("")
	}
	for i, f := range facts {
		lines -= len(text.Wrap(f.text, cmp.Or(p.Width, narrowest)-labelCells))
		if lines >= 0 || i == 0 {
			p.Prose(f.label, f.text, output.Plain)
		}
	}
	if p.asked != nil {
		p.chart(c.lock)
	}
	next := c.next()
	if spacious && next.advice != "" {
		p.Line("")
	}
	if next.advice != "" {
		p.Paragraph(0, text.Clean(strings.TrimSpace(string(next.advice))))
	}
	for _, command := range next.commands {
		p.Line("  %s", p.Paint(output.Bold, command))
	}
}

// chart prints the lanes of a lock, if any hold of it was seen.
func (p printer) chart(l *inspect.Lock) {
	if c := p.chartOf(l); l.Sure() && len(c.Holds)+len(c.Busy) > 0 {
		p.Line("")
		p.Lanes(c)
	}
}

// none says what was checked, since that is all that the absence of problems covers.
func (p printer) none() {
	checked := words.Plural(p.checked(), "lock", "locks")
	undecided := slices.DeleteFunc(slices.Clone(p.survey.Locks), func(l *inspect.Lock) bool { return !p.about(l).isUndecided() })
	switch {
	case p.checked() == 0:
		p.headline("No lock was found, so none was checked.", output.Bold)
	case len(undecided) > 0:
		p.headline("Clients wait for "+words.Number(len(undecided))+" of "+checked+", but it is too early for a verdict.", output.Bold)
	default:
		p.headline("No problem was seen on "+checked+".", output.Bold)
	}
	p.Line("")
	scope := output.GlobList(p.Scan)
	if p.factory.Settings.Look.Discover || words.AllKeys(p.Scan) {
		scope = "all locks that dlock recognises"
	}
	p.Prose("polled", scope+" on "+words.Plural(p.Target.Up(), "node", "nodes")+", for "+duration(p.elapsed()), output.Plain)
	if p.report.Sampled() {
		p.Prose("traced", "for "+duration(p.sampled())+"; "+words.Plural(p.report.Polling.Holds, "hold", "holds")+" ended", output.Plain)
	}
	if len(undecided) > 0 {
		p.Prose("unclear", wording.Some(undecided, 3, func(l *inspect.Lock) text.Safe { return p.Key(l.ID.Key) })+
			"; a hold is stuck after 45s at the earliest, so --for 1m gives a verdict", output.Plain)
	}
	if slices.ContainsFunc(p.Findings, func(f inspect.NodeFinding) bool { return f.Severity != inspect.Low }) {
		p.Prose("setup", "dlock doctor has findings about the server, which block no lock now", output.Plain)
	}
}

// isUndecided reports whether clients wait for a lock that may stay for long, and has no sign of its holder.
func (c subject) isUndecided() bool {
	l := c.lock
	longLived := l.Suspect(c.At) || !l.OnRedis() && l.Kind != dialect.Election
	return l.State == inspect.Held && longLived && !c.isRenewed() && !l.UsuallyExpires() && !l.Muted && c.isAwaited()
}

// gaps lists what could change the answer, and was not seen.
func (p printer) gaps() (all []text.Safe) {
	if p.interrupted {
		all = append(all, "whatever takes longer to show, since dlock was interrupted after "+duration(p.elapsed()))
	}
	if !p.Target.OnRedis() {
		return all
	}
	if !p.report.Sampled() && p.report.Err != nil {
		all = append(all, "addresses, slow waiters, convoys, deadlocks and locks that look like data, which need MONITOR ("+p.whyNoTrace()+")")
	}
	if p.asked != nil {
		return all
	}
	if missed := words.NotPolled(p.Scan); missed != "" {
		all = append(all, missed)
	}
	if others := slices.DeleteFunc(slices.Clone(p.Target.Databases), func(db inspect.Database) bool { return db.Scanned && db.Locks == 0 }); len(others) > 0 {
		all = append(all, words.Verb(len(others), "database ", "databases ")+
			wording.Some(others, 3, func(db inspect.Database) text.Safe { return words.Number(db.Number) })+" (use --db)")
	}
	if p.count() == 0 && p.report.Sampled() {
		all = append(all, "a stuck lock that clients tried less than twice in that time (--for looks longer)")
	}
	return all
}

func (p printer) whyNoTrace() text.Safe {
	err := p.report.Err
	if refusal, refused := errors.AsType[*who.Refusal](err); refused {
		return words.Prose(refusal.Reason)
	}
	if by := p.factory.WhyNoMonitor(); by != "" {
		return words.Prose(by)
	}
	return words.Prose(p.factory.Settings.Secrets().Redact(cmp.Or(cmdutil.ErrorText(err), "no sample was taken")))
}

// elsewhere names what the user may have meant by a key that does not exist.
func (p printer) elsewhere(ctx context.Context, in *cmdutil.Connection) {
	key, options := p.asked.ID.Key, p.factory.Settings.Pasteable()
	read, _ := in.Get(ctx, key) // a failed read costs only the hint
	for _, db := range read.Target.Databases {
		if slices.Contains(db.Found, key) {
			number := words.Number(db.Number)
			p.headline("It exists in database "+number+"; use --db "+number+", or /"+number+" at the end of the URL.", output.Bold)
			return
		}
	}
	if similar := p.similarKeys(key); len(similar) > 0 {
		p.headline("Similar locks: "+wording.Some(similar, 3, p.Key)+". For the first:", output.Plain)
		p.Line("  %s", p.Paint(output.Bold, cmdutil.ShellCommand("why", []string{asArgument(similar[0])}, options...)))
	} else {
		p.headline("To check all locks:", output.Plain)
		p.Line("  %s", p.Paint(output.Bold, cmdutil.ShellCommand("why", nil, options...)))
	}
}

// similarKeys lists the locks whose key contains the typed one, is a typo away or is in its group, in that order.
func (s *survey) similarKeys(typed string) (similar []string) {
	var others, sameGroup []string
	for _, l := range s.Locks {
		switch key := l.ID.Key; {
		case key == typed || !l.Sure() || l.Companion != nil:
		case strings.Contains(strings.ToLower(key), strings.ToLower(typed)):
			similar = append(similar, key)
		case dialect.GroupOf(key) == dialect.GroupOf(typed):
			sameGroup = append(sameGroup, key)
		case len(key) < 2*len(typed):
			others = append(others, key)
		}
	}
	if nearest := option.Nearest(typed, others); nearest != "" {
		similar = append(similar, nearest)
	}
	return append(similar, sameGroup...)
}
