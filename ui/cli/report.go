package cli

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/record"
	"dlock/ui/text"
	"dlock/ui/words"
)

// What a report lists at most: whoever reads it wants to see what happened, and
// the recording has the rest.
const (
	reportLocks    = 100
	reportDetails  = 20
	reportFindings = 200
	reportEvents   = 200
	reportShort    = 5
)

// report writes Markdown. What comes from outside is cleaned and escaped, so
// that it stays in its place on the page.
type report struct {
	b *bytes.Buffer
	// day is the layout of moments: with the date if there are several.
	day string
}

// writeReport writes the report of a recording of that name. notes say what is to be
// known of the recording itself; empty ones are left out.
func writeReport(b *bytes.Buffer, name text.Safe, notes []text.Safe, s *record.Summary) {
	r := report{b: b, day: "15:04:05"}
	if s.From.Format(time.DateOnly) != s.To.Format(time.DateOnly) {
		r.day = "2006-01-02 15:04:05"
	}
	r.line("# Locks: %s", inMarkdown(name))
	r.line("")
	if s.Looks == 1 {
		r.line("As it was at %s.", s.From.Format("2006-01-02 15:04:05 MST"))
	} else {
		r.line("From %s to %s (%s), seen in %s.", s.From.Format("2006-01-02 15:04:05 MST"), s.To.Format(r.day), text.Duration(s.To.Sub(s.From)), count(s.Looks, "look"))
	}
	for _, note := range notes {
		if note != "" {
			r.line("\n%s.", capital(inMarkdown(note)))
		}
	}
	r.target(s)
	r.overview(s)
	r.actions(s)
	r.nodes(s)
	r.findings(s)
	r.locks(s)
	r.holds(s)
	r.gaps(s)
}

func (r report) line(format string, args ...any) { fmt.Fprintf(r.b, format+"\n", args...) }

// heading begins a part of the report.
func (r report) heading(title string) { r.line("\n## %s\n", title) }

func (r report) table(titles ...string) {
	r.line("| %s |", strings.Join(titles, " | "))
	r.line("|%s", strings.Repeat(" --- |", len(titles)))
}

func (r report) row(cells ...string) { r.line("| %s |", strings.Join(cells, " | ")) }

// more says that a table has been cut.
func (r report) more(shown, all int) {
	if all > shown {
		r.line("\n%d more are in the recording.", all-shown)
	}
}

// inMarkdown is text of others in a page of ours: nothing in it is markup.
func inMarkdown(s text.Safe) string {
	var b strings.Builder
	for i, c := range string(s) {
		switch c {
		case ':':
			if !strings.HasPrefix(string(s[i:]), "://") {
				break // no link
			}
			b.WriteByte('\\')
		case '<':
			b.WriteString("&lt;")
			continue
		case '>':
			b.WriteString("&gt;")
			continue
		case '&':
			b.WriteString("&amp;")
			continue
		case '\\', '`', '*', '_', '[', ']', '|', '~', '$':
			b.WriteByte('\\')
		}
		b.WriteRune(c)
	}
	return b.String()
}

// reportKey is a key as it is printed elsewhere, as code.
func reportKey(key string) string {
	shown := string(text.Argument(key))
	if len(shown) > 200 {
		shown = string(text.CleanMax(key, 200))
	}
	ticks := "`"
	for strings.Contains(shown, ticks) {
		ticks += "`"
	}
	if len(ticks) > 1 {
		shown = " " + shown + " "
	}
	return ticks + strings.ReplaceAll(shown, "|", `\|`) + ticks
}

func (r report) who(owner, token string) string {
	return inMarkdown(cmp.Or(words.Voice{}.Who(owner, token), "?"))
}

func (r report) target(s *record.Summary) {
	r.line("\n%s.", deployment(s.Target))
	for _, t := range s.Before {
		r.line("\nBefore that other nodes were looked at: %s.", deployment(t))
	}
}

