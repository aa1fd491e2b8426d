package who

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"dlock/inspect"
)

// voters decides which of several independent nodes is sampled for a lock. Each lock is sampled
// on one, so a client that sends to all of them counts once. That one must store the holder's
// token: elsewhere a renewal writes nothing, and a waiter's attempt succeeds.
type voters struct {
	main   int
	others map[string]int // for the locks that main lacks
	failed map[int]bool
}

func (v *voters) of(key string) int {
	if i, ok := v.others[key]; ok && !v.failed[i] {
		return i
	}
	return v.main
}

// place moves a lock to a voter that stores its token, if the present one does not. It
// prefers the voters that are sampled anyway, and then the first, which every client tries.
func (v *voters) place(l *inspect.Lock) {
	stores := func(i int) bool { return i < len(l.Copies) && l.Copies[i].Answer == inspect.AnswerHeld && !v.failed[i] }
	if stores(v.of(l.ID.Key)) {
		return
	}
	order := append([]int{v.main}, slices.Sorted(maps.Values(v.others))...)
	for i := range l.Copies {
		order = append(order, i)
	}
	if at := slices.IndexFunc(order, stores); at >= 0 {
		v.others[l.ID.Key] = order[at]
	}
}

// chooseVoters makes the voter that stores most of the requested locks the main one.
func (s *Session) chooseVoters(ctx context.Context, r Request) {
	clear(s.voters.failed)
	if len(s.nodes) == 1 || len(r.Keys) == 0 {
		return
	}
	snapshot, _ := s.reader.Get(ctx, r.Keys...)
	held := make([]int, len(s.nodes))
	for _, l := range snapshot.Locks {
		for i, c := range l.Copies[:min(len(l.Copies), len(held))] {
			if c.Answer == inspect.AnswerHeld {
				held[i]++
			}
		}
	}
	// A change of the voter loses what was sampled so far.
	if most := slices.Max(held); held[s.voters.main] < most && len(s.locks) == 0 {
		s.voters.main = slices.Index(held, most)
	}
	for _, l := range snapshot.Locks {
		if l.State == inspect.Held {
			s.voters.place(l)
		}
	}
}

// resolve returns the servers to sample, and which of them has a key.
func (s *Session) resolve(ctx context.Context, r Request) (all []*server, of func(key string) *server, err error) {
	v := &s.voters
	all, ofMain, err := s.serversOf(ctx, v.main, r)
	if err != nil {
		v.failed[v.main] = true
		return nil, nil, err
	}
	wanted, byVoter, elsewhere := r.filter(), make(map[int]*server), make(map[string]*server)
	for key := range v.others {
		if s.locks[key] == nil && !slices.Contains(r.Keys, key) {
			delete(v.others, key)
		}
		i := v.of(key)
		if i == v.main || !wanted(key) {
			continue
		}
		if byVoter[i] == nil {
			servers, _, err := s.serversOf(ctx, i, r)
			v.failed[i] = err != nil
			if err != nil {
				continue
			}
			byVoter[i], all = servers[0], append(all, servers[0])
		}
		elsewhere[key] = byVoter[i]
	}
	return all, func(key string) *server { return cmp.Or(elsewhere[key], ofMain(key)) }, nil
}
