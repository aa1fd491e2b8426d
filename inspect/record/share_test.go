package record

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAnOpenRecordingDoesNotStopRotations(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "r")
	w, err := Create(name, MinMax, "test")
	must(t, err)
	defer w.Close()
	must(t, w.Add(steady(0)))
	r, err := Open(name)
	must(t, err)

	// From the second rotation on, the reader also has the file that is replaced.
	written := 1
	for rotations := 0; rotations < 3; written++ {
		before := w.size
		must(t, w.Add(steady(written)))
		if w.size < before {
			rotations++
			r.Grow()
		}
	}
	first, err := r.At(0)
	if err != nil || difference(steady(0), first, 0) != "" || r.Len() != written {
		t.Errorf("the reader has %d of %d snapshots, the first from %v: %v", r.Len(), written, first.At, err)
	}

	must(t, r.Close())
	files, err := os.ReadDir(dir)
	if err != nil || len(files) != 2 {
		t.Errorf("the folder has %v: %v", files, err)
	}
}
