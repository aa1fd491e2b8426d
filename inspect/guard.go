package inspect

import (
	"context"

	"dlock/inspect/internal/poll"
	"dlock/inspect/judge"
)

type (
	// Guard says which keys the servers watch for writes, see [poll.Inspector.Guard].
	Guard = judge.Guard
	// Change is why a lock may no longer be the hold that was shown.
	Change = judge.Change
)

// MaxGuarded is up to how many keys a [Guard] watches one by one. It watches more in batches.
const MaxGuarded = poll.MaxGuarded

// MaxGuardConnections bounds the connections that the guards of one release keep open to each server.
const MaxGuardConnections = judge.MaxGuardConnections

// AsPoll returns a context for a Get that is repeated, as during a prompt; see [poll.AsPoll].
func AsPoll(ctx context.Context) context.Context { return poll.AsPoll(ctx) }

// The changes, see [judge.Change].
const (
	ChangeNone       = judge.ChangeNone
	ChangeUnknown    = judge.ChangeUnknown
	ChangeWritten    = judge.ChangeWritten
	ChangeRenewed    = judge.ChangeRenewed
	ChangeStatement  = judge.ChangeStatement
	ChangeGainedTTL  = judge.ChangeGainedTTL
	ChangeReacquired = judge.ChangeReacquired
	ChangeInBatch    = judge.ChangeInBatch
	ChangeHeldBack   = judge.ChangeHeldBack
)
