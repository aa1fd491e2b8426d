package lockcore_test

import (
	"bytes"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"

	"dlock/lockcore"
)

func isScan(request []byte) bool { return bytes.Contains(request, []byte("\r\nscan\r\n")) }

// scanPage answers a SCAN with emptyPages empty pages, and then with all keys. An embedded node
// ignores COUNT.
func (n *bubbleNode) scanPage(peer *server.Peer, args []string) {
	cursor, _ := strconv.Atoi(args[0])
	if cursor == int(n.emptyPages.Load()) {
		n.redis.Server().Dispatch(peer, append([]string{"SCAN", wholeScan}, args[1:]...))
		return
	}
	peer.WriteLen(2)
	peer.WriteBulk(strconv.Itoa(cursor + 1))
	peer.WriteLen(0)
}

// wholeScan is a cursor 0 that scanPage leaves to the embedded node.
const wholeScan = "00"

// slowScan restarts node 0 after a long TTL was used, and gives node 1 that many empty pages.
func (s *scene) slowScan(pages int32) {
	s.is("the release", s.acquire("nightly", lockcore.WithTTL(12*time.Hour)).Release(background), nil)
	s.exit()
	s.nodes[1].emptyPages.Store(pages)
	s.nodes[0].restart(nil)
}

// slowScanner is a client that needs 800 ms for each page of node 1.
func (s *scene) slowScanner() *client {
	c := s.newClient()
	c.links[1].holdsUp = func(request []byte) bool {
		if isScan(request) {
			time.Sleep(800 * time.Millisecond)
		}
		return false
	}
	return c
}

// lockAndExit is a short-lived program.
func (s *scene) lockAndExit(c *client) {
	s.is("a lock", c.locker.Do(background, "job", noWork), nil)
	c.close()
}

func TestAClientThatExitsFinishesItsRecovery(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.slowScan(4)
		s.lockAndExit(s.slowScanner())
		time.Sleep(11 * time.Second)
		s.lockAndExit(s.slowScanner())
		if _, votes := s.nodes[0].marked(); !votes {
			t.Error("the node does not vote")
		}
	})
}

// The scan takes 4 s, and Close waits for 2 s. Whenever a short-lived client has given up, the
// next one asks for the claim just before the long-lived client does.
func anyClaimant(s *scene) bool {
	const claim = "lock:fence:{lock:node}"
	s.slowScan(4)
	var exits sync.WaitGroup
	defer exits.Wait()
	shortLived := make(chan *client, 4)
	for range cap(shortLived) {
		shortLived <- s.slowScanner()
	}
	startNext := func() {
		select {
		case c := <-shortLived:
			exits.Go(func() {
				began := time.Now()
				s.lockAndExit(c)
				if time.Since(began) > 4*time.Second {
					s.t.Errorf("Close took %v", time.Since(began))
				}
			})
			time.Sleep(200 * time.Millisecond)
		default:
		}
	}
	longLived := s.slowScanner()
	var started atomic.Bool
	longLived.links[0].holdsUp = func(request []byte) bool {
		if bytes.Contains(request, []byte(claim)) {
			if !started.Swap(true) || s.stored(0, claim) == "1 0" {
				startNext()
			}
		}
		return false
	}
	s.is("a lock", longLived.locker.Do(background, "other", noWork), nil)
	time.Sleep(12 * time.Second)
	_, votes := s.nodes[0].marked()
	return !votes
}

func TestAScanOutlastsTimeouts(t *testing.T) {
	t.Parallel()
	playRestarts(t, 3, nil, func(s *scene) {
		s.slowScan(4)
		c := s.newClient()
		var scans atomic.Int32
		c.links[1].holdsUp = func(request []byte) bool {
			if isScan(request) && scans.Add(1)%3 == 0 {
				time.Sleep(1500 * time.Millisecond)
			}
			return false
		}
		s.is("a lock", c.locker.Do(background, "job", noWork), nil)
		time.Sleep(20 * time.Second)
		if _, votes := s.nodes[0].marked(); !votes || scans.Load() != 7 {
			t.Errorf("after %d requests for 5 pages, votes = %v", scans.Load(), votes)
		}
	})
}
