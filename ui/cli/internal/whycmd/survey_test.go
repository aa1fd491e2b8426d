package whycmd

import (
	"errors"
	"testing"
	"time"

	"dlock/inspect/who"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
)

func TestATraceCountsOnlyIfItCoversEachShard(t *testing.T) {
	for name, c := range map[string]struct {
		shards  bool
		other   who.Server
		traced  time.Duration
		noTrace text.Safe
	}{
		"both shards":          {shards: true, other: who.Server{Samples: 2, TracedFor: 3 * time.Second}, traced: 3 * time.Second},
		"a shard is too busy":  {shards: true, other: who.Server{Addr: "b:2", Err: errors.New("busy")}, noTrace: "b:2: busy"},
		"a shard has no trace": {shards: true},
		"a replaced primary":   {shards: true, other: who.Server{Replaced: true}, traced: ranFor},
		"an independent node":  {other: who.Server{Addr: "b:2", Err: errors.New("busy")}, traced: ranFor},
	} {
		c.other.Shard = c.shards
		if c.shards {
			c.other.FirstSlot = 8000
		}
		o := observer{explain: func(err error) text.Safe { return text.Clean(err.Error()) }}
		o.take(who.Report{
			Began: now.Add(-ranFor), Polling: &who.Polling{Last: diagnosistest.New().Snapshot},
			Servers: []who.Server{{Shard: c.shards, Samples: 14, TracedFor: ranFor}, c.other},
		})
		s := o.survey()
		if s.Traced != c.traced || s.NoTrace != c.noTrace {
			t.Errorf("%s: traced for %v (%q), want %v (%q)", name, s.Traced, s.NoTrace, c.traced, c.noTrace)
		}
	}
}
