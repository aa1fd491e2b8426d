package exported

import "time"

// Sightings say when the exporter last saw a lock of each of its statements.
type Sightings struct {
	// WatchedMS is for how long it has looked for them.
	WatchedMS  int64      `json:"watched_ms,omitempty"`
	Statements []Sighting `json:"statements,omitempty"`
}

// Sighting is about one statement. LastSeenMS is nil if it has matched no lock.
type Sighting struct {
	Glob       string `json:"glob"`
	LastSeenMS *int64 `json:"last_seen_ms"`
}

func (d *deployment) addSightings(p *Part, now time.Time) {
	d.WatchedMS = millisSince(p.Started, now)
	for i, s := range p.Served.Document().Statements {
		d.Statements[i].LastSeenMS = millisSince(p.LastSeen[s.Glob], now)
	}
}

func (d *deployment) sightings() (all Sightings) {
	if len(d.Statements) == 0 {
		return all
	}
	all.WatchedMS = duration(*d.WatchedMS).Milliseconds()
	for _, s := range d.Statements {
		one := Sighting{Glob: s.Glob}
		if s.LastSeenMS != nil {
			one.LastSeenMS = new(duration(*s.LastSeenMS).Milliseconds())
		}
		all.Statements = append(all.Statements, one)
	}
	return all
}
