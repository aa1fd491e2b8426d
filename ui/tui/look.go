package tui

import (
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/tui/draw"
)

// kit is a draw.Kit that also knows how locks, nodes and events look.
type kit struct{ draw.Kit }

// newKit chooses styles and glyphs.
func newKit(c Config, getenv func(string) string) (*kit, error) {
	k, err := draw.NewKit(c.Theme, draw.DetectDepth(getenv), c.ASCII || draw.ASCIILocale(getenv) || text.AmbiguousWide())
	return &kit{k}, err
}

// Themes returns the names that Config.Theme may have.
func Themes() []string { return draw.Themes() }

// answer is the look and the glyph of one node's answer.
func (k *kit) answer(a inspect.Answer) (draw.Style, text.Safe) {
	switch a {
	case inspect.AnswerHeld:
		return k.Calm, k.Glyph.This
	case inspect.AnswerOther:
		return k.Other, k.Glyph.Other
	case inspect.AnswerFree:
		return k.Dim, k.Glyph.Free
	case inspect.AnswerUnreachable:
		return k.Weak, k.Glyph.Silent
	case inspect.AnswerReplica:
		return k.Weak, k.Glyph.Leftover // as for the node itself
	}
	return k.Weak, k.Glyph.Unknown
}

func (sc *scene) nodeGlyph(s inspect.NodeState) (text.Safe, draw.Style) {
	switch s {
	case inspect.NodeUp:
		return sc.Glyph.This, sc.Calm
	case inspect.NodeReplica:
		return sc.Glyph.Leftover, sc.Weak
	case inspect.NodeDown:
		return sc.Glyph.Silent, sc.Weak
	case inspect.NodeDenied:
		return sc.Glyph.Unknown, sc.Weak
	default:
		return sc.Glyph.Dot, sc.Dim
	}
}

// maxStrip is how many nodes get a glyph each in a table's row.
const maxStrip = 9

// strip adds the vote strip: one glyph per node, in the configured order. What a
// replica stores is its master's, and no vote.
func strip(sc *scene, ln *draw.Line, l *inspect.Lock) {
	if len(l.Copies) > maxStrip {
		return
	}
	t := target(sc)
	for i := range l.Copies {
		a := l.Copies[i].Answer
		if a == inspect.AnswerHeld && t.Topology == inspect.Redlock && i < len(t.Nodes) && t.Nodes[i].State == inspect.NodeReplica {
			a = inspect.AnswerReplica
		}
		ln.Add(sc.answer(a))
	}
}

// fraction is how much of the longest life seen is left; ok is false where
// there is nothing to draw.
func fraction(l *inspect.Lock, now time.Time) (float64, bool) {
	d, ok := l.Ends().Remaining(now)
	if !ok || l.FullTTL <= 0 || l.State == inspect.Expired {
		return 0, false
	}
	return min(1, float64(d)/float64(l.FullTTL)), true
}

// badge is how a lock's condition is told: a word, a glyph and a style.
type badge struct {
	word  text.Safe
	glyph text.Safe
	style draw.Style
}

// flagOrder is worst first; the flags a healthy lock has do not count.
var flagOrder = []inspect.Flag{inspect.NoExpiry, inspect.Stuck, inspect.Expiring, inspect.Leftover, inspect.Degraded}

func (k *kit) flagBadge(f inspect.Flag) badge {
	switch f {
	case inspect.NoExpiry:
		return badge{"NO-EXPIRY", k.Glyph.NoExpiry, k.Warn}
	case inspect.Stuck:
		return badge{"STUCK", k.Glyph.Stuck, k.Warn}
	case inspect.Expiring:
		return badge{"EXPIRING", k.Glyph.Expiring, k.Soon}
	case inspect.Leftover:
		return badge{"LEFTOVER", k.Glyph.Leftover, k.Weak}
	case inspect.Degraded:
		return badge{"DEGRADED", k.Glyph.Degraded, k.Weak}
	default:
		return badge{cleanText(strings.ToUpper(string(f))), k.Glyph.Held, k.Weak}
	}
}

func (k *kit) stateBadge(s inspect.State) badge {
	switch s {
	case inspect.Held:
		return badge{"HELD", k.Glyph.Held, k.Calm}
	case inspect.Split:
		return badge{"SPLIT", k.Glyph.Split, k.Alarm}
	case inspect.Partial:
		return badge{"PARTIAL", k.Glyph.Partial, k.Weak}
	case inspect.Unknown:
		return badge{"UNKNOWN", k.Glyph.Unknown, k.Weak}
	default:
		return badge{"EXPIRED", k.Glyph.Gone, k.Dim}
	}
}

// badge is what a row says in its first column: the state, or, of a lock that
// is held, the worst that is to be said about it.
func (k *kit) badge(l *inspect.Lock) badge {
	if l.State == inspect.Held || l.State == inspect.Partial && l.Has(inspect.NoExpiry) {
		for _, f := range flagOrder {
			if l.Has(f) {
				return k.flagBadge(f)
			}
		}
	}
	return k.stateBadge(l.State)
}

// rowBadge is badge, with how it ended for a lock that is gone.
func (sc *scene) rowBadge(l *inspect.Lock) badge {
	b := sc.badge(l)
	if l.Companion != nil {
		return badge{"NO LOCK", sc.Glyph.Leftover, sc.Weak}
	}
	if l.State == inspect.Expired {
		switch kind, end := lastEnd(sc.snap, l); {
		case end != nil && end.Forgotten():
			b.word, b.style = "LOST", sc.Weak
		case kind == inspect.Released:
			b.word = "RELEASED"
		case kind == inspect.Operator:
			b.word = "FORCED"
		}
	}
	return b
}

func (k *kit) eventStyle(e *inspect.Event) draw.Style {
	if e.Kind == inspect.Released && e.Forgotten() {
		return k.Weak
	}
	switch e.Kind {
	case inspect.WentSplit, inspect.Operator:
		return k.Strong
	case inspect.LostNode, inspect.WentNoTTL, inspect.NodeFell, inspect.Gap, inspect.Ended:
		return k.Weak
	case inspect.Renewed:
		return k.Dim
	default:
		return k.Plain
	}
}

// severity is the look and the word of a severity.
func (k *kit) severity(s inspect.Severity) (draw.Style, text.Safe) {
	switch s {
	case inspect.High:
		return k.Alarm, "HIGH"
	case inspect.Medium:
		return k.Weak, "MEDIUM"
	default:
		return k.Dim, "NOTE"
	}
}
