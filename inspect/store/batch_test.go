package store

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

func TestCallsDuringABatchFormTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Batcher[int, []int]
		var sizes []int
		proceed := make(chan struct{})
		var calls sync.WaitGroup
		for n := range 100 {
			calls.Go(func() {
				out, i := g.Do(n, func(in []int) []int {
					sizes = append(sizes, len(in))
					<-proceed
					return in
				})
				if out[i] != n {
					t.Errorf("call %d got the result of call %d", n, out[i])
				}
			})
			synctest.Wait()
		}
		if !slices.Equal(sizes, []int{1}) {
			t.Errorf("batches of %v run at the same time", sizes)
		}
		close(proceed)
		calls.Wait()
		if !slices.Equal(sizes, []int{1, 99}) {
			t.Errorf("batches of %v", sizes)
		}
	})
}
