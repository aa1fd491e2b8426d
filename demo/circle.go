package demo

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Wait is a worker that holds one lock and waits for another.
type Wait struct{ Worker, Holds, Wants string }

// Circle is a deadlock: each worker wants what the next one holds, and the last
// worker what the first one holds.
type Circle []Wait

// String lists which worker waits for which, "" without a deadlock.
func (c Circle) String() string {
	parts := make([]string, len(c))
	for i, w := range c {
		who := "who"
		if i == 0 {
			who = w.Worker
		}
		parts[i] = fmt.Sprintf("%s waits for %s (%s)", who, c[(i+1)%len(c)].Worker, w.Wants)
	}
	return strings.Join(parts, ", ")
}

// want records which other resource the worker waits for, "" for none. It
// returns the circle that this wait closes, nil if there is none.
func (s *stay) want(resource string) Circle {
	c := s.checker
	c.mu.Lock()
	defer c.mu.Unlock()
	s.wants = resource
	return c.circleFrom(s)
}

// circle returns the deadlock of this moment, nil if there is none.
func (c *checker) circle() Circle {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range slices.Sorted(maps.Keys(c.within)) {
		if circle := c.circleFrom(c.holder(resource)); circle != nil {
			return circle
		}
	}
	return nil
}

// circleFrom follows the waits until they lead back. The caller holds mu.
func (c *checker) circleFrom(first *stay) Circle {
	var circle Circle
	for s := first; s != nil && s.wants != "" && len(circle) < len(c.within); {
		circle = append(circle, Wait{s.Worker, s.Resource, s.wants})
		s = c.holder(s.wants)
		if s == first {
			return circle
		}
	}
	return nil
}

// holder is the worker in the critical section of a resource with a valid lock. The caller holds mu.
func (c *checker) holder(resource string) *stay {
	for s := range c.within[resource] {
		if s.valid() {
			return s
		}
	}
	return nil
}

// seated counts the workers that are in a critical section.
func (c *checker) seated() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	workers := make(map[string]bool)
	for _, stays := range c.within {
		for s := range stays {
			workers[s.Worker] = true
		}
	}
	return len(workers)
}

// awaitTable waits until every philosopher has a fork, with a timeout in case one has crashed.
// Without this barrier the workers drift apart, and a deadlock is rare.
func (w *worker) awaitTable(ctx context.Context) {
	poll(ctx, secondLock, 10*time.Millisecond, func() bool {
		return w.demo.checker.seated() >= min(w.round.workers, w.round.resources)
	})
}
