package watchcmd

import (
	"io"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
)

func TestEventsDoNotWaitForAPendingNode(t *testing.T) {
	snapshot := func(second int64, last inspect.NodeState) inspect.Snapshot {
		nodes := []inspect.NodeStatus{{State: inspect.NodeUp}, {State: inspect.NodeUp}, {Name: "n3", State: last}}
		return inspect.Snapshot{
			At:     time.Unix(second, 0),
			Target: inspect.Target{Quorum: 2, Nodes: nodes},
			Events: []inspect.Event{{Kind: inspect.Taken, Key: "k"}},
		}
	}
	for _, later := range []inspect.NodeState{inspect.NodeUp, inspect.NodeDown, inspect.NodePending} {
		var warnings strings.Builder
		f := cmdutil.NewFactory(nil, nil, io.Discard, &warnings)
		f.Settings.Timeout = 2 * time.Second
		w := watcher{Factory: f, queue: newEventQueue(maxQueued), fold: newRenewalFold(f, options{})}
		w.observe(snapshot(0, inspect.NodePending))
		w.queue.close()
		if events, _ := w.queue.take(); len(events) != 1 || warnings.Len() > 0 {
			t.Errorf("events %v, warnings %q", events, &warnings)
		}
		if err := w.ending(); err == nil || !strings.Contains(err.Error(), "n3") {
			t.Errorf("an early end: %v", err)
		}

		w.observe(snapshot(3, later))
		incomplete := later != inspect.NodeUp
		if err := w.ending(); (err != nil) != incomplete || strings.Contains(warnings.String(), "n3") != incomplete {
			t.Errorf("then %s: %v, warnings %q", later, err, &warnings)
		}
	}
}
