package zookeeper

import (
	"context"
	"sync"
	"time"

	"dlock/lockcore/consensus"
)

// sessions knows where clients are, if the members tell that.
type sessions struct {
	client *consensus.ZooKeeper
	pause  time.Duration // between two questions

	mu    sync.Mutex
	known map[int64]consensus.Session
	next  time.Time
}

// find returns the zero value for a session of which no member tells.
func (s *sessions) find(ctx context.Context, id int64) consensus.Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.known[id]; !ok && id != 0 && time.Now().After(s.next) {
		pause := s.pause
		if s.known = s.client.Sessions(ctx); len(s.known) == 0 { // not even ours: the command is off
			pause *= 60
		}
		s.next = time.Now().Add(pause)
	}
	return s.known[id]
}
