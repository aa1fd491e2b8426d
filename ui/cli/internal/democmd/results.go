package democmd

import (
	"cmp"
	"time"

	"dlock/demo"
	"dlock/ui/internal/document"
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
		Mode:          string(m.Mode),
		RanMS:         m.Ran.Milliseconds(),
		Operations:    m.Operations,
		Writes:        m.Writes,
		WaitP50US:     m.WaitP50.Microseconds(),
		WaitP99US:     m.WaitP99.Microseconds(),
		Contended:     m.Contended,
		DoubleEntries: m.DoubleEntries,
		Violations:    m.Violations,
		Oversold:      m.Store.Oversold,
		LostUpdates:   m.Store.Lost,
		OffBy:         m.Store.OffBy,
		DoneTwice:     m.Store.Twice,
		Refused:       m.Refused,
		Conflicts:     m.Conflicts,
		Losses:        m.Losses,
		NoQuorum:      m.NoQuorum,
		GaveUp:        m.GaveUp,
		Stuck:         m.Stuck,
		Died:          m.Died,
		Stalled:       m.Stalled,
		Failed:        m.Failed,
		TurnedAway:    m.TurnedAway,
		Visits:        m.Visits,
		Updates:       m.Store.Entries,
		WaitMaxUS:     m.WaitMax.Microseconds(),
		Unserved:      m.Unserved,
		StandstillMS:  m.Standstill.Milliseconds(),
		Ticks:         m.Ticks,
		Missed:        m.Missed,
		Deadlocks:     m.Deadlocks,
		Needed:        m.Needed,
		Shortfall:     m.Shortfall,
		Why:           m.Why,
		Voided:        append([]string{}, m.Voided...),
		Broken:        append([]string{}, m.Broken...),
		Sale:          newSaleJSON(m.Sale),
	}
	if s := m.Ran.Seconds(); s > 0 {
		row.PerSecond = float64(int64(float64(m.Operations)/s*10)) / 10
	}
	return row
}
