package cmdutil

import (
	"context"
	"strings"
	"testing"

	"dlock/inspect"
)

// skippingInspector emits one snapshot for each number of skipped keys.
type skippingInspector struct {
	Inspector
	skipped []int
}

func (i skippingInspector) Watch(_ context.Context, emit func(inspect.Snapshot)) error {
	for _, n := range i.skipped {
		emit(inspect.Snapshot{Scan: inspect.Progress{Unread: n}})
	}
	return nil
}

func TestAWatchReportsSkippedKeysOnce(t *testing.T) {
	var out strings.Builder
	in := Connections{{Inspector: skippingInspector{skipped: []int{0, 570, 580}}, databases: new(databases)}}
	NewFactory(nil, nil, nil, &out).MonitorScans(in)
	if err := in[0].Watch(t.Context(), func(inspect.Snapshot) {}); err != nil {
		t.Fatal(err)
	}
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "skipped 570 likely non-lock keys") {
		t.Errorf("got %q", got)
	}
}
