package exportcmd

import (
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/cmdutil"
)

// saveLeadersEvery bounds what an exporter that is killed loses.
const saveLeadersEvery = 2 * time.Second

// leaderMemory carries one deployment's missing leaders over a restart of the exporter.
type leaderMemory struct {
	now func() time.Time
	// state is nil without a state folder.
	state *agecache.Cache
	db    int

	// The file is read at the first poll, since a forwarded port has led to its server only then.
	load  sync.Once
	found agecache.SeenLeaders

	saved      time.Time
	wasMissing bool
}

func (m *leaderMemory) attach(c *cmdutil.Connection) {
	m.state = c.State
	if len(c.Nodes) > 0 {
		m.db = c.Nodes[0].DB()
	}
}

// earlier is [cmdutil.Factory.EarlierLeaders].
func (m *leaderMemory) earlier() []inspect.Leadership {
	m.load.Do(func() {
		if m.state != nil {
			m.found = m.state.Leaders(m.db)
		}
	})
	return m.found.AsOf(m.now())
}

// observe saves the leaders while one is missing, and once more when that ends.
func (m *leaderMemory) observe(s inspect.Snapshot) {
	if m.state == nil || len(s.Leaders) == 0 {
		return
	}
	leaders := slices.Clone(s.Leaders)
	earlier := m.earlier()
	for i, l := range leaders {
		// Until its first check, this run knows less than the last one.
		at := slices.IndexFunc(earlier, func(was inspect.Leadership) bool { return was.Glob == l.Glob })
		isUnchecked := l.Unread && l.MissingSince.IsZero() && l.Leading == 0
		if isUnchecked && at >= 0 {
			leaders[i] = earlier[at]
		}
	}

	isMissing := slices.ContainsFunc(leaders, func(l inspect.Leadership) bool { return !l.MissingSince.IsZero() })
	isDue := isMissing && s.At.Sub(m.saved) >= saveLeadersEvery
	if isDue || isMissing != m.wasMissing || m.saved.IsZero() {
		_ = m.state.SaveLeaders(m.db, agecache.SeenLeaders{At: s.At, Leaders: leaders}) // a failure costs only this
		m.saved = s.At
		m.wasMissing = isMissing
	}
}
