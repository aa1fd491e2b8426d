package democmd

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dlock/demo"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

func (t results) write(w io.Writer) error {
	var b strings.Builder
	ran := time.Duration(t.DurationMS) * time.Millisecond
	fmt.Fprintf(&b, "%s for %s: %s, %s, %s, %s, TTL %s, seed %d\n", t.Scenario, string(text.Duration(ran)),
		output.Count(len(t.Nodes), t.Kind+" node"), output.Count(t.Workers, "worker"),
		output.Count(t.Resources, "lock"), t.Store,
		text.Exact(time.Duration(t.TTLMS)*time.Millisecond), t.Seed)

	if t.Weather != "" {
		fmt.Fprintf(&b, "%s\n", wrapAt("default faults, the same in every mode: "+t.Weather, 2))
	}
	if t.SharedLocker {
		b.WriteString("all workers share one locker, like the goroutines of one process\n")
	}
	if !t.SameFaults {
		b.WriteString("not comparable: the script is longer than --duration, so each mode got different faults\n")
	}

	sale := slices.ContainsFunc(t.Modes, func(m demoModeJSON) bool { return m.Sale != nil })
	if !sale {
		t.writeApproaches(&b)
	}
	if !t.oneSale {
		t.writeDetails(&b)
	}
	if sale {
		t.writeSales(&b)
	}

	for i, m := range t.LeftOut {
		why := m.Why
		hasSameBase := func(x demoLeftOutJSON) bool { return demo.Mode(x.Mode).Base() == demo.Mode(m.Mode).Base() }
		if first := slices.IndexFunc(t.LeftOut, hasSameBase); first < i {
			why = "see " + t.LeftOut[first].Mode
		}
		fmt.Fprintf(&b, "%s\n", wrapAt(m.Mode+": skipped: "+why, 2))
	}
	t.writeVerdict(&b)
	_, err := io.WriteString(w, b.String())
	return err
}

func (t results) writeDetails(b *strings.Builder) {
	modes := t.Modes
	if len(modes) > modesAbreast {
		writeMetrics(b, modes[:(len(modes)+1)/2])
		b.WriteByte('\n')
		modes = modes[(len(modes)+1)/2:]
	}
	writeMetrics(b, modes)

	for _, m := range t.Modes {
		printNote := func(s string) { fmt.Fprintf(b, "%s\n", wrapAt(m.Mode+": "+s, 2)) }
		info, _ := demo.Mode(m.Mode).Info()
		isUnfenced := info.Locks() && !info.Fenced
		if isUnfenced && m.LostUpdates > 0 && m.Sale == nil {
			printNote("lost updates: a worker wrote after losing its lock, and the database does not check fencing tokens")
		}
		if m.Shortfall != "" && t.Weather == "" { // the default faults stall every lock
			printNote(strings.TrimSuffix(m.Shortfall+": "+m.Why, ": "))
		}
		if len(m.Voided) > 0 {
			printNote("its guarantee does not cover " + strings.Join(m.Voided, ", "))
		}
	}

	if len(t.Events) > 0 {
		b.WriteString("events:\n")
	}
	for _, e := range t.Events {
		fmt.Fprintf(b, "%9s  %s\n", fmt.Sprintf("%.1fs", float64(e.MS)/1000), string(text.Escaped(e.Text)))
	}
}

// modesAbreast is how many modes fit into 120 columns.
const modesAbreast = 8

