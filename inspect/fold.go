package inspect

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

// sighting is a key that a scan has found and that looks like a companion.
type sighting struct {
	Companion
	place dialect.Place
}

// longestSide is more than a string has in bytes that is asked for to tell a
// companion from a lock.
const longestSide = 128

// sift finds out which keys that look like companions are such, going by their
// types and, of strings whose form is known, by their values; the others are
// locks. What was found fitting lately is not asked about again. Where neither
// may be asked for the names have to do.
func (p *probe) sift(ctx context.Context, c *cost, sights []sighting) (locks []string, companions []sighting, err error) {
	var rest []sighting
	for _, one := range sights {
		if p.fits.has(one.Key, p.Now()) {
			companions = append(companions, one)
		} else {
			rest = append(rest, one)
		}
	}
	for len(rest) > 0 {
		n := min(chunk, len(rest))
		b := p.batch()
		asked := make([]*redis.Cmd, n)
		for i, one := range rest[:n] {
			switch {
			case one.place.Wrote != nil && p.allowed("GETRANGE"):
				asked[i] = b.ask(ctx, "getrange", one.Key, 0, longestSide)
			case p.allowed("TYPE"):
				asked[i] = b.ask(ctx, "type", one.Key)
			}
		}
		if _, _, err := p.send(ctx, c, b); err != nil {
			return nil, nil, err
		}
		for i, one := range rest[:n] {
			switch e := p.readClue(asked[i]); {
			case e.Type == "none":
			case !one.place.Confirms(e):
				// An empty value may also be a key that is gone, which shows when it is
				// asked about as a lock.
				locks = append(locks, one.Key)
			default:
				if one.Type = e.Type; e.Type != "" {
					p.fits.add(one.Key, p.Now())
				}
				companions = append(companions, one)
			}
		}
		rest = rest[n:]
	}
	return locks, companions, nil
}

// names is a set of names that were found fitting, kept as hashes since there
// may be several for each lock. It is forgotten as a whole from time to time.
type names struct {
	some  atomic.Bool // there are any
	mu    sync.Mutex
	seed  maphash.Seed
	set   map[uint64]struct{}
	since time.Time
}

