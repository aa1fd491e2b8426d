package redis

import (
	"testing"
	"time"

	"go.uber.org/goleak"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// when is a round trip that took no time.
func when(at time.Time) *evidence.Trip { return &evidence.Trip{Sent: at, Received: at} }

// text is what a string holds.
func text(value string) *evidence.Reading {
	return evidence.Decode(dialect.Text("lock:x", value), dialect.Libraries{})
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
