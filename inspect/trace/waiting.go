package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
)

// This file has the findings about waiters.

// pace measures a wait's attempts in the present interval.
type pace struct {
	began, step     instant
	attempts, steps int
	reported        bool
}

// checkWait takes an attempt that was not known to succeed.
func (l *lock) checkWait(w *wait, o *op) {
	l.checkPace(w, o)
	if _, attempts := w.extent(); attempts < 2 && !o.member || o.client.addr == "" {
		return
	}
	if len(l.waiting) >= maxCached {
		clear(l.waiting)
	}
	byToken, byConnection := party{token: w.token.hash}, party{addr: w.client.addr}
	l.waiting[byConnection] = w
	// A job ID or a name identifies a task as well as a random token does, unless several hosts use it.
	identifies := w.token.class >= short && w.token.hash != l.shared
	if identifies && (w.attempts > 1 || o.member) {
		l.waiting[byToken] = w
		if l.findCycle(w, byToken, o) {
			return
		}
	}
	if o.client.addr != unixClient {
		l.findCycle(w, byConnection, o)
	}
}

func (l *lock) checkPace(w *wait, o *op) {
	// Steps distinguish steady polling from one burst of many tasks that share a connection.
	const interval, minRate, step, minSteps = 250 * time.Millisecond, 200, 2 * time.Millisecond, 25
	p := &w.pace
	p.attempts++
	if o.at-p.step >= step {
		p.step, p.steps = o.at, p.steps+1
	}
	elapsed := o.at - p.began
	if elapsed < interval {
		return
	}
	oneWaiter := w.attempts > 1 && l.unique(w.token)
	if rate := float64(p.attempts) / elapsed.Seconds(); rate >= minRate && p.steps >= minSteps && (oneWaiter || o.client.addr != unixClient) {
		confidence := Likely // they may be many waiters' attempts
		if oneWaiter {
			confidence = Confirmed
		}
		if f := l.report(evidence.FindingBusyPolling, byCommand, confidence, o, time.Duration(rate), !p.reported); f != nil {
			f.Summary = fmt.Sprintf("%s makes about %.0f attempts a second while it waits.", o.client.subject(), rate)
			f.Fix = "Pause for 50 ms or more between attempts, with random jitter."
			f.step(o.at, o.client, fmt.Sprintf("made %d attempts in %s", p.attempts, brief(elapsed)))
		}
		p.reported = true
	}
	*p = pace{began: o.at, step: o.at, reported: p.reported}
}

// party is a connection or a token, as a stand-in for a thread.
type party struct {
	addr  string
	token uint64
}

// cycle is a set of parties of which each waits for a lock that the next holds.
type cycle struct {
	byToken     bool
	began, seen instant
	waits       []Step
	// blocked says that it has lasted, and that its parties do not seem to be independent tasks.
	blocked bool
}

