package document

import (
	"time"

	"dlock/inspect"
)

// Groups is what `ls --groups -o json` prints.
type Groups struct {
	Head
	Complete bool    `json:"complete"`
	Groups   []Group `json:"groups"`
	// Others are the groups outside the chosen keys, since a script may release each pattern of Groups.
	Others []Group `json:"other_groups,omitempty"`
}

// OtherGroup is the line of -o jsonl for one of [Groups.Others].
type OtherGroup struct {
	Group Group `json:"other_group"`
}

// Group is the statistics of a group of keys. What is not known is null.
type Group struct {
	Deployment string     `json:"deployment,omitempty"`
	Pattern    string     `json:"pattern"`
	Held       int        `json:"held"`
	Holds      int64      `json:"holds"`
	Released   int64      `json:"released"`
	Expired    int64      `json:"expired"`
	Lost       int64      `json:"lost"`
	Unknown    int64      `json:"unknown"`
	P50MS      *int64     `json:"hold_p50_ms"`
	MaxMS      *int64     `json:"hold_max_ms"`
	TTLMS      *int64     `json:"ttl_ms"`
	PerSecond  *float64   `json:"holds_per_second"`
	LastEnded  *timestamp `json:"last_ended_at"`
}

// GroupOf describes a group of which so many locks are held.
func GroupOf(deployment string, g *inspect.Group, held int) Group {
	ms := func(d time.Duration) *int64 {
		return maybeNull(inspect.Maybe[time.Duration]{Value: d, Known: d > 0}, time.Duration.Milliseconds)
	}
	out := Group{
		Deployment: deployment,
		Pattern:    Prose(g.Pattern),
		Held:       held,
		Holds:      g.Holds(),
		Released:   g.Released,
		Expired:    g.Expired,
		Lost:       g.Lost,
		Unknown:    g.Unknown,
		P50MS:      ms(g.P50),
		MaxMS:      ms(g.Max),
		TTLMS:      ms(g.TTL),
	}
	if rate, known := g.Rate(); known {
		out.PerSecond = &rate
	}
	if !g.Last.IsZero() {
		out.LastEnded = new(timestamp(g.Last))
	}
	return out
}
