package record

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Whatever a file holds, it opens or does not, and what it shows can be shown.
func FuzzOpen(f *testing.F) {
	dir := f.TempDir()
	name := filepath.Join(dir, "seed")
	w, err := Create(name, DefaultMax, "test")
	if err != nil {
		f.Fatal(err)
	}
	c := newCrowd(3)
	for n := range 6 {
		if n == 3 {
			w.since = segmentLeast + 1
		}
		if err := w.Add(c.step(1)); err != nil {
			f.Fatal(err)
		}
	}
	w.Close()
	seed, err := os.ReadFile(name)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	lines := bytes.SplitAfter(seed, []byte("\n"))
	f.Add(bytes.Join(lines[:3], nil))
	f.Add(append(append([]byte{}, lines[0]...), `{"t":5,"k":1,"nd":[[0,"n"]],"lk":[{"i":0,"k":"a","o":[["t"]],"x":[1],"v":0,"a":"held"}],"ev":[[0,"taken",0,0]],"hi":[[0,[0,"x"]]]}`+"\n"...))
	f.Fuzz(func(t *testing.T, b []byte) {
		name := filepath.Join(t.TempDir(), "r")
		if err := os.WriteFile(name, b, 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := Open(name)
		if err != nil {
			return
		}
		defer r.Close()
		for _, n := range []int{r.Len() - 1, 0, r.Len() / 2} {
			s, err := r.At(n)
			if err != nil {
				continue
			}
			for i := range s.Locks {
				if i > 0 && s.Locks[i-1].Trouble() > s.Locks[i].Trouble() {
					t.Fatal("the locks are not in order")
				}
			}
		}
		told := 0
		if err := r.Scan(0, func(f *Frame) error { told++; return nil }); err == nil && told != r.Len() {
			t.Fatalf("a scan shows %d of %d pictures", told, r.Len())
		}
		if _, err := r.Summarise(time.Time{}, nil, func(string) bool { return false }); err != nil && r.Damaged() == 0 {
			t.Fatal(err)
		}
	})
}
