package democmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dlock/demo"
	"dlock/ui/cli/internal/output"
	"dlock/ui/document"
	"dlock/ui/option"
	"dlock/ui/text"
)

// results is what `demo --headless` prints.
type results struct {
	Schema     int             `json:"schema"`
	Scenario   string          `json:"scenario"`
	Weather    string          `json:"weather"`
	SameFaults bool            `json:"same_faults"`
	Kind       string          `json:"kind"`
	Store      string          `json:"store"`
	DurationMS int64           `json:"duration_ms"`
	TTLMS      int64           `json:"ttl_ms"`
	Seed       uint64          `json:"seed"`
	Workers    int             `json:"workers"`
	Resources  int             `json:"resources"`
	Nodes      []demoNodeJSON  `json:"nodes"`
	Grants     uint64          `json:"grants"`
	Contended  uint64          `json:"contended"`
	NoQuorum   uint64          `json:"no_quorum"`
	Losses     uint64          `json:"losses"`
	Violations uint64          `json:"violations"`
	Modes      []demoModeJSON  `json:"modes"`
	Events     []demoEventJSON `json:"events"`
	Broken     []string        `json:"broken"`

	LeftOut []demoLeftOutJSON `json:"left_out"`

	SharedLocker bool `json:"shared_locker,omitempty"`

	// oneSale says that each mode ran for one sale, which is too short for rates and latencies.
	oneSale bool
}

// demoLeftOutJSON is a mode that --mode all could not run here.
type demoLeftOutJSON struct {
	Mode string `json:"mode"`
	Why  string `json:"why"`
}

type demoNodeJSON struct {
	Name  string `json:"name"`
	Addr  string `json:"addr"`
	State string `json:"state"`
}

// demoModeJSON is a row of the table of modes. What a mode cannot have is 0.
type demoModeJSON struct {
	Mode          string   `json:"mode"`
	RanMS         int64    `json:"ran_ms"`
	Operations    uint64   `json:"operations"`
	Writes        uint64   `json:"writes"`
	PerSecond     float64  `json:"operations_per_second"`
	WaitP50US     int64    `json:"wait_p50_us"`
	WaitP99US     int64    `json:"wait_p99_us"`
	Contended     uint64   `json:"contended"`
	DoubleEntries uint64   `json:"double_entries"`
	Violations    uint64   `json:"violations"`
	Oversold      int64    `json:"oversold"`
	LostUpdates   int64    `json:"lost_updates"`
	OffBy         int64    `json:"off_by"`
	DoneTwice     int64    `json:"done_twice"`
	Refused       uint64   `json:"refused_by_fence"`
	Conflicts     uint64   `json:"refused_by_version"`
	Losses        uint64   `json:"losses"`
	NoQuorum      uint64   `json:"no_quorum"`
	GaveUp        uint64   `json:"gave_up"`
	Stuck         uint64   `json:"stuck"`
	Died          uint64   `json:"died"`
	Stalled       uint64   `json:"stalled"`
	Failed        uint64   `json:"failed"`
	TurnedAway    uint64   `json:"turned_away"`
	Visits        uint64   `json:"visits"`
	Updates       int64    `json:"updates"`
	WaitMaxUS     int64    `json:"wait_max_us"`
	Unserved      uint64   `json:"unserved"`
	StandstillMS  int64    `json:"standstill_ms"`
	Ticks         uint64   `json:"ticks"`
	Missed        uint64   `json:"missed_ticks"`
	Deadlocks     uint64   `json:"deadlocks"`
	Needed        int      `json:"needed_per_second"`
	Shortfall     string   `json:"shortfall"`
	Why           string   `json:"shortfall_cause"`
	Voided        []string `json:"voided"`
	Broken        []string `json:"broken"`

	Sale *demoSaleJSON `json:"sale,omitempty"`
}

type demoEventJSON struct {
	MS   int64  `json:"ms"` // since the start
	Text string `json:"text"`
}

