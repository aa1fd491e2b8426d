package lockcore_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// rejectInfo has the node reject INFO with at least this many arguments. Only a script's INFO names a section here.
func (n *bubbleNode) rejectInfo(arguments int) {
	n.intercept(func(peer *server.Peer, command string, args ...string) bool {
		isRejected := command == "INFO" && len(args) >= arguments
		if isRejected {
			peer.WriteError("NOPERM this user has no permissions to run the 'info' command")
		}
		return isRejected
	})
}

func entryReturnsWithoutInfo(s *scene) bool {
	s.nodes[0].rejectInfo(0)
	k := s.acquire("job")
	time.Sleep(100 * time.Millisecond)
	s.nodes[0].restart(noData)
	time.Sleep(time.Second)
	return k.Valid()
}

// loseJobAndReplica is an empty restart of a primary whose scripts may not run INFO.
func (s *scene) loseJobAndReplica() jobHolder {
	s.nodes[0].rejectInfo(1)
	s.nodes[0].setInfo("connected_slaves:1\r\n")
	h := s.holdJob()
	time.Sleep(100 * time.Millisecond)
	s.nodes[0].setInfo("connected_slaves:0\r\n")
	s.nodes[0].restart(noData)
	return h
}

func entryReturnsWithoutAReplica(s *scene) bool { return s.loseJobAndReplica().goesOn() }

func TestAnEntryReturnsWhereOnlyScriptsLackInfo(t *testing.T) {
	t.Parallel()
	playRestarts(t, 1, nil, func(s *scene) {
		h := s.loseJobAndReplica()
		h.reconnect()
		s.is("the renewal without a replica", h.Extend(background), lockcore.ErrNoQuorum)
		s.nodes[0].setInfo("connected_slaves:1\r\n")
		s.is("the renewal with one", h.Extend(background), nil)
	})
}

// Without INFO, a flush and broken connections look like an empty restart.
func TestServersTakeAnEntryBackWithoutInfoOnlyOnASentinelsWord(t *testing.T) {
	t.Parallel()
	for _, viaSentinel := range []bool{true, false} {
		set := labtest.StartSentinel(t)
		primary := set.Lab.Nodes()[0]
		admin := labtest.Client(t, primary)
		must(t, admin.ACLSetUser(background, "app", strings.Fields("on >example ~* &* +@all -info")...).Err())
		url := "redis://" + primary.Addr()
		if viaSentinel {
			url = set.URL
		}
		n, err := node.Open(url, node.Options{Timeout: stallTimeout, DialTimeout: stallTimeout, Username: "app", Password: "example"})
		must(t, err)
		t.Cleanup(func() { _ = n.Close() })
		k, err := (&deployment{t: t, nodes: []*node.Node{n}}).stallProofLocker().Acquire(background, "job")
		must(t, err)
		awaitTracking(t, admin)

		_, err = admin.TxPipelined(background, func(p redis.Pipeliner) error {
			p.ClientKillByFilter(background, "user", "app")
			p.FlushAll(background)
			return nil
		})
		must(t, err)
		isBack := func() bool { return admin.Exists(background, k.Key()).Val() == 1 }
		eventually(t, "the entry or the loss", func() bool { return isBack() || k.Err() != nil })
		if isBack() != viaSentinel || errors.Is(k.Err(), lockcore.ErrLost) == viaSentinel {
			t.Errorf("via a sentinel: %v; the entry is back: %v; the lock has ended with %v", viaSentinel, isBack(), k.Err())
		}
	}
}
