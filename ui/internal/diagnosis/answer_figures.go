package diagnosis

import (
	"dlock/inspect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Figures has the numbers and names that an answer's evidence mentions, for JSON output. It omits the values that JSON
// can take unchanged from the lock's [inspect.Assessment].
type Figures struct {
	// Age is zero if it is unknown.
	Age inspect.Age
	// Holders has the names or addresses of the known holders. It is empty for a key that looks like data.
	Holders []text.Safe
	// HolderAddr is the first holder's traced connection, or "".
	HolderAddr string
	// SeesWaiters says that dlock could see waiting clients, so that a Waiters of 0 means "none" and not "unknown".
	SeesWaiters      bool
	Waiters, Refused int
	WaitingHosts     []string
}

// Figures returns the figures of a lock.
func (w Writer) Figures(c Case) Figures {
	f := Figures{
		Waiters:      c.waiters(),
		Refused:      max(c.Demand.Refused, c.refusedWhileStarving()),
		WaitingHosts: c.hostsOfWaiters(),
	}
	isTraced := w.Run.Traced > 0 && !w.isLittleTraced()
	f.SeesWaiters = isTraced || c.Demand.Sight == inspect.SightAll && w.Run.Traced == 0
	if c.Lock.State == inspect.Expired {
		return f
	}
	if !w.IsOnlyRewritten(c) { // for a lock whose value keeps changing, dlock knows only the age of the latest value
		f.Age = lockdesc.AgeOf(c.Lock, w.Snapshot.At).Age
	}
	if c.looksLikeData() {
		return f
	}

	holders := lockdesc.HoldersOf(lockdesc.WithLostHolder(c.Lock))
	for i := range holders.Len() {
		client := holders.At(i)
		if client.IsKnown() && client.Role != lockdesc.Attempt {
			f.Holders = append(f.Holders, client.ID(w.format()))
		}
	}
	if len(f.Holders) > 0 {
		f.HolderAddr = holders.First().Traced.Addr
	}
	return f
}
