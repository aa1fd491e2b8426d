package node

import (
	"slices"
	"testing"
)

func TestReplyLimitsFollowTheFraming(t *testing.T) {
	const valid = "+OK 99999999999\r\n$-1\r\n*-1\r\n:99999999999\r\n$0\r\n\r\n*2\r\n$16\r\n\r\n$99999999999\r\n\r\n-ERR\r\n"
	for size := 1; size <= len(valid); size++ {
		var l replyLimits
		for part := range slices.Chunk([]byte(valid), size) {
			if err := l.check(part); err != nil {
				t.Fatalf("in reads of %d bytes: %v", size, err)
			}
		}
		rejected := false
		for part := range slices.Chunk([]byte("$536870913\r\n"), size) {
			rejected = rejected || l.check(part) != nil
		}
		if !rejected {
			t.Errorf("in reads of %d bytes, a huge length passes", size)
		}
	}
}
