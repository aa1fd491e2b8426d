package lockcore

import "time"

// A node that lacks the holder's entry often has another one for a while: the last holder's, or a
// waiter's. Until the holder has that node too, one failure elsewhere can end its lock, and the next
// renewal may be minutes away. So the holder polls the node. It does not renew instead, since an
// inspector would learn a short period from that, and then report a stopped watchdog.

const (
	// The first and the longest interval between those polls.
	minRefillPause = 2 * fillAfter
	maxRefillPause = 5 * time.Second
	// handoverDue is how long a holder relies on the handover of a node on which it is still
	// queued. None comes if the entry there expires, or another library's client deletes it.
	handoverDue = 500 * time.Millisecond
)

// awaitsHandover reports whether the lock was won while its token was queued on this node.
func (b *ballot) awaitsHandover() bool { return b.queued && !b.granted }

func (a *attempt) awaitsAnyHandover() bool {
	for i := range a.ballots {
		if a.contended && a.ballots[i].awaitsHandover() {
			return true
		}
	}
	return false
}

// checkHandovers starts to poll the nodes whose handover is due.
func (k *Lock) checkHandovers(now time.Time) {
	if elapsed(k.granted, now) < handoverDue || !k.stillQueued.Swap(false) {
		return
	}
	for i := range k.attempt.ballots {
		if k.attempt.ballots[i].awaitsHandover() {
			k.startRefill(i)
		}
	}
}

// startRefill runs refill for node i, unless it is running.
func (k *Lock) startRefill(i int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.cfg.watchdog || k.refilling[i] {
		return
	}
	if k.refilling == nil {
		k.refilling = make(map[int]bool)
	}
	k.refilling[i] = true
	k.locker.background.Go(func() {
		k.refill(i)
		k.mu.Lock()
		defer k.mu.Unlock()
		delete(k.refilling, i)
	})
}

// refill polls node i until it has the entry or the lock ends, and puts the entry back when the node is free.
func (k *Lock) refill(i int) {
	l := k.locker
	ctx := k.Context()
	token := k.attempt.entry.token
	read := newEntry(k.cfg, l.marker, k.Key(), Token{})
	replies := make(chan vote, 1)

	for pause := minRefillPause; l.sleep(ctx, pause) == nil; pause = min(2*pause, maxRefillPause) {
		l.voters[i].holder(read, false, func(v vote) { replies <- v })
		reply := <-replies
		if reply.err != nil {
			continue
		}
		if reply.found == token {
			return
		}
		if reply.verdict != granted {
			continue
		}

		// The lock may have been force-released since the last renewal.
		holding, err := l.holding(ctx, k.resource)
		if err == nil && holding.Value == token {
			k.putBackOn(i, answer{standing: isMissing}, putBackTries)
		}
	}
}