func newResults(s demo.Status, conf demo.Config, now time.Time) results {
	t := results{
		Schema:     document.Schema,
		Scenario:   s.Scenario.Name,
		Weather:    s.Scenario.Weather,
		SameFaults: !conf.ScriptOnce,
		Kind:       string(s.Kind),
		Store:      s.Store,
		DurationMS: now.Sub(s.Started).Milliseconds(),
		TTLMS:      s.TTL.Milliseconds(),
		Seed:       conf.Seed,
		Workers:    len(s.Workers),
		Resources:  cmp.Or(conf.Resources, s.Scenario.Resources),
		Nodes:      make([]demoNodeJSON, 0, len(s.Nodes)),
		Grants:     s.Grants,
		Contended:  s.Contended,
		NoQuorum:   s.NoQuorum,
		Losses:     s.Losses,
		Violations: s.Violations,
		Modes:      make([]demoModeJSON, 0, len(s.Table)),
		Events:     make([]demoEventJSON, 0, len(s.Events)),
		Broken:     append([]string{}, s.Broken()...),
	}
	for _, n := range s.Nodes {
		t.Nodes = append(t.Nodes, demoNodeJSON{Name: n.Name, Addr: n.Addr, State: string(n.State)})
	}
	for _, m := range s.Table {
		t.Modes = append(t.Modes, newModeJSON(m))
	}
	for _, e := range s.Events {
		t.Events = append(t.Events, demoEventJSON{e.At.Sub(s.Started).Milliseconds(), e.Text})
	}
	return t
}

func newModeJSON(m demo.ModeTally) demoModeJSON {
	row := demoModeJSON{
		Mode: string(m.Mode), RanMS: m.Ran.Milliseconds(), Operations: m.Operations, Writes: m.Writes,
		WaitP50US: m.WaitP50.Microseconds(), WaitP99US: m.WaitP99.Microseconds(), Contended: m.Contended,
		DoubleEntries: m.DoubleEntries, Violations: m.Violations,
		Oversold: m.Store.Oversold, LostUpdates: m.Store.Lost, OffBy: m.Store.OffBy, DoneTwice: m.Store.Twice,
		Refused: m.Refused, Conflicts: m.Conflicts, Losses: m.Losses, NoQuorum: m.NoQuorum, GaveUp: m.GaveUp,
		Stuck: m.Stuck, Died: m.Died, Stalled: m.Stalled, Failed: m.Failed, TurnedAway: m.TurnedAway,
		Visits: m.Visits, Updates: m.Store.Entries, WaitMaxUS: m.WaitMax.Microseconds(), Unserved: m.Unserved, StandstillMS: m.Standstill.Milliseconds(),
		Ticks: m.Ticks, Missed: m.Missed, Deadlocks: m.Deadlocks, Needed: m.Needed, Shortfall: m.Shortfall, Why: m.Why,
		Voided: append([]string{}, m.Voided...), Broken: append([]string{}, m.Broken...), Sale: newSaleJSON(m.Sale),
	}
	if s := m.Ran.Seconds(); s > 0 {
		row.PerSecond = float64(int64(float64(m.Operations)/s*10)) / 10
	}
	return row
}

func (t results) write(w io.Writer) error {
	var b strings.Builder
	ran := time.Duration(t.DurationMS) * time.Millisecond
	fmt.Fprintf(&b, "%s for %s: %s, %s, %s, %s, TTL %s, seed %d\n", t.Scenario, string(text.Duration(ran)),
		output.Count(len(t.Nodes), t.Kind+" node"), output.Count(t.Workers, "worker"), output.Count(t.Resources, "lock"), t.Store,
		option.ShortDuration(time.Duration(t.TTLMS)*time.Millisecond), t.Seed)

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
		if first := slices.IndexFunc(t.LeftOut, func(x demoLeftOutJSON) bool { return demo.Mode(x.Mode).Base() == demo.Mode(m.Mode).Base() }); first < i {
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
		note := func(s string) { fmt.Fprintf(b, "%s\n", wrapAt(m.Mode+": "+s, 2)) }
		if info, _ := demo.Mode(m.Mode).Info(); info.Locks() && !info.Fenced && m.LostUpdates > 0 && m.Sale == nil {
			note("lost updates: a worker wrote after losing its lock, and the database does not check fencing tokens")
		}
		if m.Shortfall != "" && t.Weather == "" { // the default faults stall every lock
			note(strings.TrimSuffix(m.Shortfall+": "+m.Why, ": "))
		}
		if len(m.Voided) > 0 {
			note("its guarantee does not cover " + strings.Join(m.Voided, ", "))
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
		line, blank := fmt.Sprintf("%-26s", r.title), true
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

// micros writes a short time with three digits or less.
func micros(us int64) string {
	switch {
	case us == 0:
		return nothing
	case us < 1000:
		return fmt.Sprintf("%dµs", us)
	case us < 100_000:
		return fmt.Sprintf("%.1fms", float64(us)/1000)
	case us < 1_000_000:
		return fmt.Sprintf("%dms", us/1000)
	default:
		return fmt.Sprintf("%.1fs", float64(us)/1e6)
	}
}
