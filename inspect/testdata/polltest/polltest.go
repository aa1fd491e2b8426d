// Package polltest lets tests outside inspect run an inspector on simulated servers that can fail over.
package polltest

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/internal/poll"
	"dlock/inspect/store"
)

// New returns an inspector that uses package time as its only clock, as testing/synctest requires.
func New(d store.Deployment, c inspect.Config) *inspect.Inspector {
	return &inspect.Inspector{Inspector: poll.New(d, c, time.Now)}
}
