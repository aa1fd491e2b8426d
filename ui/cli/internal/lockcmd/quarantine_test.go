package lockcmd

import (
	"syscall"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestAQuarantineIsOneSentence(t *testing.T) {
	left := func(d time.Duration) error { return &lockcore.QuarantineError{Left: d} }
	for want, errs := range map[string][2]error{
		"n2 and n3 restarted or were found empty, and are in quarantine for up to 30s":             {left(28 * time.Second), left(30 * time.Second)},
		"n2 and n3 restarted or were found empty, and are in quarantine":                           {left(time.Second), left(0)},
		"n3 restarted or was found empty, and is in quarantine until more nodes reply; restore n2": {syscall.ECONNREFUSED, left(time.Second)},
	} {
		nodes := []lockcore.NodeError{{Node: "n2", Err: errs[0]}, {Node: "n3", Err: errs[1]}}
		got := new(Locker).quarantine(&lockcore.NoQuorumError{Need: 2, Reached: 1, Of: 3, Nodes: nodes})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
