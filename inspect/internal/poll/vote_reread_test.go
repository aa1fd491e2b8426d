package poll

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestAReleaseOnItsWayThroughTheNodesLacksNoVotes(t *testing.T) {
	const hold = 3 * time.Second
	const period = 4013 * time.Millisecond // so that polls meet each stage of a release
	for _, gap := range []time.Duration{20 * time.Millisecond, 80 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			layout := distantRedlock([]int{1, 1, 1, 1, 1}, func(node int, at time.Time) map[string]string {
				if at.Sub(began)%period >= hold+time.Duration(node)*gap {
					return nil
				}
				return map[string]string{"lock:a": fmt.Sprintf("9e384e87-1245-4ec8-8000-%012d", at.Sub(began)/period)}
			})
			for _, s := range watchFor(t, layout, 80*period) {
				mustHaveAllVotes(t, s)
			}
		})
	}
}
