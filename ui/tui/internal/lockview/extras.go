package lockview

import (
	"dlock/ui/internal/lanes"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// Extras are what the owner of a [View] adds to it. The zero value adds nothing.
type Extras struct {
	// Narrator has the panel and the lanes, unless it is nil.
	Narrator screen.Narrator
	// QueuesFirst gives room to WAITERS and to the TTL's bar before AGE, and before long names of holders.
	QueuesFirst bool
	// AlwaysShowsVotes gives the pane of votes to any selected lock, and not only to one whose votes are in trouble.
	AlwaysShowsVotes bool
	// OmitsPrefix leaves out the prefix that all keys share, also where there is room for it.
	OmitsPrefix bool
}

// IsNarrated reports whether the panel is that of the narrator.
func (v *View) IsNarrated() bool { return v.Narrator != nil && v.NothingChosen() }

// strips draws a lane for each row.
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
