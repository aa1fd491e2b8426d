package record

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
)

// A file that is cut at any byte opens with what its whole lines tell.
func TestCutAtAnyByte(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		name, _ := recorded(t, rt, 8, 0)
		whole, err := os.ReadFile(name)
		if err != nil {
			rt.Fatal(err)
		}
		full := opened(t, name)
		cut := filepath.Join(t.TempDir(), "cut")
		n := rapid.IntRange(0, len(whole)).Draw(rt, "bytes")
		if rapid.IntRange(0, 3).Draw(rt, "at a line's end") == 0 {
			n += max(0, bytes.IndexByte(whole[n:], '\n'))
		}
		if err := os.WriteFile(cut, whole[:n], 0o600); err != nil {
			rt.Fatal(err)
		}
		// Without the header. A line that lacks only its newline is whole.
		lines := bytes.Count(whole[:min(n+1, len(whole))], []byte("\n")) - 1
		r, err := Open(cut)
		if lines < 1 {
			if err == nil {
				rt.Fatalf("%d lines are a recording", lines)
			}
			return
		}
		if err != nil || r.Len() != lines {
			rt.Fatalf("%d lines are %d pictures (%v)", lines, r.Len(), err)
		}
		defer r.Close()
		got, _ := r.At(lines - 1)
		want, _ := full.At(lines - 1)
		if d := difference(want, got, 0); d != "" {
			rt.Fatalf("the last picture differs%s", d)
		}

		// It can be continued, and what is added is read.
		w, err := Create(cut, DefaultMax, "test")
		if err != nil {
			rt.Fatal(err)
		}
		more := newWorld(rt, 0).step()
		if err := w.Add(more); err != nil {
			rt.Fatal(err)
		}
		w.Close()
		again := opened(t, cut)
		last, err := again.At(again.Index(more.At))
		if d := difference(more, last, 0); err != nil || d != "" {
			rt.Fatalf("what was added differs%s (%v)", d, err)
		}
	})
}

// steady is a picture that takes some room.
func steady(n int) inspect.Snapshot {
	at := start.Add(time.Duration(n) * time.Second)
	s := inspect.Snapshot{Seq: uint64(n), At: at, Target: inspect.Target{Topology: inspect.Single, Quorum: 1, Nodes: []inspect.NodeStatus{{Name: "n1", Addr: "h:1", State: inspect.NodeUp}}}}
	for i := range 40 {
		l := inspect.Lock{ID: inspect.ID{Key: strings.Repeat("k", i)}, State: inspect.Held, HeldSince: at, Resource: strings.Repeat("x", 100+n%7)}
		s.Locks = append(s.Locks, &l)
	}
	s.Locks = s.Locks[1:]
	return s
}

func TestRotationKeepsTheNewestHalf(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	const pictures = 400
	for n := range pictures {
		if err := w.Add(steady(n)); err != nil {
			t.Fatal(err)
		}
	}
	w.Close()
	var size int64
	for _, one := range []string{name, older(name)} {
		info, err := os.Stat(one)
		if err != nil {
			t.Fatal(err)
		}
		if runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
			t.Errorf("%s has mode %v", one, info.Mode())
		}
		size += info.Size()
	}
	if size > MinMax {
		t.Errorf("it takes %d bytes, more than %d", size, MinMax)
	}
	r := opened(t, name)
	if r.Len() >= pictures || r.Len() < 20 {
		t.Fatalf("%d pictures are left", r.Len())
	}
	for n := range r.Len() {
		s, err := r.At(n)
		want := steady(pictures - r.Len() + n)
		if d := difference(want, s, 0); err != nil || d != "" {
			t.Fatalf("picture %d differs%s (%v)", n, d, err)
		}
		if n > 0 && r.lines[n].key && r.lines[n-1].key {
			t.Errorf("picture %d is a key frame behind another", n)
		}
	}
}

