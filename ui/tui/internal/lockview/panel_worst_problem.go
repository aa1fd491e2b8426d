package lockview

import (
	"cmp"
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// The cursor may rest on a healthy row, as it does after a release. The panel then points to the worst problem
// elsewhere, so that it does not suggest that all is well.

// concern says whether the lock or group that a panel describes has a problem, has only advice, or needs no action. It
// decides how [infoPanel.pointTo] mentions a problem elsewhere.
type concern uint8

const (
	// isTrouble is for the panel of a problem, and for the summary. Neither mentions a problem elsewhere.
	isTrouble concern = iota
	hasAdvice
	needsNoAction
)

func concernOf(v screen.Verdict) concern {
	switch {
	case v.Lock.Status().Problem():
		return isTrouble
	case v.NeedsNoAction, v.Action.Text == "":
		return needsNoAction
	}
	return hasAdvice
}

// worstProblem is the lock with the most severe problem, chosen among all locks, including those that the filter hides.
type worstProblem struct {
	lock     *inspect.Lock // nil if no lock has a problem
	isHidden bool          // the filter hides the lock
}

func (f *folder) worstProblem(locks []*inspect.Lock, matching []int) worstProblem {
	members := f.members.Values
	at := func(i int) worstProblem { return worstProblem{locks[i], !slices.Contains(matching, i)} }
	for _, i := range f.ranked {
		if members[i].problem && locks[i].Status().Problem() {
			return at(i)
		}
	}

	// Some locks with a problem are not in f.ranked, because dlock why does not list them. An example is a split vote
	// that racing clients explain. Pick the worst of those by status.
	worst := -1
	for i := range members {
		isWorse := members[i].problem && (worst < 0 || members[i].statusRank < members[worst].statusRank)
		if isWorse && locks[i].Status().Problem() {
			worst = i
		}
	}
	if worst < 0 {
		return worstProblem{}
	}
	return at(worst)
}

// trouble is a sentence for the panel about a deployment's worst problem. For a lock's problem (isOfLock), it names the
// status, the lock, and the key to press to reach the lock's row. Otherwise it has the summary's status word and
// advice. Its text is empty if nothing is wrong.
type trouble struct {
	words.Fact
	isOfLock bool
}

// troubleOf returns the deployment's worst problem, which the panel would describe if no row were selected.
func (v *View) troubleOf(sc *screen.Context) trouble {
	where := fn.OnlyIf(sc.Merged, " in "+sc.Deployment)
	if v.worst.lock != nil && !v.summaryComesFirst(sc.Snap) {
		return trouble{Fact: v.worst.fact(sc, where), isOfLock: true}
	}
	summary := sc.Summary()
	if isCalm(summary) {
		return trouble{}
	}
	what := summary.Head.Label + where
	if summary.Do.Text == "" {
		return trouble{Fact: words.Fact{Text: what + "."}}
	}
	return trouble{Fact: words.Fact{
		Text:  what + ". " + summary.Do.Text,
		Short: what + ". " + cmp.Or(summary.Do.Short, "Press esc for the summary."),
	}}
}

func (p worstProblem) fact(sc *screen.Context, where text.Safe) words.Fact {
	const longest = 30
	key := sc.TruncateMiddle(screen.Live.Key(p.lock.ID.Key), longest)
	what := words.StatusWord(p.lock.Status()) + " on " + key + where
	others := sc.Counts.Trouble - 1
	more := fn.OnlyIf(others > 0, ", and "+words.Plural(others, "more problem", "more problems"))
	how := sc.NextProblem
	if p.isHidden {
		how = "press esc to clear the filter"
	}
	return words.Fact{Text: words.Join(": ", what+more, how) + ".", Short: words.Join(": ", what, how) + "."}
}

// pointTo mentions t, the worst problem elsewhere, in the panel. If the selected row needs no action, t becomes the
// panel's advice. If the row has advice but no problem, t gets an extra line, provided that t is about a lock.
func (p *infoPanel) pointTo(t trouble) {
	switch {
	case t.Text == "":
	case p.concern == needsNoAction:
		p.brief.Do = words.Fact{Kind: words.FactAction, Label: "action", Text: t.Text, Short: t.Short}
		p.leastAction = ""
	case p.concern == hasAdvice && t.isOfLock:
		t.Label = "elsewhere"
		p.brief.Facts = slices.Insert(p.brief.Facts, 0, t.Fact)
	}
}
