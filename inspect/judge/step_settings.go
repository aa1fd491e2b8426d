package judge

import (
	"time"

	"dlock/inspect/dialect"
)

// Rules are the settings for classifying locks. Config in package poll documents them.
type Rules struct {
	Store                 dialect.Store
	Quorum                int
	Prefix                string
	StuckAfter, Tombstone time.Duration
	AwaitAge              bool
	EventRing             int
	LocksElsewhere        map[string]bool // the keys that Config.WatchedElsewhere names in full
	Statements            Statements
	MaskedScopes          []string // see [Statements.MaskedScopes]
	// Libraries decide which keys are locks; nil means that all are.
	Libraries *dialect.Libraries
	// Data has the globs of keys that the user has declared data. On Redis, Libraries apply them.
	Data []string
	// Muted has the globs of keys that the caller will mute.
	Muted []string
	// Mask replaces the value of a key that may not be a lock with its hash.
	Mask bool
	// ShowsPossibleTokens exempts the random token of a possible lock from Mask, unless the key is named like a secret.
	ShowsPossibleTokens bool
	// AssumedLocks has the globs of keys that count as locks, but may be data for the purpose of Mask.
	AssumedLocks []string
	// Memory is nil if nothing is known from other runs.
	Memory Memory
	// Holds takes the holds that end, and may have those of a trace. If it is nil, the History has its own.
	Holds *HoldLog
	// Sought reports whether a key is listed even if it is only a possible lock; nil means that all are.
	Sought func(key string) bool
	// TracedReleases has the last release that a trace has seen of some locks. They are listed for Tombstone after
	// it, even if no poll has found them held.
	TracedReleases map[string]time.Time
	// Chosen is [Progress.Chosen]. LongLived has the groups with many long TTLs; see [MinLongLived]. It is never modified.
	Chosen    []string
	LongLived map[string]bool
	// DoubtsChosen says that the user has only asked about the chosen keys, so that a trace may show them to be records.
	DoubtsChosen bool
	// ManyKeys says that so many keys are read that a rare coincidence will occur on one of them.
	ManyKeys bool
}