// Since when there is nothing more is known, however often the file was begun anew
// and by how many runs, also to whoever got one of the two files only.
func TestTellsWhatIsGone(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	runs := 0
	for _, c := range []struct {
		what       string
		full, gone bool
	}{
		{"one file", false, false}, {"continued", false, false}, {"two files", true, false},
		{"the first is gone", true, true}, {"continued again", false, true}, {"one more is gone", true, true},
	} {
		w, err := Create(name, MinMax, "test")
		must(t, err)
		if c.full {
			w.most = 10_000 // room for one picture
		}
		must(t, w.Add(steady(runs)))
		runs++
		w.Close()
		began, apart := opened(t, name).Gone()
		if began.IsZero() == c.gone || c.gone && !began.Equal(steady(0).At) || apart != "" {
			t.Errorf("%s: it began at %v, apart %q", c.what, began, apart)
		}
	}
	must(t, os.Rename(older(name), name+"-other"))
	if began, apart := opened(t, name).Gone(); !began.Equal(steady(0).At) || apart != older(name) {
		t.Errorf("the newer file alone: it began at %v, apart %q", began, apart)
	}
	must(t, os.Rename(name+"-other", older(name)))
	if began, apart := opened(t, older(name)).Gone(); !began.Equal(steady(0).At) || apart != "" {
		t.Errorf("the older file alone: it began at %v, apart %q", began, apart)
	}
}

func TestOtherFilesAreLeftAlone(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"notes": "my notes\n", "json": `{"schema":1}` + "\n", "one": "x",
		"newer": `{"dlock":"recording","schema":99}` + "\n", "other": `{"dlock":"audit","schema":1}` + "\n",
	} {
		path := filepath.Join(dir, name)
		for _, at := range []string{path, older(path)} {
			if err := os.WriteFile(at, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			if w, err := Create(path, MinMax, "test"); err == nil {
				w.Close()
				t.Errorf("%s is overwritten", filepath.Base(at))
			}
			if at == path {
				if _, err := Open(path); err == nil {
					t.Errorf("%s is a recording", name)
				}
			}
			got, _ := os.ReadFile(at)
			if string(got) != content {
				t.Errorf("%s is now %q", filepath.Base(at), got)
			}
			os.Remove(at)
		}
	}
	if _, err := Create(dir, MinMax, "test"); err == nil {
		t.Error("a folder is written to")
	}
	if _, err := Create(filepath.Join(dir, "r"), MinMax-1, "test"); err == nil {
		t.Error("it takes less room than there is")
	}
	if _, err := Open(filepath.Join(dir, "none")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a file that is not there: %v", err)
	}
}

