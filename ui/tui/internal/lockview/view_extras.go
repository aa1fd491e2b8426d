package lockview

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// Extras are what the demo adds to a [View]. The zero value adds nothing.
type Extras struct {
	// Narrator supplies the panel and the lanes, unless it is nil.
	Narrator screen.Narrator
	// QueuesFirst changes which columns have priority in a narrow table: WAITERS and the TTL's bar get room first, and
	// AGE and long holder names only afterwards.
	QueuesFirst bool
	// AlwaysShowsVotes shows the pane with each node's vote for any selected lock. Otherwise the pane appears only if
	// the lock has too few votes or a node is unreachable.
	AlwaysShowsVotes bool
	// OmitsPrefix leaves out the prefix that all keys share, also where there is room for it.
	OmitsPrefix bool
}

// IsNarrated reports whether the panel is that of the narrator.
func (v *View) IsNarrated() bool { return v.Narrator != nil && v.NothingChosen() }

// strips draws a lane for each row, and returns the lanes with their title. In the demo, the narrator draws them.
func (v *View) strips(
	sc *screen.Context, rows []row, nodes lanes.Chart, charts []lanes.Chart, o lanes.Options,
) (title text.Safe, p lanes.Picture) {
	if v.Narrator == nil {
		return "Holds", lanes.Strips(nodes, charts, o)
	}
	return v.Narrator.Lanes(sc, fn.Map(rows, row.lockKey), nodes, charts, o)
}

// lockKey is "" for the row of a group.
func (r row) lockKey() string {
	if r.lock == nil {
		return ""
	}
	return r.lock.ID.Key
}

// narratedKeys returns the locks that the narrator wants to have a row at all times.
func (v *View) narratedKeys() []string {
	if v.Narrator == nil {
		return nil
	}
	return v.Narrator.Keys()
}

// WithNarratedLocks adds those of the narrator's locks that the snapshot lacks because no reachable node stores them.
// They are shown as free, or as unknown without a quorum.
func (v *View) WithNarratedLocks(s inspect.Snapshot) inspect.Snapshot {
	keys := v.narratedKeys()
	lacksQuorum := s.Quorum().HidesAllLocks()
	isScanned := s.Scan.Passes > 0 && !words.Pending(s.Target)
	if len(keys) == 0 || !s.Target.OnRedis() || !isScanned && !lacksQuorum {
		return s
	}

	s.Locks = slices.DeleteFunc(slices.Clone(s.Locks), func(l *inspect.Lock) bool {
		return lacksQuorum && words.IsOver(l) && slices.Contains(keys, l.ID.Key)
	})
	for _, key := range keys {
		if slices.ContainsFunc(s.Locks, func(l *inspect.Lock) bool { return l.ID.Key == key }) {
			continue
		}
		l := unstoredLock(key, &s)
		at, _ := slices.BinarySearchFunc(s.Locks, l, inspect.CompareLocks)
		s.Locks = slices.Insert(s.Locks, at, l)
	}
	return s
}

// unstoredLock makes up the lock for a key that no reachable node stores.
func unstoredLock(key string, s *inspect.Snapshot) *inspect.Lock {
	t := s.Target
	l := &inspect.Lock{
		ID:    inspect.ID{DB: t.DB, Key: key},
		State: inspect.Expired,
		Votes: inspect.Votes{Need: t.Quorum, Of: len(t.Nodes)},
	}
	if s.Quorum().HidesAllLocks() {
		l.State = inspect.Unknown
	}
	for _, n := range t.Nodes {
		l.Copies = append(l.Copies, inspect.Copy{Node: n.Name, Answer: inspect.AnswerFree, SampledAt: n.SampledAt})
	}
	updateNodes(l, t.Nodes)
	return l
}

// withNarratedRows adds the narrator's locks to the indexes of the free locks that keep their rows.
func (o *Arrangement) withNarratedRows(kept []int) []int {
	if len(o.narrated) == 0 {
		return kept
	}
	for i, l := range o.Snap.Locks {
		if slices.Contains(o.narrated, l.ID.Key) && !slices.Contains(kept, i) {
			kept = append(kept, i)
		}
	}
	return kept
}
