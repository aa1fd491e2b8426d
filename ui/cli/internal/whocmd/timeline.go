package whocmd

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
)

// timeline draws the latest holds of a lock, and lists their exact times, by which an application's log is searched.
func (p printer) timeline(l who.Lock) {
	// A token that was only found on the sampled node is not known to have had a quorum.
	l.Holds = slices.DeleteFunc(slices.Clone(l.Holds), func(h trace.Hold) bool {
		hasNoQuorum := l.State != nil && (l.State.State == inspect.Partial || l.State.State == inspect.Split)
		return hasNoQuorum && h.Ending == trace.StillHeld && !h.StartSeen
	})
	if len(l.Holds) == 0 {
		return
	}
	p.Line("")
	p.Lanes(lanes.FromTrace(p.Report, l))

	t := &output.Table{Columns: []output.Column{
		{Title: "START"}, {Title: "HOST"}, {Title: "AFTER PREVIOUS", AlignRight: true, DropOrder: 1},
		{Title: "DURATION", AlignRight: true}, {Title: "END", MinWidth: 16},
	}}
	for i, h := range l.Holds {
		if h.Ending == trace.StillHeld && l.State.State == inspect.Unknown {
			h.Ending = trace.Unknown // as in the chart
		}
		var host, after text.Safe = "not seen", "-"
		if h.Addr != "" {
			host = text.Clean(who.Client{Addr: h.Addr}.Host())
		}
		if i > 0 && h.StartSeen {
			previous := l.Holds[i-1]
			hasEnded := previous.Ending != trace.Unknown && previous.Ending != trace.StillHeld
			if hasEnded && !h.Start.Before(previous.End) {
				after = text.Latency(h.Start.Sub(previous.End))
			}
		}

		start := text.Clean(h.Start.Format("15:04:05.000"))
		length := p.span(trace.Span{Duration: h.End.Sub(h.Start), AtLeast: !h.StartSeen})
		if !h.StartSeen {
			start = "by " + text.Clean(h.Start.Format(time.TimeOnly))
		}
		switch h.Ending {
		case trace.StillHeld:
			length = p.span(trace.Span{Duration: max(0, p.At.Sub(h.Start)), AtLeast: true})
		case trace.Unknown:
			length = "-"
		}
		t.Rows = append(t.Rows, []output.Cell{{Text: start}, {Text: host}, {Text: after}, {Text: length}, endCell(h)})
	}
	p.Line("")
	p.Table(t)
}

func endCell(h trace.Hold) output.Cell {
	end := text.Clean(string(h.Ending))
	if h.EndInferred {
		end = "gone; probably released"
	}
	if h.Forced {
		end = "force-released"
	}
	switch h.Ending {
	case trace.StillHeld:
		return output.Cell{Text: "still held"}
	case trace.Unknown:
		if h.Overwritten {
			return output.Cell{Text: "overwritten"}
		}
		return output.Cell{Text: "not seen", Style: output.Faint}
	case trace.Deleted:
		end += " by " + text.Clean(who.Client{Addr: h.DeletedBy}.Host())
	}
	if !h.LateRelease.IsZero() {
		end += "; release " + text.Latency(h.LateRelease.Sub(h.End)) + " later"
	}
	return output.Cell{Text: end}
}