// A line that is damaged takes with it what builds on it, and nothing else.
func TestDamagedLinesArePassedOver(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, DefaultMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	for n := range 9 {
		if n == 5 {
			w.since = segmentLeast + 1
		}
		if err := w.Add(steady(n)); err != nil {
			t.Fatal(err)
		}
	}
	w.Close()
	b, _ := os.ReadFile(name)
	lines := bytes.SplitAfter(b, []byte("\n"))
	bad := lines[1+3]
	copy(bad[len(bad)-6:], "[[[") // of the fourth picture
	if err := os.WriteFile(name, bytes.Join(lines, nil), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, order := range [][]int{{8, 4, 0}, {3, 8}, {0, 1, 2, 3, 4, 5, 6, 7, 8}} {
		r := opened(t, name)
		for _, n := range order {
			want := n
			if n == 3 || n == 4 {
				want = 2
			}
			s, err := r.At(n)
			if d := difference(steady(want), s, 0); err != nil || d != "" {
				t.Errorf("%v: picture %d is not %d%s (%v)", order, n, want, d, err)
			}
		}
		if n := r.Damaged(); n != 2 {
			t.Errorf("%v: %d lines are damaged", order, n)
		}
	}
}

// When writing fails, recording stops with one reason, and whoever gives it
// snapshots is not held up.
func TestRecorderStopsWhenWritingFails(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	told := make(chan error, 9)
	r := Start(w, func(err error) { told <- err })
	r.Add(steady(0))
	huge := steady(1)
	huge.Locks[0].Resource = strings.Repeat("x", MinMax)
	r.Add(huge)
	if err := <-told; !strings.Contains(err.Error(), "exceeds half") {
		t.Error(err)
	}
	for n := range 9 {
		r.Add(steady(2 + n))
	}
	if err := r.Close(); err == nil || len(told) > 0 {
		t.Errorf("at the end: %v, told %d times more", err, len(told))
	}
}

func TestRecorderWritesTheLast(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	r := Start(w, nil)
	for n := range 50 {
		r.Add(steady(n))
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	rec := opened(t, name)
	s, err := rec.At(rec.Len() - 1)
	if d := difference(steady(49), s, 0); err != nil || d != "" {
		t.Errorf("the last picture differs%s (%v)", d, err)
	}
}

// A disk that is full cuts a line; the file is as it was before.
func TestFullDisk(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip("this system has no /dev/full")
	}
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Add(steady(0)); err != nil {
		t.Fatal(err)
	}
	w.file.Close()
	w.file = full
	if err := w.Add(steady(1)); err == nil || strings.Contains(err.Error(), "/dev/full") {
		t.Errorf("a full disk: %v", err)
	}
	full.Close()
	if r := opened(t, name); r.Len() != 1 {
		t.Errorf("%d pictures are left", r.Len())
	}
}

// What comes between a recorder and its file ends the recording with a reason,
// and leaves what is in the file alone; a second recorder is refused.
func TestFileIsOneRecordersOwn(t *testing.T) {
	for _, c := range []struct {
		name    string
		disturb func(t *testing.T, name string)
		words   string
	}{
		{"removed", func(t *testing.T, name string) { must(t, os.Remove(name)) }, "moved or removed"},
		{"moved", func(t *testing.T, name string) { must(t, os.Rename(name, name+".old")) }, "moved or removed"},
		{"another in its place", func(t *testing.T, name string) {
			must(t, os.Rename(name, name+".old"))
			must(t, os.WriteFile(name, []byte("notes"), 0o600))
		}, "moved or removed"},
		{"emptied", func(t *testing.T, name string) { must(t, os.Truncate(name, 0)) }, "another program"},
		{"appended to", func(t *testing.T, name string) {
			f, err := os.OpenFile(name, os.O_APPEND|os.O_WRONLY, 0)
			must(t, err)
			_, err = f.WriteString("x\n")
			must(t, err)
			must(t, f.Close())
		}, "another program"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if runtime.GOOS == "windows" && strings.Contains(c.words, "moved") {
				t.Skip("open files are not moved here")
			}
			name := filepath.Join(t.TempDir(), "r")
			w, err := Create(name, DefaultMax, "test")
			must(t, err)
			defer w.Close()
			must(t, w.Add(steady(0)))
			c.disturb(t, name)
			before, _ := os.ReadFile(name)
			if err := w.Add(steady(1)); err == nil || !strings.Contains(err.Error(), c.words) {
				t.Errorf("the reason is %v", err)
			}
			if after, _ := os.ReadFile(name); !bytes.Equal(before, after) {
				t.Errorf("%d bytes became %d", len(before), len(after))
			}
		})
	}
	t.Run("a second recorder", func(t *testing.T) {
		name := filepath.Join(t.TempDir(), "r")
		w, err := Create(name, MinMax, "test")
		must(t, err)
		for n := range 200 { // also after it was begun anew
			must(t, w.Add(steady(n)))
			if second, err := Create(name, MinMax, "test"); !errors.Is(err, errHeld) {
				second.Close()
				t.Fatalf("a second recorder at %d: %v", n, err)
			}
		}
		must(t, w.Close())
		w, err = Create(name, MinMax, "test")
		must(t, err)
		must(t, w.Close())
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// No line that cannot be read goes uncounted, whatever it is that is wrong with
// it; blank ones are none.
func TestNoLossIsSilent(t *testing.T) {
	whole := filepath.Join(t.TempDir(), "r")
	w, err := Create(whole, DefaultMax, "test")
	must(t, err)
	for n := range 6 {
		must(t, w.Add(steady(n)))
	}
	must(t, w.Close())
	b, _ := os.ReadFile(whole)
	lines := strings.SplitAfter(string(b), "\n")
	const at = 3 // of the lines, 0 is the header
	for _, c := range []struct {
		name, bad       string
		pictures, count int
	}{
		{"blank lines", "\n \r\n" + lines[at], 6, 0},
		{"no JSON", "x\n", 5, 4},
		{"no moment", "{}\n", 5, 4},
		{"too long", `{"t":1,"x":"` + strings.Repeat("a", maxLine) + "\"}\n", 5, 4},
		{"a header in between", lines[0] + lines[at], 6, 4},
		{"cut and continued", lines[at][:len(lines[at])/2] + "\n", 6, 4},
	} {
		t.Run(c.name, func(t *testing.T) {
			name := filepath.Join(t.TempDir(), "r")
			must(t, os.WriteFile(name, []byte(strings.Join(lines[:at], "")+c.bad+strings.Join(lines[at+1:], "")), 0o600))
			r := opened(t, name)
			if _, err := r.At(r.Len() - 1); err != nil {
				t.Fatal(err)
			}
			if r.Len() != c.pictures || r.Damaged() != c.count || r.DamagedAt(r.Len()-1) != (c.count > 0) || r.DamagedAt(0) {
				t.Errorf("%d pictures, %d lines are damaged, the last: %v", r.Len(), r.Damaged(), r.DamagedAt(r.Len()-1))
			}
		})
	}
	t.Run("no key frame", func(t *testing.T) {
		name := filepath.Join(t.TempDir(), "r")
		must(t, os.WriteFile(name, []byte(lines[0]+"x\n"), 0o600))
		if _, err := Open(name); !errors.Is(err, errUnreadable) {
			t.Errorf("opened: %v", err)
		}
	})
}

// A file that is renamed while it is opened is read once.
func TestRenamedWhileItIsOpened(t *testing.T) {
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, DefaultMax, "test")
	must(t, err)
	must(t, w.Add(steady(0)))
	must(t, w.Close())
	if err := os.Link(name, older(name)); err != nil {
		t.Skip("no second name:", err)
	}
	if r := opened(t, name); r.Len() != 1 {
		t.Errorf("%d pictures", r.Len())
	}
}

// Whatever happens while a file is begun anew, what was recorded before opens
// under the same name.
func TestWhatWasRecordedOutlivesTheNextFile(t *testing.T) {
	begun := func(t *testing.T) (name string, w *Writer) {
		name = filepath.Join(t.TempDir(), "r")
		w, err := Create(name, MinMax, "test")
		must(t, err)
		must(t, w.Add(steady(0)))
		return name, w
	}
	for what, end := range map[string]func(t *testing.T, name string, w *Writer){
		"a picture that does not fit": func(t *testing.T, name string, w *Writer) {
			huge := steady(1)
			huge.Locks[0].Resource = strings.Repeat("x", MinMax)
			if err := w.Add(huge); err == nil {
				t.Error("it fits")
			}
			must(t, w.Close())
		},
		"an end before the next file": func(t *testing.T, name string, w *Writer) {
			must(t, w.Close())
			must(t, os.Rename(name, older(name)))
		},
		"an end before the first line": func(t *testing.T, name string, w *Writer) {
			must(t, w.rotate())
			must(t, w.Close())
		},
	} {
		t.Run(what, func(t *testing.T) {
			name, w := begun(t)
			end(t, name, w)
			r := opened(t, name)
			s, err := r.At(r.Len() - 1)
			if d := difference(steady(0), s, 0); r.Len() != 1 || err != nil || d != "" {
				t.Errorf("%d pictures, the last differs%s (%v)", r.Len(), d, err)
			}
			again, err := Create(name, MinMax, "test")
			must(t, err)
			must(t, again.Add(steady(2)))
			must(t, again.Close())
		})
	}
}

// A small file is not filled by what key frames repeat: of busy locks it has room for
// more than a few moments, and recording goes on.
func TestKeyFramesLeaveRoomForMore(t *testing.T) {
	labtest.NotQuick(t)
	name := filepath.Join(t.TempDir(), "r")
	w, err := Create(name, MinMax, "test")
	must(t, err)
	busy := newCrowd(600)
	busy.room = 100_000
	const looks = 250 // until histories and events are as long as they get
	began := busy.at
	var last inspect.Snapshot
	for n := range looks {
		last = busy.step(10)
		if err := w.Add(last); err != nil {
			t.Fatalf("look %d: %v", n, err)
		}
	}
	from, to := w.Kept()
	w.Close()
	r := opened(t, name)
	t.Logf("%d of %d looks are left", r.Len(), looks)
	if first, end := r.Span(); !first.Equal(from) || !end.Equal(to) || !end.Equal(last.At) || !first.After(began) {
		t.Errorf("it has %v to %v, and says %v to %v", first, end, from, to)
	}
	if r.Len() < 40 {
		t.Errorf("%d looks are left", r.Len())
	}
	events := 0
	must(t, r.Scan(0, func(f *Frame) error {
		if events += len(f.Events); f.Missed > 0 {
			t.Errorf("at %v %d events are missing", f.At, f.Missed)
		}
		return nil
	}))
	s, err := r.At(r.Len() - 1)
	must(t, err)
	for i, l := range s.Locks {
		want := last.Locks[i].History
		if n := len(l.History); n > len(want) || !slices.EqualFunc(l.History, want[len(want)-n:], sameEvent) {
			t.Fatalf("the history of %s is not the end of what it was", l.ID.Key)
		}
	}
	if want := last.Events[len(last.Events)-len(s.Events):]; s.EventCount() != last.EventCount() || !slices.EqualFunc(s.Events, want, sameEvent) {
		t.Errorf("%d of %d events are not the last", len(s.Events), len(last.Events))
	}
}
