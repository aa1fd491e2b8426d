package zookeeper

import (
	"context"
	"sync"
	"time"

	"dlock/lockcore/consensus"
)

// sessions caches the client address of each session, if the members report it.
type sessions struct {
	client *consensus.ZooKeeper
	pause  time.Duration // between two queries

	mu    sync.Mutex
	known map[int64]consensus.Session
	next  time.Time
}

// find returns the zero value for a session that no member reports.
func (s *sessions) find(ctx context.Context, id int64) consensus.Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.known[id]; !ok && id != 0 && time.Now().After(s.next) {
		pause := s.pause
		s.known = s.client.Sessions(ctx)
		if len(s.known) == 0 { // not even ours: the command is off
			pause *= 60
		}
		s.next = time.Now().Add(pause)
	}
	return s.known[id]
}
