package dialect

import (
	"errors"
	"testing"
	"time"
)

// learnt decodes an entry with a node's answers, which are given by command.
func learnt(e Entry, byCommand map[string]any) (Decoded, Dialect) {
	d, by := Recognise(e)
	var answers []any
	for _, q := range by.(Curious).Questions(e, d) {
		answers = append(answers, byCommand[q[0]])
	}
	by.(Curious).Learn(e, &d, answers)
	return d, d.Releaser(by)
}

func TestBullAsksItsJob(t *testing.T) {
	none, older, newer := []any{nil, nil, nil}, []any{nil, future, nil}, []any{"mailer-3", future, "1"}
	for _, tt := range []struct {
		name, prefix, token string
		job                 any
		library, owner      string
		confidence          Confidence
		since, repeats      bool
	}{
		{"no job", "bull", vClient + ":3", none, "bullmq", vClient, Certain, false, false},
		{"named worker", "bull", vClient + ":3", newer, "bullmq", "mailer-3", Certain, true, false},
		{"Bull", "bull", vClient, older, "bull", vClient, Certain, true, true},
		{"Elixir", "bull", vClient, newer, "bullmq", "mailer-3", Certain, true, true},
		{"own prefix", "shop", vClient + ":3", older, "bullmq", vClient, Certain, true, false},
		{"own prefix, Python", "shop", vUUID4Hex + ":3", older, "bullmq", vUUID4Hex, Certain, true, false},
		{"own prefix, Bull", "shop", vClient, older, "bull", vClient, Certain, true, true},
		{"own prefix, Elixir", "shop", vClient, newer, "bullmq", "mailer-3", Certain, true, true},
		{"own prefix and token", "shop", "my-token", older, "bullmq", "", Certain, true, true},
		{"own prefix, no job", "shop", vClient + ":3", none, Unknown, "", Possible, false, false},
		{"a hash of something else", "shop", "1", []any{"x", nil, nil}, Unknown, "", Possible, false, true},
		{"refused", "shop", vClient + ":3", errors.ErrUnsupported, "bullmq", vClient, Possible, false, false},
	} {
		d, by := learnt(Text(tt.prefix+":mail:17:lock", tt.token), map[string]any{"HMGET": tt.job})
		h := d.Holders[0]
		if d.Library != tt.library || d.Confidence != tt.confidence || h.Token != tt.token || h.Owner != tt.owner ||
			h.Since.Equal(tFuture) != tt.since || Repeats(by, tt.token) != tt.repeats {
			t.Errorf("%s: %+v", tt.name, d)
		}
	}
}

func TestLaravelCountsBackFromTheEnd(t *testing.T) {
	task, clock := "app:framework/schedule-"+v64Hex[:40], []any{"1796118050", "400000"}
	for _, tt := range []struct {
		name, key string
		left      time.Duration
		clock     any
		want      time.Time
	}{
		{"the default life", task, 21 * time.Hour, clock, tRead.Add(-3 * time.Hour)},
		{"perhaps a short life", task, 10 * time.Minute, clock, time.Time{}},
		{"a longer life", task, 25 * time.Hour, clock, time.Time{}},
		{"no expiry", task, -time.Millisecond, clock, time.Time{}},
		{"no clock", task, 21 * time.Hour, errors.ErrUnsupported, time.Time{}},
		{"on one server", task + "0315", 21 * time.Hour, clock, time.Time{}},
	} {
		d, _ := learnt(Text(tt.key, "b:1;"), map[string]any{"PTTL": tt.left.Milliseconds(), "TIME": tt.clock})
		if got := d.Holders[0].Since; !got.Equal(tt.want) {
			t.Errorf("%s: since %s", tt.name, got)
		}
	}
}

func TestSidekiqAsksForTheWorker(t *testing.T) {
	for info, want := range map[string]string{
		vJob9:                                   "ReportJob",
		`{"worker":"A::B","lock_args":["cut of`: "A::B",
		`{"worker":"cut of`:                     "",
		`{"worker":7}`:                          "",
		"":                                      "",
	} {
		d, _ := learnt(bag(vDigest+":LOCKED", "hash", vJob, "1796118050"), map[string]any{"GETRANGE": info})
		if h := d.Holders[0]; h.Owner != want || !h.Since.Equal(tRead) {
			t.Errorf("%s: %+v", info, h)
		}
	}
}
