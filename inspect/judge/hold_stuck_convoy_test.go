package judge

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
)

func TestAConvoyBehindExpiriesIsNotToldToShortenItsWork(t *testing.T) {
	t.Parallel()
	for onlyExpires, want := range map[bool]string{true: "whether the code releases", false: "Shorten the work"} {
		for name, answer := range map[string]says{"held": has(uuid.NewString(), time.Hour), "free": free} {
			s := newStage(t, 1, Rules{})
			queue := longQueueOf9
			queue.At = s.now.Add(time.Second)
			queue.OnlyExpires = onlyExpires
			s.track.Holds.NewTrace().Contended("lock:x", queue)
			s.step(has(uuid.NewString(), time.Hour))
			l, _ := s.step(answer)
			found, _ := l.StuckFinding()
			if !strings.Contains(found.Advice, want) {
				t.Errorf("%s, want %q: %+v", name, want, found)
			}
		}
	}
}
