package judge

import "dlock/inspect/evidence"

// holdersFence picks the holder's fencing token from the counters of the nodes that have
// its entry. A quorum stored that token, but a node that the holder regained has the larger
// number of a waiter's attempt. So the most frequent counter wins, and of those the smallest.
func holdersFence(counters []int64) (fence evidence.Maybe[int64]) {
	most := 0
	for _, counter := range counters {
		n := countFunc(counters, func(other int64) bool { return other == counter })
		if n > most || n == most && counter < fence.Value {
			most = n
			fence = evidence.Known(counter)
		}
	}
	return fence
}
