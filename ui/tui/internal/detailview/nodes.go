package detailview

import (
	"cmp"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// addVotes adds the count of votes, and each node's reply.
func addVotes(sc *screen.Context, p *draw.Page, l *inspect.Lock) {
	if l.Votes.Of > 1 && l.State != inspect.Expired {
		p.Field("VOTES", words.Tally(l))
	}
	if l.OnRedis() && len(l.Copies) > 0 {
		p.Add(copiesTable(sc, l, p.Width)...)
	}
}

// copiesTable is one row per node.
func copiesTable(sc *screen.Context, l *inspect.Lock, w int) []string {
	addr := make(map[string]string)
	for _, n := range sc.Target().Nodes {
		addr[n.Name] = n.Addr
	}
	const wide = 100
	addressWidth := 20
	if w >= wide {
		addressWidth = 26
	}
	tokenTitle := text.Safe("VALUE")
	if l.IsCertain() {
		tokenTitle = "TOKEN"
	}
	tokenWidth := 10
	if w >= wide {
		tokenWidth = 14
	}
	t := draw.Table[inspect.Copy]{Kit: &sc.Kit, Width: w, Columns: []draw.Column[inspect.Copy]{
		{Title: "NODE", Width: 5, Most: 12, Pad: 1, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			return sc.Plain, text.CleanMax(c.Node, 40)
		}},
		{Title: "ADDRESS", Width: addressWidth, Pad: 1, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			return sc.Dim, text.CleanMax(addr[c.Node], 80)
		}},
		{Title: "REPLY", Width: 8, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			st, _ := sc.AnswerGlyph(c.Answer)
			answer, _, _ := sc.Voice().Copy(l, &c, sc.Now)
			return st, answer
		}},
		{Title: tokenTitle, Hide: len(l.Copies) == 1 && len(l.Owners) == 1, Before: 1,
			Width: tokenWidth, Pad: 1, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
				_, token, _ := sc.Voice().Copy(l, &c, sc.Now)
				return sc.Plain, cmp.Or(token, "-")
			}},
		{Title: "TTL", Width: 6, Align: draw.Right, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			_, _, ttl := sc.Voice().Copy(l, &c, sc.Now)
			return sc.Plain, ttl
		}},
		{Title: "LATENCY", From: wide, Width: 9, Align: draw.Right, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			if c.RTT > 0 && c.Answer != inspect.AnswerUnreachable {
				return sc.Dim, text.Latency(c.RTT)
			}
			return sc.Dim, "-"
		}},
		{
			Title: "SAMPLED",
			From:  wide,
			Width: 12,
			Align: draw.Right,
			Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
				age := words.Ago(sc.Now, c.SampledAt)
				if c.SampledAt.IsZero() {
					age = "never"
				}
				return sc.Dim, sc.Truncate(age, 10)
			},
		},
		{Title: "LAST CHANGE", Before: 2, Align: draw.Rest, Cell: func(c inspect.Copy) (draw.Style, text.Safe) {
			// One node does not tell whether the lock was given back or lost.
			what := words.LiveEventName(c.Change)
			if c.Change == inspect.Released {
				what = "gone"
			}
			return sc.Plain, fn.OnlyIf(what != "", words.Clock(c.ChangedAt, false)+" "+what)
		}},
	}}

	lines := []string{t.Fit(l.Copies).Head().String()}
	for _, c := range l.Copies {
		row := t.Row(draw.NewLine(w), c)
		failure := words.Prose(c.Error)
		after := fn.OnlyIf(failure != "" && c.Change != "", "  ") + failure
		if text.Width(after) <= row.Room() {
			lines = append(lines, row.Add(sc.Plain, after).String())
			continue
		}
		lines = append(lines, row.String())
		lines = append(lines, draw.Hanging(draw.NewLine(w), t.Columns[0].Width+1, sc.Plain, failure)...)
	}
	return lines
}
