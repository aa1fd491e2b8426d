package redis

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/testdata/leaktest"
)

// when is a round trip that took no time.
func when(at time.Time) *evidence.Trip { return &evidence.Trip{Sent: at, Received: at} }

// text is what a string holds.
func text(value string) *evidence.Reading {
	return evidence.Decode(dialect.Text("lock:x", value), dialect.Libraries{})
}

func TestMain(m *testing.M) { leaktest.Main(m) }
