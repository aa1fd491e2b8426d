package redis

import (
	"testing"
	"time"
)

func TestPolledTokensAreNotTakenForAwaitedLocks(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		form followedForm
		want bool
	}{
		"brief holds":           {followedForm{deleted: 40, longestLife: 5 * time.Second}, true},
		"few are consumed":      {followedForm{deleted: 3, longestLife: 5 * time.Second}, false},
		"many expire unused":    {followedForm{deleted: 40, expired: 15, longestLife: 5 * time.Second}, false},
		"polled until consumed": {followedForm{deleted: 40, longestLife: 40 * time.Second}, false},
	} {
		if c.form.showsWaiters(time.Minute) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