// findCycle follows waits and holds from one wait, and reports whether they lead back to it.
func (l *lock) findCycle(w *wait, start party, o *op) bool {
	const maxLength, minTime, longTime, eager = 8, 200 * time.Millisecond, 10 * time.Second, 400 * time.Millisecond
	var holds [maxLength]*hold
	var waits [maxLength]*wait // of the holder at the same index
	n, began, renewing, polling, retriesOwn := 0, instant(0), false, true, false
	longestPause := retryGap
	if o.member { // Redisson's waiters sleep for up to a TTL
		longestPause = 4 * forgetAfter
	}
	for x := w; n == 0 || x != w; n++ {
		h := x.lock.current()
		held := h != nil && x.lock.period == l.period && (h.until == 0 || h.until >= o.at)
		if n == maxLength || !held {
			return false
		}
		next := party{addr: h.client.addr}
		if start.addr == "" {
			next = party{token: h.token.hash}
		}
		renewing, retriesOwn = renewing || x.lock.renewed, retriesOwn || x.lock.retriesOwn
		x = l.waiting[next]
		if x == nil || x.over || x.replaced || o.at-x.last > longestPause {
			return false
		}
		first, _ := x.extent()
		if h.startSeen && first < h.start {
			return false
		}
		holds[n], waits[n], began, polling = h, x, max(began, first, h.start), polling && cmp.Or(x.pause, x.interval()) <= eager && x.script == nil
	}
	// A process stores its name in all locks that it has, and may lead one election and stand by for another.
	if byName := start.addr == "" && w.token.class != random; byName && (n == 1 || renewing || retriesOwn) {
		return false
	}
	if o.at-began < minTime {
		return true
	}
	c := &cycle{byToken: start.addr == "", began: began, seen: o.at}
	held := l
	for i, x := range waits[:n] {
		first, _ := x.extent()
		c.waits = append(c.waits, Step{timeOf(first), x.client.addr, "held " + held.key + " and waited for " + x.lock.key})
		holds[i].cycle, holds[i].waitsFor, held = c, x.lock, x.lock
	}
	// One connection may carry independent tasks, and one token may be a process's. Then long
	// holds form a cycle that is harmless.
	thread := c.byToken && o.member
	crossed := c.byToken && n > 1
	loneConnection := !c.byToken && n == 1
	spinning := polling && (crossed || !renewing && !loneConnection)
	stalled := crossed && !renewing && (!retriesOwn || o.at-began >= time.Minute)
	c.blocked = (thread || spinning || stalled) && o.at-began >= longTime
	// The cycle is one bug, which the first of its keys has.
	isFirst := !slices.ContainsFunc(waits[:n], func(x *wait) bool { return x.lock.key < l.key })
	if c.blocked && isFirst && !w.deadlocked {
		w.deadlocked = true
		l.describeCycle(c, o, Suspected)
	}
	return true
}

// holderWaitsFor returns the key that the present holder keeps trying to acquire, if any. Only a token or a
// lasting cycle shows that: a connection may carry the attempts of other tasks.
func (l *lock) holderWaitsFor() (key string, deadlocked bool) {
	i := slices.IndexFunc(l.holds, (*hold).stored)
	if i < 0 {
		return "", false
	}
	h, now := l.holds[i], l.table.period.now
	if c := h.cycle; c != nil && c.blocked && now-c.seen < forgetAfter {
		return h.waitsFor.key, true
	}
	w := l.waiting[party{token: h.token.hash}]
	if w == nil || w.lock == l || w.over || w.replaced || l.table.period.covered(now)-w.covered > max(retryGap, 2*w.interval()) {
		return "", false
	}
	if h.token.class != random && l.renewed {
		return "", false
	}
	return w.lock.key, false
}

// reportCycle reports a cycle that lasted until one of its holds expired.
func (l *lock) reportCycle(h *hold, o *op) {
	c := h.cycle
	h.cycle = nil
	if c == nil || h.ended-c.seen > retryGap/4 || h.since > c.began {
		return
	}
	switch {
	case c.byToken:
		l.describeCycle(c, o, Likely)
	case len(c.waits) > 1:
		l.describeCycle(c, o, Suspected)
	case h.next != nil && h.next.client == o.client && h.next.releasedAt != 0 && o.at-h.next.releasedAt < prompt:
		l.describeCycle(c, o, Suspected) // the inner hold was released just before the outer one
	}
}

func (l *lock) describeCycle(c *cycle, o *op, confidence Confidence) {
	f := l.report(evidence.FindingDeadlock, byCommand, confidence, o, c.seen-c.began, true)
	if f == nil {
		return
	}
	f.Summary = fmt.Sprintf("For %s, %d clients each waited for a lock that another of them held.", brief(c.seen-c.began), len(c.waits))
	f.Fix = "Acquire locks in the same order everywhere, and release the held ones if the next is not acquired in time."
	if len(c.waits) == 1 {
		f.Summary = fmt.Sprintf("For %s, %s waited for a lock that it held itself.", brief(c.seen-c.began), o.client.name())
		f.Fix = "Do not acquire the lock again while holding it, or use a reentrant lock."
	}
	if confidence == Suspected {
		f.Summary += " Independent tasks that share a connection or token look the same."
	}
	for _, w := range c.waits {
		f.step(instantOf(w.At), client{addr: w.Client}, w.Text)
	}
}
