package inspect

import (
	"testing"
	"time"
)

// Companions of what is on screen are asked in each look, and those of every other
// lock often enough.
func TestCompanionsHaveTheirTurn(t *testing.T) {
	s, keys := crew(1, 1000)
	s.compose()
	s.inspector.SetVisible([]string{"lock:7"})
	asked := make(map[string]int)
	const looks = int(companionsAge / time.Second)
	for range looks {
		asks := s.lookAt(time.Second)
		for _, key := range keys {
			if asks(s.known[key]) {
				asked[key]++
			}
		}
	}
	for _, key := range keys {
		want := 1
		if key == "lock:7" {
			want = looks
		}
		if asked[key] != want {
			t.Errorf("%s: %d times in %d looks, want %d", key, asked[key], looks, want)
		}
	}
}
