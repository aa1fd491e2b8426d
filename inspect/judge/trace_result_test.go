package judge

import (
	"slices"
	"testing"
)

func TestCertainWaitersComeFirstAndThenTheLowestHost(t *testing.T) {
	t.Parallel()
	want := []TracedClient{
		{Addr: "10.0.0.9:1", Certain: true, Count: 1},
		{Addr: "10.0.0.10:1", Certain: true, Count: 1},
		{Addr: "10.0.0.3:1", Count: 1},
		{Addr: "10.0.0.4:1", Count: 1},
	}
	l := &Lock{State: Held}
	got := l.WithTraceResult(TraceResult{Waiters: []TracedClient{want[1], want[0], want[3], want[2]}}).TraceResult.Waiters
	if !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
