package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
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
	l.learnFromRetry(w)
	_, attempts := w.extent()
	if attempts < 2 && !o.member {
		return
	}
	if o.client.addr == "" || l.library.Enqueued { // a producer holds nothing
		return
	}
	if len(l.waiting) >= maxCached {
		clear(l.waiting)
	}

	byToken := party{token: w.token.hash}
	byConnection := party{addr: w.client.addr}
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
	const (
		interval = 250 * time.Millisecond
		minRate  = 200
		step     = 2 * time.Millisecond
		minSteps = 25
	)
	p := &w.pace
	p.attempts++
	if o.at-p.step >= step {
		p.step = o.at
		p.steps++
	}
	elapsed := o.at - p.began
	if elapsed < interval {
		return
	}

	oneWaiter := w.attempts > 1 && l.unique(w.token)
	rate := float64(p.attempts) / elapsed.Seconds()
	pollsFast := rate >= minRate && p.steps >= minSteps
	if pollsFast && (oneWaiter || o.client.addr != unixClient) {
		confidence := Likely // they may be many waiters' attempts
		if oneWaiter {
			confidence = Confirmed
		}
		f := l.report(evidence.FindingBusyPolling, byCommand, confidence, o, time.Duration(rate), !p.reported)
		if f != nil {
			f.Summary = fmt.Sprintf("%s makes about %.0f attempts a second while it waits.", o.client.capitalName(), rate)
			f.Fix = "Pause for 50 ms or more between attempts, with random jitter."
			f.step(o.at, o.client, fmt.Sprintf("made %d attempts in %s", p.attempts, timetext.Precise(elapsed)))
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

// link is a hold, and the wait of its client for the next lock of a cycle.
type link struct {
	hold *hold
	wait *wait
}

// maxCycle is the length of the longest cycle that is found.
const maxCycle = 8

// followWaits follows waits and holds from one wait, and appends them to links. It returns nil unless
// they lead back to it.
func (l *lock) followWaits(links []link, w *wait, byToken bool, o *op) []link {
	longestPause := retryGap
	if o.member { // Redisson's waiters sleep for up to a TTL
		longestPause = 4 * forgetAfter
	}
	for x := w; len(links) == 0 || x != w; {
		h := x.lock.current()
		if h == nil {
			return nil
		}
		held := x.lock.period == l.period && (h.until == 0 || h.until >= o.at)
		if len(links) == maxCycle || !held {
			return nil
		}
		next := party{addr: h.client.addr}
		if byToken {
			next = party{token: h.token.hash}
		}
		x = l.waiting[next]
		notWaiting := x == nil || x.over || x.replaced
		if notWaiting || o.at-x.last > longestPause {
			return nil
		}
		if first, _ := x.extent(); h.startSeen && first < h.start {
			return nil
		}
		links = append(links, link{h, x})
	}
	return links
}

// cycleTraits are what tells a deadlock from independent tasks.
type cycleTraits struct {
	began instant
	// renewing and retriesOwn are true of some lock of the cycle, and polling of all waits.
	renewing, retriesOwn, polling bool
}

func traitsOf(links []link) cycleTraits {
	const eager = 400 * time.Millisecond
	t := cycleTraits{polling: true}
	for _, k := range links {
		w := k.wait
		first, _ := w.extent()
		t.began = max(t.began, first, k.hold.start)
		t.renewing = t.renewing || w.lock.renewed
		t.retriesOwn = t.retriesOwn || w.lock.retriesOwn
		t.polling = t.polling && cmp.Or(w.pause, w.interval()) <= eager && w.script == nil
	}
	return t
}

// isBlocked reports whether a cycle of n parties has lasted and is no coincidence. One connection may carry
// independent tasks, and one token may be a process's. Then long holds form a cycle that is harmless.
func (t cycleTraits) isBlocked(n int, byToken bool, o *op) bool {
	const longTime = 10 * time.Second
	thread := byToken && o.member
	crossed := byToken && n > 1
	loneConnection := !byToken && n == 1
	unlikeIndependentTasks := crossed || !t.renewing && !loneConnection
	spinning := t.polling && unlikeIndependentTasks
	notOwnRetry := !t.retriesOwn || o.at-t.began >= time.Minute
	stalled := crossed && !t.renewing && notOwnRetry
	looksBlocked := thread || spinning || stalled
	return looksBlocked && o.at-t.began >= longTime
}

// findCycle reports whether a wait is part of a cycle, and notes that in the cycle's holds.
func (l *lock) findCycle(w *wait, start party, o *op) bool {
	const minTime = 200 * time.Millisecond
	byToken := start.addr == ""
	links := l.followWaits(make([]link, 0, maxCycle), w, byToken, o)
	if links == nil {
		return false
	}
	t := traitsOf(links)
	// A process stores its name in all locks that it has, and may lead one election and stand by for another.
	byName := byToken && w.token.class != random
	mayBeStandby := len(links) == 1 || t.renewing || t.retriesOwn
	if byName && mayBeStandby {
		return false
	}
	if o.at-t.began < minTime {
		return true
	}

	c := &cycle{byToken: byToken, began: t.began, seen: o.at, blocked: t.isBlocked(len(links), byToken, o)}
	held := l
	for _, k := range links {
		first, _ := k.wait.extent()
		text := "held " + held.key + " and waited for " + k.wait.lock.key
		c.waits = append(c.waits, Step{timeOf(first), k.wait.client.addr, text})
		k.hold.cycle = c
		k.hold.waitsFor = k.wait.lock
		held = k.wait.lock
	}

	// The cycle is one bug, which the first of its keys has.
	isFirst := !slices.ContainsFunc(links, func(k link) bool { return k.wait.lock.key < l.key })
	if c.blocked && isFirst && !w.deadlocked {
		w.deadlocked = true
		l.describeCycle(links[0].hold, o, Suspected)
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
	h := l.holds[i]
	now := l.table.period.now
	if c := h.cycle; c != nil && c.blocked && now-c.seen < forgetAfter {
		return h.waitsFor.key, true
	}
	w := l.waiting[party{token: h.token.hash}]
	if w == nil {
		return "", false
	}
	waitsForOther := w.lock != l && !w.over && !w.replaced
	if !waitsForOther || l.table.period.covered(now)-w.covered > max(retryGap, 2*w.interval()) {
		return "", false
	}
	if h.token.class != random && l.renewed {
		return "", false
	}
	return w.lock.key, false
}

// cycleAtExpiry returns the cycle in which a hold's client waited until the hold expired, if any.
func (h *hold) cycleAtExpiry() *cycle {
	if c := h.cycle; c != nil && h.ended-c.seen <= retryGap/4 && h.since <= c.began {
		return c
	}
	return nil
}

// reportCycle reports a cycle that lasted until one of its holds expired.
func (l *lock) reportCycle(h *hold, o *op) {
	reacquired := h.next != nil && h.next.client == o.client
	switch c := h.cycleAtExpiry(); {
	case c == nil:
	case c.byToken:
		l.describeCycle(h, o, Likely)
	case len(c.waits) > 1:
		l.describeCycle(h, o, Suspected)
	case reacquired && h.next.releasedAt != 0 && o.at-h.next.releasedAt < prompt:
		l.describeCycle(h, o, Suspected) // the inner hold was released just before the outer one
	}
}

func (l *lock) describeCycle(h *hold, o *op, confidence Confidence) {
	c := h.cycle
	f := l.report(evidence.FindingDeadlock, byCommand, confidence, o, c.seen-c.began, firstTime(&h.deadlocked))
	if f == nil {
		return
	}
	f.Summary = fmt.Sprintf("For %s, %d clients each waited for a lock that another of them held.",
		timetext.Precise(c.seen-c.began), len(c.waits))
	f.Fix = lockOrderFix
	if len(c.waits) == 1 {
		f.Summary = fmt.Sprintf("For %s, %s waited for a lock that it held itself.",
			timetext.Precise(c.seen-c.began), o.client.name())
		f.Fix = ownLockFix
	}
	if confidence == Suspected {
		f.Summary += " Independent tasks that share a connection or token look the same."
	}
	for _, w := range c.waits {
		f.step(instantOf(w.At), client{addr: w.Client}, w.Text)
	}
}
