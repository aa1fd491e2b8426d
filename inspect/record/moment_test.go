package record

import (
	"testing"
	"time"

	"dlock/inspect"
)

func TestAMomentKeepsItsWholeTarget(t *testing.T) {
	s := inspect.Snapshot{At: time.Unix(1e9, 0), Target: inspect.Target{Quorum: 1, DB: 3, Nodes: []inspect.NodeStatus{{Name: "n1"}}}}
	var got inspect.Target
	err := Moment(s).Scan(0, func(f *Frame) error {
		got = f.Target()
		return nil
	})
	if err != nil || got.DB != 3 || got.Quorum != 1 || len(got.Nodes) != 1 {
		t.Errorf("%+v, %v", got, err)
	}
}
