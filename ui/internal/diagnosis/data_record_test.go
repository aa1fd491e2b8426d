package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func TestAShortIdleTimeIsNoReadIfTheTraceHasNoCommand(t *testing.T) {
	const key = "shard:lease:5"
	l := &inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Held}
	l.Idle.Known = true
	l.Idle.Value = time.Second
	read := []trace.CommandCount{{Command: trace.Command{Name: "HGETALL"}, Count: 1}}
	for name, c := range map[string]struct {
		run  Run
		want bool
	}{
		"no command":  {Run{Keys: []string{key}}, false},
		"a command":   {Run{Keys: []string{key}, Commands: read}, true},
		"not counted": {Run{}, true},
	} {
		c.run.Traced = 14 * time.Second
		w := Writer{Snapshot: new(inspect.Snapshot), Run: c.run}
		if got := w.isOnlyRead(Case{Lock: l}); got != c.want {
			t.Errorf("%s: only read is %v", name, got)
		}
	}
}