// writeMetrics writes a column for each mode, and leaves out the rows that are zero in all of them.
func writeMetrics(b *strings.Builder, modes []demoModeJSON) {
	rows := []struct {
		title string
		value func(m demoModeJSON) string
	}{
		{"holders crashed", func(m demoModeJSON) string { return countOrDot(m.Died) }},
		{"holders paused", func(m demoModeJSON) string { return countOrDot(m.Stalled) }},
		{"acquisitions", func(m demoModeJSON) string { return countOrDot(m.Visits) }},
		{"operations", func(m demoModeJSON) string { return countOrDot(m.Operations) }},
		{"ops/s", func(m demoModeJSON) string { return perSecond(m.PerSecond) }},
		{"  flash sale requests/s", func(m demoModeJSON) string { return countOrDot(int64(m.Needed)) }},
		{"wait p50", func(m demoModeJSON) string { return micros(m.WaitP50US) }},
		{"wait p99", func(m demoModeJSON) string { return micros(m.WaitP99US) }},
		{"wait max", func(m demoModeJSON) string { return micros(m.WaitMaxUS) }},
		{"still waiting at the end", func(m demoModeJSON) string { return countOrDot(m.Unserved) }},
		{"stalled", func(m demoModeJSON) string { return micros(m.StandstillMS * 1000) }},
		{"contended operations", func(m demoModeJSON) string { return countOrDot(m.Contended) }},
		{"two in critical section", func(m demoModeJSON) string { return countOrDot(m.DoubleEntries) }},
		{"  both with valid locks", func(m demoModeJSON) string { return countOrDot(m.Violations) }},
		{"updates stored", func(m demoModeJSON) string { return countOrDot(m.Updates) }},
		{"lost updates", func(m demoModeJSON) string { return countOrDot(m.LostUpdates) }},
		{"  oversold", func(m demoModeJSON) string { return countOrDot(m.Oversold) }},
		{"  ledger off by", func(m demoModeJSON) string { return countOrDot(m.OffBy) }},
		{"  jobs run twice", func(m demoModeJSON) string { return countOrDot(m.DoneTwice) }},
		{"ticks due", func(m demoModeJSON) string { return countOrDot(m.Ticks) }},
		{"  missed", func(m demoModeJSON) string { return countOrDot(m.Missed) }},
		{"rejected by fencing token", func(m demoModeJSON) string { return countOrDot(m.Refused) }},
		{"rejected by version check", func(m demoModeJSON) string { return countOrDot(m.Conflicts) }},
		{"locks lost while held", func(m demoModeJSON) string { return countOrDot(m.Losses) }},
		{"attempts without a quorum", func(m demoModeJSON) string { return countOrDot(m.NoQuorum) }},
		{"deadlocks", func(m demoModeJSON) string { return countOrDot(m.Deadlocks) }},
		{"second lock timed out", func(m demoModeJSON) string { return countOrDot(m.GaveUp) }},
		{"locks stuck with no TTL", func(m demoModeJSON) string { return countOrDot(m.Stuck) }},
		{"database errors", func(m demoModeJSON) string { return countOrDot(m.Failed) }},
		{"rejected, queue full", func(m demoModeJSON) string { return countOrDot(m.TurnedAway) }},
	}

	width := func(m demoModeJSON) int { return max(len(m.Mode), 9) }
	fmt.Fprintf(b, "%-26s", "")
	for _, m := range modes {
		fmt.Fprintf(b, "  %*s", width(m), m.Mode)
	}
	b.WriteByte('\n')

	for _, r := range rows {
		line := fmt.Sprintf("%-26s", r.title)
		blank := true
		for _, m := range modes {
			value := r.value(m)
			blank = blank && value == nothing
			line += fmt.Sprintf("  %*s", width(m), value)
		}
		if !blank {
			b.WriteString(line + "\n")
		}
	}
}

// nothing is printed for 0, so that other values stand out.
const nothing = "."

func countOrDot[N int64 | uint64](n N) string {
	if n == 0 {
		return nothing
	}
	return fmt.Sprint(n)
}

// perSecond writes a rate, so that a small one is not taken for none.
func perSecond(rate float64) string {
	if rate > 0 && rate < 1 {
		return fmt.Sprintf("%.1f", rate)
	}
	return countOrDot(int64(rate))
}

// micros is [text.Latency], but keeps the microseconds of a wait without a lock.
func micros(us int64) string {
	switch {
	case us == 0:
		return nothing
	case us < 1000:
		return fmt.Sprintf("%dµs", us)
	default:
		return string(text.Latency(time.Duration(us) * time.Microsecond))
	}
}
