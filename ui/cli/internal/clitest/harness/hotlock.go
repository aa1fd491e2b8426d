package harness

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// HotKey is a lock on five nodes that changes hands faster than dlock reads it.
const HotKey = "lock:hot"

// HotTurn is how long a client of the hot lock keeps a token, at most.
const HotTurn = 20 * time.Millisecond

// HotAlarms are the statuses that a read in the middle of an acquire or a release could cause.
const HotAlarms = "split,partial,degraded,leftover,unknown"

// hotVotes are what five nodes store during a turn: a letter for each client, and a dot for a free node.
// Most of them show an acquire or a release in progress.
var hotVotes = []string{"aaaaa", "aaaa.", "aaa..", "aaaab", "aaabb", "aabb.", "aabbc", "aa...", "ab...", "a....", "....."}

// HotToken is the token that a node stores during a turn, or "".
func HotToken(turn int64, node int) string {
	random := rand.New(rand.NewPCG(uint64(turn), 1))
	votes := hotVotes[random.IntN(len(hotVotes))]
	client := votes[random.Perm(len(votes))[node]]
	if client == '.' {
		return ""
	}
	return fmt.Sprintf("7613c2aa-0d4e-4c57-b1f0-%c%011d", client, turn)
}
