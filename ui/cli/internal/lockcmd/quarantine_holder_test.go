package lockcmd

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"dlock/lockcore"
)

func TestAKeyInQuarantineNeedsASignOfItsHolder(t *testing.T) {
	const quarantine = 30 * time.Second
	quarantined := &lockcore.NoQuorumError{
		Need: 1, Of: 1, Nodes: []lockcore.NodeError{{Err: &lockcore.QuarantineError{Left: time.Second}}},
	}
	for name, c := range map[string]struct {
		ttl      time.Duration
		changeAt time.Duration // when the key gets newTTL, or reads begin to fail
		newTTL   time.Duration
		failure  error
		held     bool
		took     time.Duration
	}{
		"no key":                       {},
		"renewed":                      {ttl: 25 * time.Second, changeAt: 5 * time.Second, newTTL: 30 * time.Second, held: true, took: 5 * time.Second},
		"released":                     {ttl: 25 * time.Second, changeAt: 2 * time.Second, held: true, took: 2 * time.Second},
		"outlasts the quarantine":      {ttl: time.Hour, held: true, took: quarantine},
		"expires":                      {ttl: 20 * time.Second, took: 20 * time.Second},
		"expires with the quarantine":  {ttl: quarantine - time.Millisecond, took: quarantine},
		"the server no longer replies": {ttl: time.Hour, changeAt: time.Second, failure: io.EOF, took: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			got := confirmHolder(t.Context(), quarantine, func() (lockcore.Holding, error) {
				remaining := c.ttl - time.Since(began)
				if c.changeAt > 0 && time.Since(began) >= c.changeAt {
					if c.failure != nil {
						return lockcore.Holding{}, c.failure
					}
					remaining = c.changeAt + c.newTTL - time.Since(began)
				}
				if remaining <= 0 {
					return lockcore.Holding{}, quarantined
				}
				return lockcore.Holding{Held: true, Remaining: remaining}, nil
			})
			if took := time.Since(began); got.Held != c.held || took != c.took {
				t.Errorf("%s: held is %v after %v, want %v after %v", name, got.Held, took, c.held, c.took)
			}
		})
	}
}
