package record

import "dlock/inspect"

// Recordings of 0.21.0 and earlier omit a reason that follows from the event's text and the previous holder.
// This file restores it, and must stay so that those recordings open whole.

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
