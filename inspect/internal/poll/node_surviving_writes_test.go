package poll

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// The locks "first", "job" and "last" are acquired in this order, and "job" is missing after the outage.
func TestALockIsLostOnlyIfTheServerMayHaveLostItsWrite(t *testing.T) {
	size := evidence.Known[int64]
	restarted := func(aofSize evidence.Maybe[int64]) evidence.Facts { return evidence.Facts{AOFSize: aofSize} }
	promoted := func(end int64) evidence.Facts {
		return evidence.Facts{Promoted: true, FailedOver: true, FormerReplID: "old", FormerReplEnd: end, AOFSize: size(900)}
	}
	unpromoted := func(id string, offset int64) evidence.Facts {
		return evidence.Facts{Role: "replica", FailedOver: true, ReplID: id, ReplOffset: size(offset)}
	}
	for name, c := range map[string]struct {
		after     evidence.Facts // the file had 500 bytes, and the offset was 500
		survivors []string
		rewritten string // a survivor with a new TTL
		lost      bool
	}{
		"nothing survived":             {after: evidence.Facts{}, lost: true},
		"an old snapshot":              {survivors: []string{"first"}, lost: true},
		"a new snapshot":               {survivors: []string{"first", "last"}},
		"a later lock was restored":    {survivors: []string{"first", "last"}, rewritten: "last", lost: true},
		"the whole file":               {after: restarted(size(520)), survivors: []string{"first"}},
		"the whole file, and renewals": {after: restarted(size(520)), survivors: []string{"first"}, rewritten: "first"},
		"a truncated file":             {after: restarted(size(300)), survivors: []string{"first"}, lost: true},
		"a new file":                   {after: restarted(size(900)), lost: true},
		"a replica that had caught up": {after: promoted(501)},
		"a lagging replica":            {after: promoted(500), survivors: []string{"first"}, lost: true},
		"caught up, not yet promoted":  {after: unpromoted("old", 500)},
		"lagging, not yet promoted":    {after: unpromoted("old", 499), lost: true},
		"another server's replica":     {after: unpromoted("other", 900), lost: true},
	} {
		for _, seenDown := range []bool{false, true} {
			now := time.Now()
			end := now.Add(time.Hour)
			i := inspectorOf(1, Config{})
			i.now = func() time.Time { return now }
			s := schedulerOf(i)
			poll := func(f evidence.Facts, rewritten string, held ...string) judge.Snapshot {
				now = now.Add(time.Second)
				r := store.Report{Facts: f, Progress: &store.Progress{Passes: 1}}
				for _, name := range []string{"first", "job", "last"} {
					q := store.Question{Key: "lock:" + name, Sample: evidence.Sample{Asked: when(now)}}
					if k := s.known[q.Key]; k != nil {
						q.Before, q.Known = k.sample(0)
					} else {
						q.Before.Asked = when(now.Add(-time.Second))
					}
					if slices.Contains(held, name) {
						q.Sample.Presence, q.Sample.Life, q.Sample.Reading = evidence.Present, end.Sub(now), text("7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d")
					}
					if name == rewritten {
						q.Sample.Life = time.Hour
					}
					q.Sample = q.Sample.Succeeds(q.Before)
					r.Answers = append(r.Answers, q)
				}
				r.Facts.At, s.members[0].launched = now, now
				s.applyReply(t.Context(), reply{Report: r, from: s.members[0]})
				return s.compose().Snapshot
			}
			before := evidence.Facts{RunID: "1", Role: "master", ReplID: "old", ReplOffset: size(500), AOFSize: size(500)}
			for _, held := range [][]string{{"first"}, {"first", "job"}, {"first", "job"}, {"first", "job", "last"}} {
				poll(before, "", held...)
			}
			if seenDown {
				now = now.Add(time.Second)
				sendReport(s.inspection, 0, store.Report{Err: &evidence.Failure{Cause: evidence.Unreachable, Text: "gone"}})
				s.compose()
			}
			after := c.after
			after.RunID, after.Role, after.Replaced = "2", cmp.Or(after.Role, "master"), now.Add(time.Second)
			if !after.FailedOver {
				after.Restarted = after.Replaced
			}
			events := poll(after, c.rewritten, c.survivors...).Events
			ended := slices.IndexFunc(events, func(e judge.Event) bool { return e.Key == "lock:job" && e.Kind == judge.Released })
			back := slices.IndexFunc(events, func(e judge.Event) bool { return e.Kind == judge.NodeWentUp })
			if ended < 0 || events[ended].Forgotten() != c.lost || back < 0 || events[back].Restarted() == after.FailedOver {
				t.Errorf("%s, seen down %v: %+v", name, seenDown, events)
			}
		}
	}
}
