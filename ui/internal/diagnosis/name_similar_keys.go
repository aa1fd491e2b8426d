package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file orders the keys that contain the name that the user has given, the likeliest lock first. One ranking covers
// both the polled locks and the keys of which the scan has seen only the name.

// MostSimilar is how many keys a [Ranking] keeps.
const MostSimilar = 8

// Ranking collects keys that contain Name, and keeps the few that are most likely the lock that the user means by Name.
type Ranking struct {
	Name string
	best []rankedKey
}

type rankedKey struct {
	key        string
	mayBeLock  bool // the key's name, content or use suggests a lock
	hasName    bool // the key contains Ranking.Name, and not just within a longer word or ID
	mayBeStuck bool
}

func compareRanks(a, b rankedKey) int {
	return cmp.Or(
		trueFirst(a.mayBeLock, b.mayBeLock),
		trueFirst(a.hasName, b.hasName),
		trueFirst(a.mayBeStuck, b.mayBeStuck),
		cmp.Compare(len(a.key), len(b.key)),
		cmp.Compare(a.key, b.key),
	)
}

// Add ranks a key that contains r.Name. It judges only the key's text, since nothing else is known of the key.
func (r *Ranking) Add(key string) { r.add(r.byName(key)) }

func (r *Ranking) byName(key string) rankedKey {
	return rankedKey{
		key:       key,
		mayBeLock: dialect.MentionsLock(key) && !dialect.NamedLikeData(key),
		hasName:   HasName(key, r.Name) || HasJoinedName(key, r.Name),
	}
}

// add inserts a key if it is among the best. A key that is already there keeps its rank.
func (r *Ranking) add(k rankedKey) {
	at, _ := slices.BinarySearchFunc(r.best, k, compareRanks)
	isSame := func(other rankedKey) bool { return other.key == k.key }
	if at < MostSimilar && k.key != r.Name && !slices.ContainsFunc(r.best, isSame) {
		r.best = slices.Insert(r.best, at, k)[:min(len(r.best)+1, MostSimilar)]
	}
}

// Keys returns the keys, the likeliest lock first.
func (r *Ranking) Keys() (keys []string) {
	for _, k := range r.best {
		keys = append(keys, k.key)
	}
	return keys
}

// KeysWithName returns up to [MostSimilar] keys that contain the user's KEY argument, first the one that is most likely
// the lock that the user means. It considers both the polled locks and the keys that only the scan has seen.
func (s *Survey) KeysWithName() []string {
	return s.rankKeys(func(rankedKey) bool { return true }).Keys()
}

func (s *Survey) rankKeys(keeps func(rankedKey) bool) *Ranking {
	r := &Ranking{Name: s.Keys[0]}
	lower := strings.ToLower(r.Name)
	containsName := func(name string) bool { return strings.Contains(strings.ToLower(name), lower) }
	for _, l := range s.Locks {
		isLock := l.IsCertain() && l.Companion == nil && s.WasSeen(l)
		if !isLock || !containsName(l.ID.Key) && !containsName(KnownName(l)) {
			continue
		}
		k := s.rankLock(r, l)
		if keeps(k) {
			r.add(k)
		}
	}
	for _, key := range s.Similar {
		k := r.byName(key)
		if keeps(k) {
			r.add(k)
		}
	}
	return r
}

func (s *Survey) rankLock(r *Ranking, l *inspect.Lock) rankedKey {
	k := r.byName(l.ID.Key)
	k.mayBeLock = k.mayBeLock || !s.isLockBySearch(l)
	k.hasName = k.hasName || HasName(KnownName(l), r.Name)
	k.mayBeStuck = k.mayBeLock && k.hasName && newCase(l, s.assess(l), s.At).isWorthNaming()
	return k
}

// OtherKeys is the step that names further keys which contain the given name, and which the answer is not about. It is
// zero if there are none.
func (s *Survey) OtherKeys(w Writer) Step {
	const mostNamed = 3
	others := s.hiddenKeys()
	if len(others) == 0 {
		return Step{}
	}
	first := others[0]
	listed := text.Some(others[:min(len(others), mostNamed)], mostNamed, func(k rankedKey) text.Safe { return w.Voice.Key(k.key) })
	listed += onlyIf(len(others) > mostNamed, ", among others")
	step := Step{Advice: words.Verb(len(others), "Another key has", "Other keys have") + " that name too: " + listed + "."}
	if first.mayBeStuck {
		step.Advice += " " + words.Verb(len(others), "It", "The first") + " may be stuck."
	}

	// A user in a hurry runs the last command of the answer. This step comes last, so it gets no command if the answer
	// already has a command for a lock that may be stuck.
	hasBetterCommand := s.Literal == nil || s.Count() > 0 || slices.ContainsFunc(s.Matches, Case.isWorthNaming)
	if first.mayBeLock && !hasBetterCommand {
		step.Lead = "To check " + words.Verb(len(others), "it", "the first") + ":"
		step.Commands = w.Why(first.key)
	}
	return step
}

// hiddenKeys returns the keys that contain the typed name, and that the answer does not mention otherwise. Keys that
// look like data are included only if the typed key is missing and there is no problem; otherwise they would distract.
func (s *Survey) hiddenKeys() []rankedKey {
	typed, answered := s.Literal, s.Matches
	if s.Literal == nil {
		if !s.mayNameRecord() || s.IsMissing() {
			return nil
		}
		typed = s
		answered = s.locksWithName() // the step that [Survey.WithSameName] adds covers these locks
	}
	isAnswered := make(map[string]bool, len(answered)+1)
	for _, c := range answered {
		isAnswered[c.Lock.ID.Key] = true
	}
	isAnswered[typed.Keys[0]] = true

	wantsData := typed.IsMissing() && s.Count() == 0
	return typed.rankKeys(func(k rankedKey) bool {
		place, mayBeCompanion := dialect.LockOf(k.key)
		belongsToAnswer := isAnswered[k.key] || mayBeCompanion && isAnswered[place.Lock]
		return k.hasName && !belongsToAnswer && (k.mayBeLock || wantsData)
	}).best
}
