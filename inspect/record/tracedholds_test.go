package record

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
)

func TestATracedHoldIsWrittenOnce(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	var holds []inspect.TracedHold
	var written []*inspect.Traced
	for i, addr := range []string{"first:1", "second:1", "third:1", "fourth:1", ""} {
		at := start.Add(time.Duration(i) * time.Second)
		holds = append(holds, inspect.TracedHold{Addr: addr, Start: at.Add(-time.Second), End: at, Ending: trace.Released})
		l := &inspect.Lock{ID: inspect.ID{Key: "k"}, State: inspect.Held}
		if addr != "" {
			l.Traced = &inspect.Traced{Holds: holds[max(0, len(holds)-3):]}
		}
		written = append(written, l.Traced)
		if err := w.Add(inspect.Snapshot{Seq: uint64(i + 1), At: at, Locks: []*inspect.Lock{l}}); err != nil {
			t.Fatal(err)
		}
	}
	r := opened(t, name)
	for i, want := range written {
		got, err := r.At(i)
		if err != nil || !sameTraced(nil, got.Locks[0], &inspect.Lock{Traced: want}) {
			t.Fatalf("snapshot %d: %v, got %+v", i, err, got.Locks)
		}
	}
	if file, _ := os.ReadFile(name); strings.Count(string(file), "second:1") != 1 {
		t.Errorf("a hold is repeated:\n%s", file)
	}
}
