package eventview

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func TestAConstantValueGetsTheAddressOfItsOwnHold(t *testing.T) {
	hold := func(addr string, from, to int64) inspect.TracedHold {
		return inspect.TracedHold{Addr: addr, TokenHash: trace.TokenHash("1"), Constant: true, Start: time.Unix(from, 0), End: time.Unix(to, 0)}
	}
	l := &inspect.Lock{Traced: &inspect.Traced{Holds: []inspect.TracedHold{hold("a:1", 10, 12), hold("b:1", 20, 25), hold("c:1", 25, 30)}}}
	for second, want := range map[int64]string{5: "", 11: "a:1", 13: "a:1", 17: "", 21: "b:1", 26: "", 31: "c:1"} {
		got := addressOf(l, "1", time.Unix(second, 0), time.Second)
		if got != want {
			t.Errorf("at %d s: %q, want %q", second, got, want)
		}
	}
}
