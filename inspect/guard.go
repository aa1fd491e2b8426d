package inspect

import (
	"dlock/inspect/judge"
	"dlock/inspect/poll"
)

type (
	// Guard says which keys the servers watch for writes, see [poll.Inspector.Guard].
	Guard = judge.Guard
	// Change is why a lock may no longer be the hold that was shown.
	Change = judge.Change
)

// MaxGuarded is up to how many keys a [Guard] watches one by one. It watches more in batches.
const MaxGuarded = poll.MaxGuarded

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
