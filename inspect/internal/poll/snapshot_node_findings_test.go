package poll

import (
	"reflect"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/testdata/churntest"
)

func TestPickedLocksGiveTheSameNodeFindings(t *testing.T) {
	t.Parallel()
	uptimes := []time.Duration{time.Second, 20 * time.Second, 3 * time.Minute, 50 * time.Minute, 2 * time.Hour, 9 * time.Hour}
	for seed := range uint64(30) {
		var picker nodeLocks
		for s := range churntest.Snapshots(seed, 60) {
			facts := func() judge.DeploymentFacts {
				d := judge.DeploymentFacts{Quorum: 2}
				for n, name := range churntest.Nodes {
					d.Servers = append(d.Servers, judge.ServerFacts{Name: name, Answers: true, Earlier: new(judge.EarlierLocks), Facts: evidence.Facts{
						At: s.At, Uptime: evidence.Known(uptimes[(int(s.Seq)*(n+1)+int(seed))%len(uptimes)]),
						AOF: evidence.Known(seed%2 == 0), Save: evidence.Known(""),
					}})
				}
				return d
			}
			some, all := facts(), facts()
			got, want := some.Findings(picker.pick(s.Locks, some.Servers), s.At), all.Findings(s.Locks, s.At)
			if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(some, all) {
				t.Fatalf("seed %d, snapshot %d:\n got %+v\nwant %+v", seed, s.Seq, got, want)
			}
		}
	}
}
