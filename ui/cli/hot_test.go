package cli

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

const hotKey = "lock:hot"

// hotTurn is how long a client of the hot lock keeps a token, at most.
const hotTurn = 20 * time.Millisecond

// hotVotes are what five nodes store during a turn: a letter for each client, and a dot for a free node.
// Most of them show an acquire or a release in progress.
var hotVotes = []string{"aaaaa", "aaaa.", "aaa..", "aaaab", "aaabb", "aabb.", "aabbc", "aa...", "ab...", "a....", "....."}

// hotToken is the token that a node stores during a turn, or "".
func hotToken(turn int64, node int) string {
	random := rand.New(rand.NewPCG(uint64(turn), 1))
	votes := hotVotes[random.IntN(len(hotVotes))]
	client := votes[random.Perm(len(votes))[node]]
	if client == '.' {
		return ""
	}
	return fmt.Sprintf("7613c2aa-0d4e-4c57-b1f0-%c%011d", client, turn)
}

// contendForHotLock simulates Redlock clients that take turns at a lock until stop is called. Real clients
// would stall on a busy machine, and an alarm would then be a true one. So the turn follows from the clock,
// and a proxy writes its token just before the node gets a request: no read finds a token after its turn.
func contendForHotLock(s *harness.Site, key string) (stop func()) {
	began := time.Now()
	var stopped atomic.Bool
	var writing [5]sync.Mutex
	var clients []*redis.Client
	for i, n := range s.Lab.Nodes() {
		client := labtest.Client(s.T, n)
		clients = append(clients, client)
		written := int64(-1)
		s.URLs[i] = harness.BeforeRequests(s.T, n.Addr(), func([]byte) {
			writing[i].Lock()
			defer writing[i].Unlock()
			turn := int64(time.Since(began) / hotTurn)
			if turn == written || stopped.Load() {
				return
			}
			written = turn
			token := hotToken(turn, i)
			if token == "" {
				client.Del(s.T.Context(), key)
				return
			}
			expiry := began.Add(time.Duration(turn)*hotTurn + 10*time.Minute)
			client.Do(s.T.Context(), "SET", key, token, "PXAT", expiry.UnixMilli())
		})
	}
	return func() {
		stopped.Store(true)
		for i, client := range clients {
			writing[i].Lock()
			client.Del(s.T.Context(), key)
			writing[i].Unlock()
		}
	}
}

// hotAlarms are the statuses that a read in the middle of an acquire or a release could cause.
const hotAlarms = "split,partial,degraded,leftover,unknown"

func TestListOfAHotLockRaisesNoAlarm(t *testing.T) {
	t.Parallel()
	labtest.NeedServer(t)
	s := harness.NewSite(t, lab.Process, 5)
	stop := contendForHotLock(s, hotKey)

	// Without the second read, about half of these lists fail.
	for range 10 {
		e := s.Run("ls", "--fail-on", hotAlarms)
		if e.Code != exit.OK {
			t.Errorf("ls: %+v", e)
		}
	}

	stop()
	s.Do([]int{1, 2}, "SET", hotKey, "token-a", "PX", 3_600_000)
	s.Do([]int{3, 4}, "SET", hotKey, "token-b", "PX", 3_600_000)
	harness.WantCode(t, s.Run("ls", "--fail-on", "split"), exit.Trouble)
}