func (n *names) has(name string, now time.Time) bool {
	if !n.some.Load() {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.set == nil || now.Sub(n.since) > fittingAge {
		return false
	}
	_, ok := n.set[maphash.String(n.seed, name)]
	return ok
}

func (n *names) add(name string, now time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.set == nil || now.Sub(n.since) > fittingAge {
		n.seed, n.set, n.since = maphash.MakeSeed(), make(map[uint64]struct{}), now
	}
	n.set[maphash.String(n.seed, name)] = struct{}{}
	n.some.Store(true)
}

// folds is what an inspection knows of keys that are no rows of their own.
type folds struct {
	companions map[string][]companionSeen // by lock
	count      int
	parts      map[string][]string // by lock, the names of its other keys, sorted
	partOf     map[string]string   // the reverse
	orphans    map[string]*orphan  // companions whose lock was not known when they were found
	cutoff     time.Time           // companions were swept up to here
}

type companionSeen struct {
	Companion
	at time.Time
}

// orphan is a key that looks like the companion of a lock that is not there.
type orphan struct {
	sighting
	since time.Time
	asked bool // a person asked for this very key
}

func newFolds() folds {
	return folds{
		companions: make(map[string][]companionSeen), parts: make(map[string][]string),
		partOf: make(map[string]string), orphans: make(map[string]*orphan),
	}
}

// hides reports whether a key is no row of its own as far as is known.
func (f *folds) hides(key string) bool {
	_, part := f.partOf[key]
	return part || f.orphans[key] != nil
}

// fold takes in the companions that a node has. The mutex is held.
func (t *table) fold(sights []sighting, now time.Time) {
	f := &t.folds
	for _, one := range sights {
		switch one.Role {
		case dialect.RolePart:
			t.addPart(one.Of, one.Key)
			continue
		case dialect.RoleMarker:
			continue
		}
		list := f.companions[one.Of]
		at := slices.IndexFunc(list, func(c companionSeen) bool { return c.Key == one.Key })
		switch {
		case at >= 0:
			list[at].at = now
			if one.Type != "" && one.Type != list[at].Type {
				list[at].Type = one.Type
				t.mark(t.known[one.Of])
			}
		case f.count < companionsMost:
			f.companions[one.Of] = append(list, companionSeen{one.Companion, now})
			f.count++
			t.mark(t.known[one.Of])
		}
		if _, listed := t.known[one.Key]; !listed && one.Role.Waits() && len(f.orphans) < orphansMost && !t.known[one.Of].there() {
			f.orphans[one.Key] = &orphan{sighting: one, since: now}
			t.mark(t.enter(one.Key))
		}
	}
}

// addPart makes a key one of those that make up a lock.
func (t *table) addPart(lock, key string) {
	f := &t.folds
	if _, ok := f.partOf[key]; ok || key == lock || len(t.known) >= t.most {
		return
	}
	f.partOf[key] = lock
	f.parts[lock] = append(f.parts[lock], key)
	slices.Sort(f.parts[lock])
	for _, one := range []string{lock, key} {
		t.mark(t.enter(one))
	}
}

// expect prepares a look at certain keys without a scan: it returns them with
// the other keys of locks that have several, and notes which of them look like
// companions, of which the lock is asked about too.
func (t *table) expect(live *inspection, keys []string) []string {
	asked := slices.Clone(keys)
	if t.layout.Libraries == nil {
		return asked
	}
	for _, key := range keys {
		others := dialect.Parts(key)
		if live != nil {
			live.mu.Lock()
			others = append(others, live.folds.parts[key]...)
			live.mu.Unlock()
		}
		for _, other := range others {
			if !slices.Contains(asked, other) {
				t.addPart(key, other)
				asked = append(asked, other)
			}
		}
		if len(others) > 0 {
			continue
		}
		if one, ok := sight(*t.layout.Libraries, key); ok {
			t.folds.orphans[key] = &orphan{sighting: one, asked: true}
			if one.Of != "" && !slices.Contains(asked, one.Of) {
				asked = append(asked, one.Of)
			}
		}
	}
	return asked
}

// sweep forgets companions that all nodes' scans have gone past without finding
// them again.
func (t *table) sweep() {
	f := &t.folds
	var cutoff time.Time
	for _, m := range t.members {
		if !m.answers() {
			continue
		}
		if m.scanned.began.IsZero() {
			return
		}
		if cutoff.IsZero() || m.scanned.began.Before(cutoff) {
			cutoff = m.scanned.began
		}
	}
	if !cutoff.After(f.cutoff) {
		return
	}
	f.cutoff = cutoff
	for lock, list := range f.companions {
		kept := slices.DeleteFunc(list, func(c companionSeen) bool { return c.at.Before(cutoff) })
		if len(kept) < len(list) {
			t.mark(t.known[lock])
		}
		f.count -= len(list) - len(kept)
		if len(kept) == 0 {
			delete(f.companions, lock)
		} else {
			f.companions[lock] = kept
		}
	}
}

// companionsOf lists the companions of a lock that were found.
func (t *table) companionsOf(lock string) []Companion {
	list := t.folds.companions[lock]
	if len(list) == 0 {
		return nil
	}
	out := make([]Companion, len(list))
	for n, c := range list {
		out[n] = c.Companion
	}
	slices.SortFunc(out, func(a, b Companion) int { return strings.Compare(a.Key, b.Key) })
	return out
}

// orphaned looks at a key that may be a companion without its lock. row is what
// to show of it, if anything; isLock says that it is a lock after all, and gone
// that there is nothing left to watch. locked says that its lock is there.
func (t *tracker) orphaned(id ID, o *orphan, ballots Ballots, locked bool) (row *Lock, isLock, gone bool) {
	var there []sample
	silent, odd := false, false
	for _, b := range ballots {
		switch {
		case !b.answers || !b.sampled:
			silent = true
		case b.sample.presence == present:
			there = append(there, b.sample)
			if kind := b.sample.got.kind(); kind != "" {
				o.Type = kind
			}
			odd = odd || !o.place.Confirms(b.sample.got.entry())
		}
	}
	switch {
	case odd:
		return nil, true, false
	case len(there) == 0 && !silent, !o.asked && locked:
		return nil, false, true
	case len(there) == 0:
		return nil, false, false
	}
	stays := o.asked || t.now.Sub(o.since) >= orphanAfter
	for _, one := range there {
		stays = stays || one.idleAsked && t.now.Sub(one.touchedAt()) >= orphanAfter
	}
	if !stays {
		return nil, false, false
	}
	l := orphanRow(id, o.Companion, locked, ballots, t.Quorum, t.now)
	return &l, false, false
}

// orphanRow is the row of a companion: no lock, and nobody holds it.
func orphanRow(id ID, c Companion, locked bool, ballots Ballots, quorum int, now time.Time) Lock {
	l := Lock{
		ID: id, Resource: id.Key, Library: dialect.Unknown, Type: c.Type, State: Expired, Companion: &c,
		Votes: Votes{Need: quorum, Of: len(ballots)},
	}
	var names []string
	for _, b := range ballots {
		one := Copy{Node: b.node.Name, Answer: AnswerFree, Error: b.sample.err()}
		s := &b.sample
		if b.sampled {
			one.SampledAt, one.RTT = s.sent(), s.received().Sub(s.sent())
		}
		switch {
		case !b.answers && b.node.State == NodeDenied, b.answers && s.presence == forbidden:
			one.Answer = AnswerDenied
		case !b.answers:
			one.Answer, one.Error = AnswerUnreachable, b.node.Error
		case !b.sampled:
			one.Answer = AnswerPending
		case s.presence == present:
			one.Type, one.Expiry = s.got.kind(), s.expiry()
			l.Expiry = later(l.Expiry, one.Expiry)
			l.describe(s.got)
			names = append(names, b.node.Name)
			if s.idleAsked {
				if idle := max(0, now.Sub(s.touchedAt())); !l.Idle.Known || idle < l.Idle.Value {
					l.Idle = Known(idle)
				}
			}
		}
		if one.Answer == AnswerUnreachable || one.Answer == AnswerDenied {
			l.Votes.Unreachable++
		}
		l.Copies = append(l.Copies, one)
	}
	l.Kind, l.Anonymous, l.Shared = "", false, false
	if locked || !c.Role.Waits() {
		return l
	}
	severity := Low
	if c.Role == dialect.RoleQueue {
		severity = Medium
	}
	advice := "If clients wait though the lock is free, remove this key with its own program."
	if left, ok := l.Expiry.Remaining(now); ok {
		advice = fmt.Sprintf("It goes away by itself in %s if nothing renews it; if clients wait though the lock is free, remove it with its own program.", human(left))
	}
	l.Findings = []Finding{{
		ID: "orphan", Severity: severity, Advice: advice,
		Text: fmt.Sprintf("On %s there is the %s of the lock %s, which is not there itself: those who waited are gone, or wait for nothing.", list(names), c.Role, dialect.Quote(c.Of)),
	}}
	return l
}

// sight tells by its name which lock a key may belong to.
func sight(of dialect.Libraries, key string) (sighting, bool) {
	at, ok := of.Place(key)
	return sighting{Companion{Key: key, Of: at.Lock, Role: at.Role}, at}, ok
}

// folded reports whether a key looks like a companion by its name, and keeps the key
// for [probe.sift] if so.
func (p *probe) folded(s *scanState, key string) bool {
	one, ok := sight(p.of.libraries, key)
	if ok {
		s.sights = append(s.sights, one)
	}
	return ok
}

// readClue takes in the answer to GETRANGE or TYPE about a key that looks like a
// companion; nil is neither. The type stays empty where nothing was told.
func (p *probe) readClue(asked *redis.Cmd) dialect.Entry {
	if asked == nil {
		return dialect.Entry{}
	}
	command := upper(asked.Name())
	answer, err := asked.Text()
	switch {
	case command == "GETRANGE" && node.Classify(err) == node.WrongType:
		return dialect.Entry{Type: "no string"}
	case err != nil:
		p.note(command, err)
		return dialect.Entry{}
	case command == "TYPE":
		return dialect.Entry{Type: answer}
	default:
		return dialect.Text("", answer)
	}
}
