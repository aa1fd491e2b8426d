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

func TestStartDoesNotWaitForTheBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Batcher[int, []int]
		proceed := make(chan struct{})
		var waits []func() ([]int, int)
		for n := range 4 {
			waits = append(waits, g.Start(n, func(in []int) []int {
				<-proceed
				return in
			}))
			synctest.Wait()
		}
		close(proceed)
		for n, want := range [][]int{{0}, {1, 2, 3}, {1, 2, 3}, {1, 2, 3}} {
			if out, i := waits[n](); !slices.Equal(out, want) || out[i] != n {
				t.Errorf("call %d got %v at %d", n, out, i)
			}
		}
	})
}

func TestOverlappingBatchesDoNotWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := Batcher[int, []int]{Overlap: true}
		proceed := make(chan struct{})
		defer close(proceed)
		g.Start(1, func([]int) []int {
			<-proceed
			return nil
		})
		synctest.Wait()
		if out, _ := g.Do(2, slices.Clone); !slices.Equal(out, []int{2}) {
			t.Errorf("a batch of %v", out)
		}
	})
}
