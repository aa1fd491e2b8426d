package redis

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/testdata/leaktest"
)

// when returns a round trip that began and ended at the given time.
func when(at time.Time) *evidence.Trip { return &evidence.Trip{Sent: at, Received: at} }

// text returns the reading of a string with the given value.
func text(value string) *evidence.Reading {
	return evidence.Decode(dialect.Text("lock:x", value), dialect.Libraries{})
}

func TestMain(m *testing.M) { leaktest.Main(m) }