func deployment(t inspect.Target) string {
	var names []string
	for _, n := range t.Nodes {
		names = append(names, inMarkdown(text.Clean(n.Name))+" "+inMarkdown(text.Clean(n.Addr)))
	}
	if !t.OnRedis() {
		return t.Store.Name() + ": " + strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s, quorum %d: %s", capital(inMarkdown(text.Clean(string(t.Topology)))), t.Quorum, strings.Join(names, ", "))
}

func capital(s string) string {
	if s == "" {
		return "Nodes"
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

func (r report) overview(s *record.Summary) {
	locks, holds, handOvers, perhaps := 0, 0, 0, 0
	for _, l := range s.Locks {
		if l.Perhaps() {
			perhaps++
		} else if l.Count > 0 {
			locks, holds, handOvers = locks+1, holds+l.Count, handOvers+l.HandOvers
		}
	}
	r.heading("In short")
	r.line("* %s held %s, with %s", count(locks, "lock"), count(holds, "time"), count(handOvers, "hand-over"))
	if perhaps > 0 {
		r.line("* Not counted: %s", words.Unsure(perhaps))
	}
	for _, o := range s.Shortages[:min(reportShort, len(s.Shortages))] {
		which := "no lock"
		if s.Target.Topology == inspect.Cluster {
			which = "not every lock"
		}
		r.line("* **Too few nodes answered** %s: %d of %d, and %s, so %s could be taken or renewed", r.while(o.From, o.To, o.Over), o.Up, o.Of, needed(o.Needed), which)
	}
	for _, o := range s.Outages[:min(reportShort, len(s.Outages))] {
		r.line("* %s did not answer %s", inMarkdown(text.Clean(o.Node)), r.while(o.From, o.To, o.Over))
	}
	r.forgotten(s)
	serious := slices.DeleteFunc(slices.Clone(s.Findings), func(f record.Found) bool { return f.Severity != inspect.High })
	// Who was kept waiting is what a report is read for.
	slices.SortStableFunc(serious, func(a, b record.Found) int { return weightInShort(&b) - weightInShort(&a) })
	for _, f := range serious[:min(reportShort, len(serious))] {
		when := r.while(f.From, f.To, f.Over)
		if f.Once {
			when = "at " + f.From.Format(r.day)
		}
		if f.ID == inspect.WordBlocking {
			when += ". At the worst: **" + inMarkdown(text.CleanMax(f.Peak, 500)) + "**"
		}
		r.line("* %s: %s %s", r.about(&f), inMarkdown(text.Clean(f.ID)), when)
	}
	if more := max(0, len(s.Shortages)-reportShort) + max(0, len(s.Outages)-reportShort) + max(0, len(serious)-reportShort); more > 0 {
		r.line("* %s, see below", count(more, "more such thing"))
	}
	forced := 0
	for i := range s.Actions {
		if s.Actions[i].Forced() {
			forced++
		}
	}
	if forced > 0 {
		r.line("* %s by an operator", count(forced, "release"))
	}
	if vain := len(s.Actions) - forced; vain > 0 {
		r.line("* %s by an operator, in vain", count(vain, "release"))
	}
}

func weightInShort(f *record.Found) int {
	if f.ID == inspect.WordBlocking {
		return 1
	}
	return 0
}

// forgotten tells which locks were gone when nodes came back.
func (r report) forgotten(s *record.Summary) {
	n, keys := 0, []string{}
	for _, l := range s.Locks {
		if l.Forgotten {
			if n++; n <= reportShort {
				keys = append(keys, reportKey(l.Key))
			}
		}
	}
	if n > reportShort {
		keys = append(keys, "…")
	}
	least := ""
	if s.Missed > 0 {
		least = "at least "
	}
	if n > 0 {
		r.line("* **"+least+"%s gone when nodes came back**, whose holders may have worked on: %s", count(n, "held lock"), strings.Join(keys, ", "))
	}
}

// about is what a finding is about.
func (r report) about(f *record.Found) string {
	if f.Key != "" {
		return reportKey(f.Key)
	}
	return inMarkdown(text.Clean(strings.Join(f.Nodes, ", ")))
}

func (r report) actions(s *record.Summary) {
	if len(s.Actions) == 0 {
		return
	}
	r.heading("What operators did")
	r.table("When", "Lock", "Holder", "What")
	for _, e := range s.Actions[:min(reportEvents, len(s.Actions))] {
		r.row(e.At.Format(r.day), reportKey(e.Key), r.who(e.Owner, e.Token), inMarkdown(text.CleanMax(e.Text, 300)))
	}
	r.more(reportEvents, len(s.Actions))
}

func (r report) nodes(s *record.Summary) {
	if len(s.Outages) == 0 {
		return
	}
	r.heading("Nodes that did not answer")
	r.line("A silent node is asked again every few seconds only, so it may have been back a little earlier.\n")
	r.table("Node", "From", "For", "Why")
	for _, o := range s.Outages[:min(reportEvents, len(s.Outages))] {
		r.row(inMarkdown(text.Clean(o.Node))+" "+inMarkdown(text.Clean(o.Addr)), o.From.Format(r.day), r.lasted(o.To.Sub(o.From), o.Over), inMarkdown(text.CleanMax(o.Why, 300)))
	}
	r.more(reportEvents, len(s.Outages))
}

// while is when something was so, in a sentence.
func (r report) while(from, to time.Time, over bool) string {
	switch {
	case over:
		return "from " + from.Format(r.day) + " on for " + string(text.Duration(to.Sub(from)))
	case from.Equal(to):
		return "at the end"
	}
	return "from " + from.Format(r.day) + " to the end"
}

// lasted is how long something was so; what was so at the end may go on.
func (r report) lasted(d time.Duration, over bool) string {
	switch {
	case over:
		return string(text.Duration(d))
	case d == 0:
		return "seen at the end"
	}
	return string(text.Duration(d)) + ", to the end"
}

func (r report) findings(s *record.Summary) {
	if len(s.Findings) == 0 {
		return
	}
	r.heading("Findings")
	r.line("Each in the words in which it was told at first.\n")
	r.table("From", "For", "Severity", "About", "What", "Advice")
	for _, f := range s.Findings[:min(reportFindings, len(s.Findings))] {
		lasted := r.lasted(f.To.Sub(f.From), f.Over)
		if f.Once {
			lasted = "-"
		}
		r.row(f.From.Format(r.day), lasted, inMarkdown(text.Clean(string(f.Severity))), r.about(&f),
			inMarkdown(text.Clean(f.ID))+": "+inMarkdown(text.CleanMax(f.Text, 500)), inMarkdown(text.CleanMax(f.Advice, 500)))
	}
	r.more(reportFindings, len(s.Findings))
}

func (r report) locks(s *record.Summary) {
	if len(s.Locks) == 0 {
		return
	}
	r.heading("Locks")
	r.line("Those in trouble first, then by the longest hold.\n")
	r.table("Lock", "Held", "In all", "Longest", "By", "Hand-overs", "Worst finding")
	for _, l := range s.Locks[:min(reportLocks, len(s.Locks))] {
		held, all, longest, by := "-", "-", "-", "-"
		if l.Count > 0 {
			held, all = count(l.Count, "time"), string(words.Lasted(l.Total, l.Longer, l.Shorter))
			longest, by = r.holdFor(l.Longest), r.who(l.Longest.Owner, l.Longest.Token)
		}
		key, worst := reportKey(l.Key), inMarkdown(text.Clean(l.Worst.ID))
		if l.Perhaps() {
			key, worst = key+" (perhaps a lock)", ""
		}
		r.row(key, held, all, longest, by, fmt.Sprint(l.HandOvers), worst)
	}
	r.more(reportLocks, len(s.Locks))
}

// holdFor is how long a hold lasted, as far as was seen.
func (r report) holdFor(h record.Hold) string {
	return string(words.Lasted(h.For(), h.Longer(), h.Late))
}

// holds lists who held the locks that are worth it, one after the other.
func (r report) holds(s *record.Summary) {
	shown := 0
	for _, l := range s.Locks {
		if shown == reportDetails || !l.Acted && !l.Forgotten && (l.Worst.ID == "" || l.Perhaps()) {
			break // those in trouble come first
		}
		if len(l.Holds) == 0 {
			continue
		}
		if shown == 0 {
			r.heading("Who held the locks in trouble")
		}
		shown++
		r.line("### %s\n", reportKey(l.Key))
		if l.Count > len(l.Holds) {
			r.line("The last %d of %s.\n", len(l.Holds), count(l.Count, "hold"))
		}
		r.table("From", "For", "Holder", "Ended")
		for _, h := range l.Holds {
			r.row(h.From.Format(r.day), r.holdFor(h), r.who(h.Owner, h.Token), inMarkdown(words.HowEnded(h.Ended, h.Text)))
		}
		r.line("")
	}
}

func (r report) gaps(s *record.Summary) {
	if len(s.Gaps) == 0 && s.Missed == 0 {
		return
	}
	r.heading("What was not seen")
	for _, e := range s.Gaps[:min(reportEvents, len(s.Gaps))] {
		r.line("* %s: %s", e.At.Format(r.day), inMarkdown(text.CleanMax(e.Text, 300)))
	}
	if s.Missed > 0 {
		r.line("* %s happened and were not recorded", count(int(s.Missed), "event"))
	}
	r.more(reportEvents, len(s.Gaps))
}
