package document

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/textfile"
)

// Long is [WriteSnapshot] for locks that come a few at a time. The head and the order are
// known only at the end, so the locks' text waits in a temporary file, or in memory where
// there is no room for such a file. Each lock's durations are as of its own moment.
type Long struct {
	to    io.Writer
	file  *textfile.Scratch
	full  bool
	size  int64  // of what is in the file
	rest  []byte // what follows that
	locks []spooled
}

type spooled struct {
	key       string
	offset    int64
	length    int32
	place     int16
	onlyFound bool
}

// NewLong begins a document. Close it.
func NewLong(to io.Writer) *Long {
	file, err := textfile.NewScratch()
	return &Long{to: to, file: file, full: err != nil}
}

// Add takes in locks as of a moment.
func (d *Long) Add(at time.Time, locks []*inspect.Lock) {
	var t jsonText
	for _, l := range locks {
		t.b = t.b[:0]
		t.lock(l, at)
		d.locks = append(d.locks, spooled{
			key:       strings.Clone(l.ID.Key),
			offset:    d.size + int64(len(d.rest)),
			length:    int32(len(t.b)),
			place:     int16(l.Place()),
			onlyFound: l.OnlyFound,
		})
		d.rest = append(d.rest, t.b...)
	}
	if d.full {
		return
	}
	_, err := d.file.Write(d.rest)
	d.full = err != nil
	if !d.full {
		d.size += int64(len(d.rest))
		d.rest = d.rest[:0]
	}
}

// Print prints the document, with the head of a snapshot.
func (d *Long) Print(s inspect.Snapshot) error {
	slices.SortFunc(d.locks, func(a, b spooled) int {
		return cmp.Or(cmp.Compare(a.place, b.place), strings.Compare(a.key, b.key))
	})
	var failed error
	empty := Snapshot{HeadAt(s.At), s.Complete, TargetOf(s), StatedOf(&s), []jsonLock{}}
	write := func(t *jsonText, i int) {
		l := d.locks[i]
		t.b = slices.Grow(t.b, int(l.length))[:l.length]
		if l.offset >= d.size {
			copy(t.b, d.rest[l.offset-d.size:])
		} else {
			_, failed = d.file.ReadAt(t.b, l.offset)
			if failed != nil {
				t.b = nil // which is no JSON, and ends the writing
			}
		}
		// Companions are the last member of a lock on Redis.
		if head, none := bytes.CutSuffix(t.b, []byte(`,"companions":[]}`)); none {
			t.b = head
			t.companions(s.Companions[l.key])
			t.end('}')
		}
	}
	err := writeLists(d.to, empty, lockRows{
		count:     len(d.locks),
		searched:  s.Scan.Chosen != nil,
		onlyFound: func(i int) bool { return d.locks[i].onlyFound },
		write:     write,
	})
	return cmp.Or(failed, err)
}

// Close removes the temporary file.
func (d *Long) Close() error { return d.file.Close() }
