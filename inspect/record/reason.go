package record

import "dlock/inspect"

// A reason is stored, except that of a plain handover: it is only the previous holder, whose token is already in
// the file. Recordings of 0.21.0 and earlier also omit every other reason that the event's text implies.

// impliedReason is the reason of an event that was recorded without one. holder is the token
// that held its lock before, "" if that is not known.
func impliedReason(e *inspect.Event, holder string) *inspect.Reason {
	bare := inspect.Event{Kind: e.Kind, Text: e.Text}
	hadOtherHolder := holder != "" && holder != e.Token
	if e.Kind != inspect.HandedOver || !hadOtherHolder || bare.Hot() {
		return nil
	}
	r := bare.Why()
	r.FromToken = holder
	return &r
}

// repeatedTokens bounds what a key frame spends on the token before the oldest handover of each
// lock. For all locks of a busy deployment, that would add a third to its size.
const repeatedTokens = 100

// needsReason reports whether an event's reason is written. repeated says that an earlier line has the event.
// The reasons of plain handovers would add half to the recording of a contended lock.
func (e *encoder) needsReason(ev *inspect.Event, holder string, repeated bool) bool {
	if ev.Reason == nil {
		return false
	}
	if ev.Kind != inspect.HandedOver || ev.Reason.Cause != 0 {
		return true
	}

	read := new(inspect.Event{Kind: ev.Kind, Text: ev.Text, Token: ev.Token})
	read.Reason = impliedReason(read, holder)
	why := read.Why()
	losesToken := why.FromToken == "" && ev.Reason.FromToken != ""
	if repeated && losesToken {
		e.spareTokens--
		if e.spareTokens < 0 {
			why.FromToken = ev.Reason.FromToken
		}
	}
	return !reasonFields.same(ev.Reason, &why)
}

// holderAfter is the token that an event shows to hold its lock, "" for none.
func holderAfter(e *inspect.Event) string {
	if e == nil {
		return ""
	}
	switch e.Kind {
	case inspect.Taken, inspect.HandedOver, inspect.Renewed, inspect.LostNode, inspect.GainedNode, inspect.WentNoTTL:
		return e.Token
	}
	return ""
}

// holderBefore is the holder before the next event of a key. In a history, last is the event before.
func (s *state) holderBefore(key string, history bool, last *inspect.Event) string {
	if history {
		return holderAfter(last)
	}
	return s.holders[key]
}

func (s *state) setHolder(key, token string) {
	if token == "" || len(s.holders) >= maxLocks {
		delete(s.holders, key)
		return
	}
	s.holders[key] = token
}
