package demo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/lockcore"
)

// Moment is a snapshot of the nodes and clients, taken with one line of the tour.
type Moment struct {
	// Resource is the lock that Votes are for; Need of them make a holder.
	Resource string
	Need     int
	Votes    []NodeVote
	Roles    []Role
	// Acquisition is set in a moment of an attempt in slow motion, which has no Roles.
	Acquisition *Acquisition
}

// NodeVote is what a node stored under the lock's key.
type NodeVote struct {
	Node string
	// Owner is "" where the lock is free. Left is negative without an expiry.
	Owner string
	Left  time.Duration
	// Expires is when the key expires, zero if there is none or it has no TTL. In the newest
	// moment of a paced tour it follows renewals. It is also zero in a still picture: one that is
	// replayed, or ends a step.
	Expires time.Time
	// A node that is Quarantined answers, but gives no vote.
	Dead, Quarantined bool
}

// Word is the vote in brief: the owner's name, or why there is none.
func (v NodeVote) Word() string {
	switch {
	case v.Dead:
		return "DOWN"
	case v.Owner != "":
		return v.Owner
	case v.Quarantined:
		return "no vote"
	}
	return "free"
}

// Role is what one participant of a step is doing.
type Role struct {
	Name, Does, Note string
	// Harm says that this is what a lock should have prevented.
	Harm bool
}

// Caption says what the votes are for and how they stand.
func (m Moment) Caption() string {
	if m.Need == 1 {
		return "holder of " + m.Resource
	}

	var owners []string
	count := map[string]int{}
	for _, v := range m.Votes {
		count[v.Owner]++
		if v.Owner != "" && count[v.Owner] == 1 {
			owners = append(owners, v.Owner)
		}
	}

	for i, o := range owners {
		owners[i] = fmt.Sprintf("%s has %d", o, count[o])
	}
	if owners == nil {
		owners = []string{"none"}
	}
	return fmt.Sprintf("votes on %s (quorum %d of %d): %s",
		m.Resource, m.Need, len(m.Votes), strings.Join(owners, ", "))
}

// is sets what a participant is doing, from the next snapshot on.
func (s *stage) is(name, does, note string) { s.plays(Role{Name: name, Does: does, Note: note}) }

func (s *stage) holds(name, note string) { s.is(name, "HOLDS "+s.resource, note) }

func (s *stage) plays(r Role) {
	if i := slices.IndexFunc(s.roles, func(o Role) bool { return o.Name == r.Name }); i >= 0 {
		s.roles[i] = r
		return
	}
	s.roles = append(s.roles, r)
}

// stageNode is a node with a connection that no fault of a client touches.
type stageNode struct {
	*lab.Node
	client redis.UniversalClient
}

// vote reads what the node stores under a key.
func (n stageNode) vote(ctx context.Context, key string) (NodeVote, error) {
	v := NodeVote{Node: n.Name(), Dead: n.State() == lab.Down}
	if v.Dead {
		return v, nil
	}

	pipe := n.client.TxPipeline()
	values := pipe.MGet(ctx, key, lockcore.NodeKey(lockcore.DefaultPrefix))
	left := pipe.PTTL(ctx, key)
	if _, err := pipe.Exec(ctx); err != nil {
		return v, err
	}

	if value, ok := values.Val()[0].(string); ok {
		v.Owner = value
		v.Left = left.Val()
		if v.Left >= 0 {
			v.Expires = time.Now().Add(v.Left)
		}
		if token, ok := lockcore.ParseToken(value); ok {
			v.Owner = token.Owner
		}
	}
	if value, ok := values.Val()[1].(string); ok {
		marker, _ := lockcore.ParseMarker(value)
		v.Quarantined = marker.Until.After(time.Now())
	}
	return v, nil
}

// letter is the vote in a pattern: the owner's first letter, - for free, q for
// quarantined.
func (v NodeVote) letter() byte {
	switch {
	case v.Owner != "":
		return v.Owner[0]
	case v.Quarantined:
		return 'q'
	}
	return '-'
}

// withoutCountdown makes a still picture of the votes, which stays true to its text.
func withoutCountdown(votes []NodeVote) []NodeVote {
	for i := range votes {
		votes[i].Expires = time.Time{}
	}
	return votes
}

// say waits until the nodes match the pattern, adds a line with a snapshot of them,
// and leaves time to read it.
func (s *stage) say(pattern, format string, args ...any) {
	s.tell(s.read(s.nodes, pattern), format, args...)
	if s.err == nil && s.pace > 0 {
		s.follow()
		sleep(s.ctx, s.pace)
		s.err = s.ctx.Err()
	}
}

// end adds the last line of a step, with a frozen snapshot: the keys on the nodes expire
// while the line stays on the screen.
func (s *stage) end(pattern, format string, args ...any) {
	s.tell(withoutCountdown(s.read(s.nodes, pattern)), format, args...)
}

func (s *stage) tell(votes []NodeVote, format string, args ...any) {
	if s.err == nil {
		s.add(fmt.Sprintf(format, args...), Moment{
			Resource: s.resource,
			Need:     s.need,
			Votes:    votes,
			Roles:    slices.Clone(s.roles),
		})
	}
}

func (s *stage) add(line string, m Moment) {
	s.unfollow()
	s.tour.tell(func(t *TourStatus) {
		t.Lines = append(t.Lines, line)
		t.Moments = append(t.Moments, m)
	})
}

// follow keeps the expiry times of the newest moment up to date, until unfollow.
func (s *stage) follow() {
	const period = 100 * time.Millisecond
	ctx, cancel := context.WithCancel(context.Background())
	var readers sync.WaitGroup
	s.unfollow = func() {
		cancel()
		readers.Wait()
	}

	key := s.key()
	for i, n := range s.nodes {
		readers.Go(func() {
			for sleep(ctx, period) {
				now, err := n.vote(ctx, key)
				s.tour.tell(func(t *TourStatus) {
					v := &t.Moments[len(t.Moments)-1].Votes[i]
					// Less than a period is the noise of reading, and no renewal.
					if err == nil && now.Owner == v.Owner && now.Expires.Sub(v.Expires) > period {
						v.Expires = now.Expires
					}
				})
			}
		})
	}
}
