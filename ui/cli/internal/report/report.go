package report

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/output"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Limits that keep a report readable; the recording has the rest.
const (
	maxLocks      = 100
	maxDetails    = 20
	maxFindings   = 200
	maxEvents     = 200
	maxInOverview = 5
)

// report writes Markdown. What comes from outside is cleaned and escaped, so
// that it stays in its place on the page.
type report struct {
	b *bytes.Buffer
	// day is the layout of moments: with the date if there are several.
	day string
	// start is when the recording begins.
	start time.Time
	// audited says that an audit file was read.
	audited bool
	masks   masks
}

// Write writes the report of a recording of that name. notes say what is to be
// known of the recording itself; empty ones are left out.
func Write(b *bytes.Buffer, name text.Safe, notes []shared.Text, s *record.Summary, audited bool) {
	r := report{b: b, day: "15:04:05", start: s.From, audited: audited, masks: masksOf(s)}
	if s.From.Format(time.DateOnly) != s.To.Format(time.DateOnly) {
		r.day = "2006-01-02 15:04:05"
	}

	r.line("# Locks: %s", own(name))
	r.line("")
	if s.Looks == 1 {
		r.line("Snapshot at %s.", s.From.Format("2006-01-02 15:04:05 MST"))
	} else {
		r.line("From %s to %s (%s), %s.", s.From.Format("2006-01-02 15:04:05 MST"), s.To.Format(r.day),
			text.Duration(s.To.Sub(s.From)), output.Count(s.Looks, "snapshot"))
	}
	for _, note := range notes {
		if note.String() != "" {
			r.line("\n%s.", capital(inMarkdown(note)))
		}
	}

	s = lockBugsFirst(withoutGuessedWaiters(s))
	r.target(s)
	r.overview(s)
	r.stuckHolds(s)
	r.waits(s)
	r.tracedClients(s)
	r.nodes(s)
	r.actions(s)
	r.findings(s)
	r.locks(s)
	r.holds(s)
	r.gaps(s)
}

func (r report) line(format string, args ...any) { fmt.Fprintf(r.b, format+"\n", args...) }

func (r report) heading(title string) { r.line("\n## %s\n", title) }

func (r report) table(titles ...string) {
	r.line("| %s |", strings.Join(titles, " | "))
	r.line("|%s", strings.Repeat(" --- |", len(titles)))
}

func (r report) row(cells ...string) { r.line("| %s |", strings.Join(cells, " | ")) }

// more says that a table is truncated.
func (r report) more(shown, all int) {
	if all > shown {
		r.line("\nThe recording has %d more.", all-shown)
	}
}

func (r report) target(s *record.Summary) {
	r.line("\n%s.", deployment(s.Target))
	for _, t := range s.Before {
		r.line("\nPreviously monitored: %s.", deployment(t))
	}
}

func deployment(t inspect.Target) string {
	var names []string
	for _, n := range t.Nodes {
		names = append(names, own(text.Clean(n.Name))+" "+own(text.Clean(n.Addr)))
	}
	if !t.OnRedis() {
		return t.Store.Name() + ": " + strings.Join(names, ", ")
	}
	kind := capital(own(text.Clean(string(t.Topology))))
	switch t.Topology {
	case inspect.Single:
		kind = "Standalone server"
	case inspect.Cluster, inspect.Sentinel: // each lock is on one primary
	default:
		kind += fmt.Sprintf(", quorum %d", t.Quorum)
	}
	return kind + ": " + strings.Join(names, ", ")
}

