package evidence

import (
	"time"

	"dlock/inspect/dialect"
)

// when is a round trip that took no time.
func when(at time.Time) *Trip { return &Trip{Sent: at, Received: at} }

// text is what a string holds.
func text(value string) *Reading { return Decode(dialect.Text("lock:x", value), dialect.Libraries{}) }
