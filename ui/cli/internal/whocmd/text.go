package whocmd

import (
	"fmt"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// The text is limited to what fits a few screens; JSON has everything.
const (
	maxRows    = 20
	maxDetails = 3
	maxClients = 8
	maxName    = 40
)

type printer struct {
	*output.Page
	result
	repeated []string // options that a suggested command needs
}

func safef(format string, args ...any) text.Safe { return text.Escaped(fmt.Sprintf(format, args...)) }

// summary prints the result. globs are those that selected the locks.
func (p printer) summary(globs []string) {
	r := p.result
	if r.planned > 0 {
		p.Line("%s\n", p.Paint(output.Bold, "Summary"))
	}
	p.failovers()
	p.incidents()
	p.deletedByOthers()
	p.overwritten()
	p.neverReleased()
	p.servers(globs)
	p.counts()
	if len(r.Findings)+len(notWithdrawn(r.Report)) == 0 {
		p.Paragraph(0, p.coverage(globs))
		p.longerRun(globs)
	}
	p.Line("")
	switch {
	case len(r.Locks) > 0:
		p.locks()
	case r.capture == nil:
		p.Paragraph(0, "No locks found. If a key has no word such as lock or mutex, dlock finds it only when clients contend for it. "+
			"Name it, as in dlock who 'job:*', or sample for longer with --for.")
	case len(r.named) == 0: // standard error has the named ones
		p.Paragraph(0, "No locks found. If their keys have no word such as lock or mutex, name them: dlock who 'job:*' --from FILE")
	}
}

// failovers come before the incidents that they may have caused.
func (p printer) failovers() {
	if p.Polling == nil {
		return
	}
	for _, f := range p.Polling.Failovers {
		p.Paragraph(0, words.Prose(f.Text+" "+f.Advice))
		p.Line("")
	}
}

func (p printer) locks() {
	p.table()
	for i, l := range p.result.Locks {
		named := slices.Contains(p.named, l.Key)
		inUse := len(l.Holders)+l.FailedAttempts > 0
		isFirstSampled := i == 0 && p.Sampled()
		prominent := isFirstSampled || i < maxDetails && inUse
		if named || prominent {
			p.Line("")
			p.details(l)
		}
		if named && !p.hasFalseHolds(l) {
			p.timeline(l)
		}
	}
	if p.Sampled() {
		p.Line("")
		p.Paragraph(0, "Waiters that retry infrequently may be missed.")
	}
}

func (p printer) servers(globs []string) {
	if c := p.capture; c != nil {
		line := safef("The capture has %s over %s, from %s.", output.Count(c.Commands, "command"),
			text.Latency(c.Covered), c.First.Format("2006-01-02 15:04:05 MST"))
		if gaps := c.Last.Sub(c.First) - c.Covered; gaps > 0 {
			line += " It is interrupted for " + text.Latency(gaps) +
				", and may not show a lock that was lost then, as in a restart."
		}
		p.Paragraph(0, line)
		return
	}
	p.polling(globs)
	for _, s := range p.Servers {
		if s.Samples == 0 {
			continue
		}
		server := text.Clean(s.Addr)
		if p.Voter != "" {
			server += ", node " + text.Clean(s.Name) + " of the Redlock,"
		}
		line := safef("Sampled %s for %s (%s elapsed): %s, %d kB.",
			server, text.Latency(s.TracedFor), text.Latency(p.At.Sub(p.Began)),
			output.Count(s.Commands, "command"), (s.Bytes+999)/1000)
		if s.Throttled {
			line += " The server's traffic allows only short samples."
		}
		p.Paragraph(0, line)
	}
}

// outages lists when nothing was seen.
func outages(c *who.Polling) text.Safe {
	var periods []text.Safe
	unlisted := c.Blind
	for _, o := range c.Outages {
		periods = append(periods, safef("%s to %s", o.From.Format(time.TimeOnly), o.To.Format(time.TimeOnly)))
		unlisted -= o.To.Sub(o.From)
	}
	if unlisted > 0 {
		periods = append(periods, "and later")
	}
	return text.Join(periods, ", ")
}

// polling says what the poller has covered, and what would let it see more. globs are those that it began with.
func (p printer) polling(globs []string) {
	c := p.Polling
	if c == nil {
		return
	}
	line := safef("Polled %s for %s%s.",
		output.GlobList(c.Last.Scan), text.Latency(p.At.Sub(c.Began)), p.polledEndings())
	if missed := words.NotPolled(c.Last.Scan); missed != "" {
		line += " Not covered: " + missed + "."
	}
	if c.Blind > 0 {
		line += " Nothing was seen for " + text.Latency(c.Blind) + " of that time: " + outages(c) + "."
	}
	if len(c.Last.Scan.Match) > max(1, len(globs)) {
		line += " A lock under another name was not polled until dlock found it, so an earlier bug may be missing. Name the lock to cover the whole run."
	}
	if !p.Sampled() {
		line += " Without MONITOR, addresses are missing, and only stuck locks, overrun and lost are found."
	}
	lacksNotices := func(n inspect.NodeStatus) bool { return n.Up() && !n.Notices.Known }
	if slices.ContainsFunc(c.Last.Target.Nodes, lacksNotices) {
		line += " To see exactly how each hold ends, add the flags " +
			notificationFlags + " to the server's notify-keyspace-events."
		lacksConfig := func(n inspect.NodeStatus) bool { return slices.Contains(n.Removed, "CONFIG") }
		if slices.ContainsFunc(c.Last.Target.Nodes, lacksConfig) {
			line += " The server has no CONFIG: use the provider's console or parameter group."
		}
	}
	p.Paragraph(0, line)
}

// notificationFlags select the keyspace notifications of DEL, expiries and evictions.
const notificationFlags = "Kgxe"

func (p printer) atLeast() text.Safe {
	if p.ASCII {
		return ">="
	}
	return "≥"
}

func (p printer) span(s trace.Span) text.Safe {
	if s.AtLeast {
		return p.atLeast() + text.Latency(s.Duration)
	}
	return text.Latency(s.Duration)
}

func (p printer) table() {
	t := &output.Table{Columns: []output.Column{
		{Title: "LOCK", MinWidth: 16, CutMiddle: true}, {Title: "HOLDER", MinWidth: 22}, {Title: "WAITERS", AlignRight: true},
		{Title: "AVG WAITERS", AlignRight: true}, {Title: "ACQ/S", AlignRight: true, DropOrder: 3},
		{Title: "HOLD P50", AlignRight: true, DropOrder: 2}, {Title: "WAIT P50", AlignRight: true, DropOrder: 1},
	}}
	for _, l := range p.result.Locks[:min(len(p.result.Locks), maxRows)] {
		var waiters, average, hold, wait text.Safe = "-", "-", "-", "-"
		switch certain, all := l.Waiting(); {
		case certain > 0:
			waiters = p.atLeast() + text.Count(certain)
		case all > 0:
			waiters = text.Count(all) + " likely"
		}
		if l.Waited > 0 {
			average = tenths(l.AverageWaiters())
		}
		if l.Hold.N > 0 {
			hold = p.span(l.Hold.P50)
		}
		if l.Wait.N > 0 {
			wait = p.span(l.Wait.P50)
		}
		t.Rows = append(t.Rows, []output.Cell{
			{Text: p.key(l.DB, l.Key)}, p.holderCell(l), {Text: waiters}, {Text: average}, {Text: rate(l)}, {Text: hold}, {Text: wait},
		})
	}

	p.Table(t)
	if more := len(p.result.Locks) - maxRows; more > 0 && p.Truncated {
		p.Line("and at least %d more; -o json lists those that dlock has kept", more)
	} else if more > 0 {
		p.Line("and %d more; -o json lists all", more)
	}
}

func rate(l who.Lock) text.Safe {
	if l.TracedFor == 0 {
		return "-"
	} else if l.Acquisitions == 0 {
		return "0"
	}
	return tenths(l.Rate())
}

// tenths formats a positive number.
func tenths(x float64) text.Safe {
	if x < 0.1 {
		return "<0.1"
	}
	return safef("%.1f", x)
}

func hasStoredName(holders lockdesc.Holders) bool {
	return holders.Any(func(c lockdesc.Client) bool { return c.Identity == lockdesc.ByName && !c.Last })
}

// holderCell has the name that other tables have, or else the traced host.
func (p printer) holderCell(l who.Lock) output.Cell {
	stored := lockdesc.HoldersOf(l.State)
	switch {
	case l.State.State == inspect.Expired:
		return output.Cell{Text: "now free", Style: output.Faint}
	case hasStoredName(stored):
		return output.Cell{Text: stored.Cell(p.Format())}
	case len(l.Holders) == 0:
		return output.Cell{Text: "not seen", Style: output.Faint}
	}
	cell := text.Clean(l.Holders[0].Host())
	if l.Holders[0].Certainty == who.Likely {
		cell = "likely " + cell
	}
	if len(l.Holders) > 1 {
		cell += safef(" +%d", len(l.Holders)-1)
	}
	return output.Cell{Text: cell}
}
