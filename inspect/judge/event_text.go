package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dlock/inspect/internal/timetext"
)

// Recordings of 0.21.0 and earlier have the reason of most events only in their text. The parser must stay,
// with each wording that those files contain, so that they open whole. Only this file writes and reads the text.

const (
	unseen       = "at some time in the last "
	handedFrom   = "from "
	anotherToken = "another token"
	restDeleted  = "the remaining copies were deleted"
	cameBack     = " came back without it"
	afterRestart = " after a restart"
	cannotRead   = "dlock cannot read this node: "
	forceRelease = "force-release: "
	undone       = "undo: "
	sentBy       = "; sent by "
)

// clause has the wordings of a cause. The first one is written; recordings may contain any of them.
type clause struct {
	cause    Cause
	wordings []string
}

var splitOver = clause{CauseSplitOver, []string{"split resolved", "the split is over"}}

const expectedExpiry = CauseAfterExpiry | CauseExpected

// lastClauses end a text, in this order.
var lastClauses = []clause{
	{CauseHot, []string{
		"hot: holder changes faster than dlock refreshes; acquisitions are not listed until one lasts longer",
		"hot: changes hands faster than dlock reads it; its holds are not listed until one lasts longer",
	}},
	{CauseEvicted, []string{"possibly evicted; the holder may still be working"}},
	{CauseEvicted | CauseNotified, []string{"evicted; the holder may still be working"}},
	{CauseLost | CauseFlushed, []string{"the database was flushed; the holder may still be working"}},
	{CauseAfterLoss, []string{
		"the previous holder was not seen releasing it, so it may still be working",
		"no release was seen of the previous holder, so it may still be working",
	}},
	{CauseMaybeRenewed, []string{"expired and reacquired, or renewed at the last moment"}},
	{CauseAfterExpiry, []string{"the previous holder's TTL expired, so it may still be working"}},
	{expectedExpiry, []string{"the previous hold expired"}},
}

// Text formats the reason for an event of this kind.
func (r Reason) Text(kind EventKind) string {
	switch kind {
	case NodeFell, NodeWentUp:
		return r.only(CauseUnreadable, cannotRead) + r.Note + r.only(CauseRestart, afterRestart)
	case Operator:
		return strings.TrimSuffix(cmp.Or(r.only(CauseUndo, undone), forceRelease)+r.outcome()+sentBy+r.Operator, sentBy)
	}
	var text string
	if r.Unseen > 0 {
		text = unseen + timetext.Rounded(r.Unseen)
	}
	if kind == HandedOver && !r.Has(CauseHot) {
		text = clauses(text, handedFrom+cmp.Or(r.From, anotherToken))
	}
	text = clauses(text, r.only(CauseSplitOver, splitOver.wordings[0]), r.Note, r.only(CauseRestDeleted, restDeleted))
	if r.Failover != nil {
		text = clauses(text, r.Failover.String())
	}
	if r.Has(CauseLost) && !r.Has(CauseFlushed) {
		text = clauses(text, list(r.LostOn)+cameBack)
	}
	for _, c := range lastClauses {
		toldAsExpected := c.cause == CauseAfterExpiry && r.Has(CauseExpected)
		toldAsNotified := c.cause == CauseEvicted && r.Has(CauseNotified)
		superseded := toldAsExpected || toldAsNotified
		if r.Cause&c.cause == c.cause && !superseded {
			text = clauses(text, c.wordings[0])
		}
	}
	return text
}

func (f Failover) String() string { return "failover " + f.route() }

func (f Failover) route() string {
	if f.From == f.To {
		return "behind " + f.To
	}
	return "from " + f.From + " to " + f.To
}

func (r Reason) outcome() string { return clauses(r.only(CauseForced, string(OutReleased)), r.Note) }

func (r Reason) only(c Cause, text string) string {
	if r.Has(c) {
		return text
	}
	return ""
}

// clauses joins the parts that are not empty.
func clauses(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "; ")
}

// parseText is the inverse of [Reason.Text]. A live view runs it for thousands of plain events in each frame,
// so it does not allocate for those, and returns at once for the usual release, which has no text.
func parseText(kind EventKind, text string) Reason {
	r := Reason{Note: text}
	if text == "" {
		return r
	}
	switch kind {
	case NodeFell:
		r.take(CauseUnreadable, strings.CutPrefix, cannotRead)
	case NodeWentUp:
		r.take(CauseRestart, strings.CutSuffix, afterRestart)
	case Operator:
		r.parseOperator()
	case Taken, Released, Ended, HandedOver, WentSplit, WentNoTTL:
		r.parseEnd(kind)
		r.parseStart(kind)
	}
	return r
}

// take removes the first of the wordings that cut finds in the note, and adds the cause.
func (r *Reason) take(c Cause, cut func(s, affix string) (string, bool), wordings ...string) bool {
	for _, wording := range wordings {
		if rest, found := cut(r.Note, wording); found {
			r.Cause = r.Cause | c
			r.Note = rest
			return true
		}
	}
	return false
}

func cutFirstClause(s, clause string) (string, bool) {
	first, rest, _ := strings.Cut(s, "; ")
	return rest, first == clause
}

func cutLastClause(s, clause string) (string, bool) {
	rest, found := strings.CutSuffix(s, clause)
	if !found {
		return s, false
	}
	rest, whole := strings.CutSuffix(rest, "; ")
	return rest, whole || rest == ""
}

func (r *Reason) parseOperator() {
	if note, operator, found := strings.CutLast(r.Note, sentBy); found {
		r.Operator = operator
		r.Note = note
	}
	if r.take(0, strings.CutPrefix, forceRelease) {
		r.take(CauseForced, cutFirstClause, string(OutReleased))
		return
	}
	if !r.take(CauseUndo, strings.CutPrefix, undone) {
		return
	}
	if strings.HasPrefix(r.Note, "restored") || strings.HasPrefix(r.Note, string(OutPutBack)) {
		// Older recordings count a single node.
		r.Cause = r.Cause | CauseRestored
		r.Note = strings.TrimSuffix(r.Note, " on 1 of 1 nodes")
	}
}

func (r *Reason) parseEnd(kind EventKind) {
	// An iterator's closure would move each Reason to the heap.
	for i := len(lastClauses) - 1; i >= 0; i-- {
		r.take(lastClauses[i].cause, cutLastClause, lastClauses[i].wordings...)
	}
	rest, lost := strings.CutSuffix(r.Note, cameBack)
	nodes := rest
	if _, last, found := strings.CutLast(rest, "; "); found {
		nodes = last
	}
	// A handover begins with the previous holder, whose name can be anything.
	if !lost {
		return
	}
	if kind == Released || kind == HandedOver && !strings.HasPrefix(nodes, handedFrom) {
		r.take(CauseLost, cutLastClause, nodes+cameBack)
		r.take(CauseRestDeleted, cutLastClause, restDeleted)
		r.LostOn = strings.Split(strings.Replace(nodes, " and ", ", ", 1), ", ")
	}
}

func (r *Reason) parseStart(kind EventKind) {
	if r.take(0, strings.CutPrefix, unseen) {
		var ago string
		ago, r.Note, _ = strings.Cut(r.Note, "; ")
		r.Unseen, _ = time.ParseDuration(ago)
	}
	r.take(CauseSplitOver, cutFirstClause, splitOver.wordings...)
	// Older recordings name an unnamed etcd holder by its lease.
	if kind == HandedOver && r.take(0, strings.CutPrefix, handedFrom) {
		r.From = r.Note
		r.Note = ""
		if r.From == anotherToken || strings.HasPrefix(r.From, "the lease ") {
			r.From = ""
		}
	}
}
