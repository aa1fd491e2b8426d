package demo

import (
	"context"
	"errors"
	"time"

	"dlock/demo/store"
	"dlock/lockcore/fence"
)

// Outcome is the result of the write in one acquisition (a [Visit]). It is zero without a write.
type Outcome struct {
	// At is when the store answered.
	At time.Time
	// Item names the row, Read is the row as the worker read it, and Wrote is the
	// amount that the worker made of it.
	Item  string
	Read  store.Item
	Wrote int64
	// RefusedFor is the newer fencing token for which the store refused the write, 0
	// for a write that the store took.
	RefusedFor int64
}

// Overwrote reports whether a visit wrote over an update that it had not seen.
func (v *Visit) Overwrote(other *Visit) bool {
	late := &v.Outcome
	early := &other.Outcome
	readSameRow := late.Item == early.Item && late.Read == early.Read
	bothAccepted := late.RefusedFor == 0 && early.RefusedFor == 0
	otherWroteMeanwhile := early.At.After(v.From) && late.At.After(early.At)
	return readSameRow && bothAccepted && otherWroteMeanwhile
}

// witnessed wraps the access to a row, and records the outcome of the write in its [Visit].
type witnessed struct {
	store.Access
	stay *stay
	item string
}

func (w witnessed) Write(ctx context.Context, read store.Item, e store.Entry) error {
	err := w.Access.Write(ctx, read, e)
	o := Outcome{At: time.Now(), Item: w.item, Read: read, Wrote: read.Amount + e.Amount}
	if stale, ok := errors.AsType[*fence.StaleError](err); ok {
		o.RefusedFor = stale.Newest
	} else if err != nil {
		return err
	}
	w.stay.note(func(v *Visit) { v.Outcome = o })
	return err
}
