package judge

import (
	"slices"
	"testing"
)

func TestShelfReusesItsMemoryOnlyAfterAReset(t *testing.T) {
	var s Shelf[int]
	sizes := []int{1, 5, arenaBlock - 7, 2, 3 * arenaBlock, 1, arenaBlock}
	blocks := 0
	for round := range 2 {
		var taken [][]int
		for i, n := range sizes {
			items := s.Take(n)
			if len(items) != n || cap(items) != n || slices.Max(items) != 0 {
				t.Fatalf("Take(%d) returned %v", n, items)
			}
			for k := range items {
				items[k] = i + 1
			}
			taken = append(taken, items)
		}
		for i, items := range taken {
			if slices.Min(items) != i+1 || slices.Max(items) != i+1 {
				t.Errorf("round %d: slice %d was overwritten", round, i)
			}
		}
		if round == 1 && len(s.blocks) != blocks {
			t.Errorf("%d blocks, before the reset %d", len(s.blocks), blocks)
		}
		blocks = len(s.blocks)
		s.Reset()
	}
}
