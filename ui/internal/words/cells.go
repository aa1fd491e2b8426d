package words

import (
	"cmp"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// State is a lock's state in capitals, with its flags after it. That the key may be
// data comes first, so that no narrow column cuts it off.
func State(l *inspect.Lock) text.Safe {
	s := strings.ToUpper(string(l.State))
	switch {
	case l.Companion != nil:
		s = string(NoLock)
	case l.Has(inspect.Data):
		s = string(Data)
	case l.Has(inspect.Perhaps):
		s = string(Perhaps)
	}
	if !l.Sure() && l.State != inspect.Held {
		s += "," + string(l.State)
	}
	for _, f := range l.Flags {
		if f != inspect.Perhaps && f != inspect.Data {
			s += "," + string(f)
		}
	}
	return text.Clean(s)
}

// TimeLeft is the time until the lock expires unless it is renewed. Live, it is [Voice.Countdown].
func (v Voice) TimeLeft(l *inspect.Lock, now time.Time) text.Safe {
	switch {
	case l.Habits.Session:
		return WhileConnected
	case v.Live:
		return cmp.Or(v.Countdown(l, now), "-")
	}
	return v.TTL(l.Ends(), now)
}

// HeldFor is how long the present owner has had the lock. Live, it is [Voice.HeldSteady].
func (v Voice) HeldFor(l *inspect.Lock, now time.Time) text.Safe {
	if v.Live {
		return v.HeldSteady(l, now)
	}
	return lockdesc.AgeOf(l, now).HeldFor(v.format())
}

// Votes is "4/5"; "?/5" when only nodes that do not tell can have the lock.
func Votes(l *inspect.Lock) text.Safe {
	return lockdesc.VotesOf(l).Cell()
}
