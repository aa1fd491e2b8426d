package cmdutil

import (
	"fmt"
	"slices"
	"testing"

	"dlock/inspect"
)

func TestDataIsAdvisedOnlyForManyKeysWithOneMarker(t *testing.T) {
	released := &inspect.Group{Pattern: "auth:lock:*"}
	released.Released = 1
	expired := &inspect.Group{Pattern: "auth:lock:*"}
	expired.Expired = 50
	for _, c := range []struct {
		name      string
		count     int
		values    []string
		groups    inspect.Groups
		isAdvised bool
	}{
		{name: "lockouts", count: 20, values: []string{"1"}, isAdvised: true},
		{name: "lockouts that expire", count: 45, values: []string{"locked"}, groups: inspect.Groups{expired}, isAdvised: true},
		{name: "too few", count: 19, values: []string{"1"}},
		{name: "two values", count: 38, values: []string{"1", "true"}},
		{name: "a host", count: 20, values: []string{"web-1"}},
		{name: "a process", count: 20, values: []string{"web-1:4242"}},
		{name: "a bare PID", count: 20, values: []string{"4242"}},
		{name: "a worker's token", count: 20, values: []string{"9f86d081884c7d659a2feaa0c55ad015"}},
		{name: "seen to be released", count: 20, values: []string{"1"}, groups: inspect.Groups{released}},
	} {
		var failed FailedKeys
		for n := range c.count {
			owner := inspect.Owner{Token: c.values[n%len(c.values)]}
			failed.Add(&inspect.Lock{ID: inspect.ID{Key: fmt.Sprint("auth:lock:", 1000+n)}, Owners: []inspect.Owner{owner}}, true)
		}
		var want []string
		if c.isAdvised {
			want = []string{"auth:lock:*"}
		}
		if got := failed.dataGlobs(c.groups); !slices.Equal(got, want) {
			t.Errorf("%s: the advice has %q", c.name, got)
		}
	}
}