func capital(s string) string {
	if s == "" {
		return "Nodes"
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// about names the lock or nodes that a finding is about.
func (r report) about(f *record.Found) string {
	if f.Key != "" {
		return keyInMarkdown(f.Key)
	}
	return own(text.Clean(strings.Join(f.Nodes, ", ")))
}

// onlyStarted reports whether a finding is about a start that is not known to be a restart.
// Both have the same finding ID.
func onlyStarted(f *record.Found) bool {
	return f.ID == evidence.FindingRestarted && !f.Restart
}

func (r report) waits(s *record.Summary) {
	rows := 0
	for _, w := range s.Waits {
		for _, one := range w.Waiters {
			rows++
			if rows == 1 {
				r.heading("Longest waits")
				r.table("Lock", "Waiter", "Start", "Duration", "Outcome")
			}
			if rows <= maxLocks {
				r.row(keyInMarkdown(w.Key), r.who(w.Key, one.Owner, one.Token), r.clock(one.From),
					string(words.Lasted(one.For(), one.Longer(), one.Late)), r.waitEnd(s, one))
			}
		}
	}
	r.more(maxLocks, rows)
}

func (r report) waitEnd(s *record.Summary, w record.Hold) string {
	switch w.Ended {
	case inspect.Taken:
		if w.Late {
			return "acquired the lock during a gap, at " + r.clock(w.To) + " or earlier"
		}
		return "acquired the lock at " + r.clock(w.To) + unseenStart(s, record.Hold{From: w.To})
	case inspect.Gap:
		return "last seen waiting at " + r.clock(w.To) + ", before a gap"
	case "":
		return "still waiting at the end"
	}
	return "left the queue at " + r.clock(w.To) + "; not seen holding the lock"
}

// clock adds the date to a time from another day, such as the start of an old hold.
func (r report) clock(at time.Time) string {
	if at.Format(time.DateOnly) != r.start.Format(time.DateOnly) {
		return at.Format(time.DateTime)
	}
	return at.Format(r.day)
}

func (r report) actions(s *record.Summary) {
	if len(s.Releases) == 0 {
		return
	}
	r.heading("Operator actions")
	r.table("Sent", "Lock", "Holder", "Operator", "Reason", "Outcome")
	shown := examples(s.Releases, releaseTopic(s))
	shown = shown[:min(maxEvents, len(shown))]
	for _, e := range shown {
		holder := r.who(e.Key, e.Owner, e.Token)
		outcome := r.masks.sentence(r.masks.withHolders(e.Key).Sentence(e.Outcome), 300)
		if !e.Seen {
			holder += " (not in the recording)"
		}
		if e.Undo {
			outcome = "undo: " + outcome
		}
		r.row(r.clock(e.At), keyInMarkdown(e.Key), holder,
			cmp.Or(r.prose(e.Key, e.Operator), "unknown"), cmp.Or(r.prose(e.Key, e.Reason), "-"), outcome)
	}
	r.more(len(shown), len(s.Releases))
}

func (r report) nodes(s *record.Summary) {
	if len(s.Outages) == 0 {
		return
	}
	if slices.ContainsFunc(s.Outages, func(o record.Outage) bool { return o.Unreadable }) {
		r.heading("Unreadable nodes")
	} else {
		r.heading("Unreachable nodes")
	}
	r.line("An unreachable node is retried only every few seconds, so it may have recovered slightly earlier.\n")
	r.table("Node", "Start", "Duration", "Reason")
	for _, o := range s.Outages[:min(maxEvents, len(s.Outages))] {
		r.row(own(text.Clean(o.Node))+" "+own(text.Clean(o.Addr)), o.From.Format(r.day),
			r.lasted(o.To.Sub(o.From), o.Over, o.Cut), r.prose("", o.Why))
	}
	r.more(maxEvents, len(s.Outages))
}

// while is when something was so, in a sentence.
func (r report) while(from, to time.Time, over, cut bool) string {
	switch {
	case cut:
		return "from " + r.clock(from) + " until a gap began at " + r.clock(to)
	case over:
		return "from " + from.Format(r.day) + " for " + string(text.Duration(to.Sub(from)))
	case from.Equal(to):
		return "at the end"
	}
	return "from " + from.Format(r.day) + " to the end"
}

// lasted is how long something was so; what was so at the end may go on.
func (r report) lasted(d time.Duration, over, cut bool) string {
	switch {
	case cut:
		return string(text.Duration(d)) + ", until a gap"
	case over:
		return string(text.Duration(d))
	case d == 0:
		return "seen at the end"
	}
	return string(text.Duration(d)) + ", to the end"
}

func (r report) findings(s *record.Summary) {
	listed := slices.DeleteFunc(slices.Clone(s.Findings), func(f record.Found) bool { return duringShortage(s, &f) })
	if len(listed) == 0 {
		return
	}

	r.heading("Findings")
	r.line("Each finding is shown as of its start time, and once for each group of locks.\n")
	r.table("Start", "Duration", "Severity", "Subject", "Finding", "Action")
	distinct := sameFindings(s, listed)
	for _, same := range distinct[:min(maxFindings, len(distinct))] {
		f := same[0]
		lasted := r.lasted(f.To.Sub(f.From), f.Over, f.Cut)
		if f.Once {
			lasted = "-"
		}
		// What was said at first would seem to hold for as long as the finding did.
		if f.Growing {
			f.Text = fmt.Sprintf("%s Their number grew until %s, to %d.", f.Undated, r.clock(f.Grew), f.Most)
		}
		if len(f.Alike) > 0 {
			f.Text += " Also found on " + strings.Join(f.Alike, ", ") + "."
		}
		id := findingName(f.Finding) + ": "
		if onlyStarted(&f) {
			id = ""
			f.Text += " This may have been its first start."
			if f.Advice != "" {
				f.Advice = "Only if it was a restart: " + f.Advice
			}
		}
		masked := r.masks.withHolders(f.Key)
		r.row(f.From.Format(r.day), lasted, own(text.Clean(string(f.Severity))),
			r.about(&f)+r.recurrence(s, same),
			id+r.masks.sentence(masked.Sentence(f.Text), 500), r.masks.sentence(masked.Sentence(f.Advice), 500))
	}
	r.more(maxFindings, len(distinct))
}
