package dialect

import "testing"

func TestTheThrottleOfABullQueueIsNamedLikeData(t *testing.T) {
	for key, want := range map[string]bool{"bull:mail:stalled-check": true, "bull:mail:7:lock": false, "lock:stalled-check": false} {
		if got := NamedLikeData(key); got != want {
			t.Errorf("%s: %v, want %v", key, got, want)
		}
	}
}
