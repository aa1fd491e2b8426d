package record

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	"dlock/inspect"
)

const (
	// DefaultMax is how much room a recording takes, MinMax the least that it
	// may be told to take, in bytes.
	DefaultMax = 100_000_000
	MinMax     = 1_000_000
	// segmentLeast is after how many bytes of differences a key frame follows, or
	// after as many as the key frame before has. More would make jumps slow, less
	// the file large.
	segmentLeast = 256 << 10
	// lockLeast is about what a lock takes in a key frame. While many are found
	// the last key frame does not tell how large the next one is.
	lockLeast = 300
	// keyShare is the part of a file that a key frame may take before it repeats less of
	// what the frames before it tell: a small file is to have room for more than that.
	keyShare = 4
)

// Writer appends snapshots to a file: first a key frame, then differences, and a
// key frame again now and then. Each snapshot is one line, written at once, so
// that whatever happens the file is whole up to its last line. When the file has
// half of the room that it may take, it is renamed to the same name with ".1"
// behind it, in the place of what had that name, and begun anew.
//
// The file is readable by its owner only. A Writer is not safe for concurrent
// use.
type Writer struct {
	name, version string
	most          int64 // bytes of one file
	file          *os.File
	size          int64
	enc           *encoder
	since, frame  int64 // bytes since the last key frame, and of that
	headed        bool
	began         time.Time // the recording, with what is gone of it
	from, older   time.Time // what the file begins with, and the one before it; zero for nothing
	to            time.Time // the last snapshot
	last, latest  int64     // moments of the snapshot before, and of all, in ms
	step          int       // see encoder.repeat
}

// ErrRoom is returned for a snapshot that alone is too large for a file.
var ErrRoom = errors.New("one snapshot of all locks exceeds half of the recording's size limit")

// errHeld is returned for a file that another program, or another Writer, has open.
var errHeld = errors.New("another process is recording to it")

// Create opens a recording to write to. A recording that is there already is
// continued; any other file, and one that something else records to, is left
// alone, and an error. most is how many bytes the recording may take on the
// disk, at least MinMax; version is that of the program.
func Create(name string, most int64, version string) (*Writer, error) {
	if most < MinMax {
		return nil, fmt.Errorf("a recording needs a size limit of at least %d bytes", MinMax)
	}
	before, err := mayReplace(older(name))
	if err != nil {
		return nil, fmt.Errorf("%s, where the rotated file would go: %w", older(name), err)
	}
	w := &Writer{name: name, version: version, most: most / 2, enc: newEncoder()}
	present, err := mayReplace(name)
	if err != nil {
		return nil, err
	}
	if w.began = before.begins(); w.began.IsZero() {
		w.began = present.begins()
	}
	w.from, w.older = present.At, before.At
	return w, w.open()
}

// Kept tells from when to when there is something in the recording: what was before
// has made room. Both are the zero time if this Writer has recorded nothing yet. Who
// has given it to a Recorder may ask when that says that it has failed.
func (w *Writer) Kept() (from, to time.Time) {
	switch {
	case w.to.IsZero():
		return from, to
	case w.older.IsZero():
		return w.from, w.to
	}
	return w.older, w.to
}

// older is the name that a file gets when it is full.
func older(name string) string { return name + ".1" }

// mayReplace refuses a file that holds anything but a recording, and returns how
// that begins. Nothing is opened that could block.
func mayReplace(name string) (h header, err error) {
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return h, nil
	case err != nil:
		return h, reason(err)
	case !info.Mode().IsRegular():
		return h, errors.New("it is a pipe, a directory or a device, not a file")
	case info.Size() == 0:
		return h, nil
	}
	f, err := openShared(name)
	if err != nil {
		return h, reason(err)
	}
	defer f.Close()
	first, err := bufio.NewReaderSize(f, headerMost).ReadSlice('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return h, ErrNoRecording
	}
	h, ok, err := readHeader(first)
	if err == nil && !ok {
		err = ErrNoRecording
	}
	return h, err
}

// headerMost is how long the first line may be, in bytes.
const headerMost = 1 << 20

// reason is why the operating system refused, without the file's name.
func reason(err error) error {
	if path, ok := errors.AsType[*os.PathError](err); ok {
		return path.Err
	}
	if link, ok := errors.AsType[*os.LinkError](err); ok {
		return link.Err
	}
	return err
}

func (w *Writer) open() error {
	f, err := os.OpenFile(w.name, os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o600)
	if err != nil {
		return reason(err)
	}
	var info os.FileInfo
	if err = hold(f); err == nil {
		info, err = f.Stat()
	}
	if err == nil && runtime.GOOS != "windows" && info.Mode().Perm()&0o077 != 0 {
		err = f.Chmod(0o600)
	}
	if err == nil && info.Size() > 0 {
		err = endLine(f, info.Size())
		info, _ = f.Stat()
	}
	if err != nil {
		f.Close()
		return reason(err)
	}
	w.file, w.size, w.headed = f, info.Size(), false
	return nil
}

// endLine ends a line that was cut off, so that the next one stands by itself.
func endLine(f *os.File, size int64) error {
	var last [1]byte
	if _, err := f.ReadAt(last[:], size-1); err != nil {
		return err
	}
	if last[0] == '\n' {
		return nil
	}
	_, err := f.Write([]byte{'\n'})
	return err
}

// Add appends a snapshot. After an error the recording is whole up to the
// snapshot before, and nothing more should be added. The Writer keeps the
// snapshot's locks, so neither they nor their list may be changed afterwards.
func (w *Writer) Add(s inspect.Snapshot) error {
	if err := w.isOurs(); err != nil {
		return err
	}
	return w.add(s.WithoutGuessableHashes())
}

func (w *Writer) add(s inspect.Snapshot) error {
	w.enc.place++
	told := uint64(0)
	if w.enc.begun {
		told = w.enc.st.total
	}
	cut := w.enc.recent(s)
	n := w.enc.newsOf(&cut)
	// Where the clock was set back, and where it is as late again, a reader puts
	// what follows elsewhere.
	at := s.At.UnixMilli() // a time of this process would be compared by a clock that is never set
	turns := at < w.last || w.last < w.latest && at >= w.latest
	w.last, w.latest = at, max(w.latest, at)
	key := turns || w.enc.breaks(&cut) || w.since > max(segmentLeast, w.frame, lockLeast*int64(len(s.Locks)))
	var b []byte
	var err error
	if key {
		b, err = w.keyFrame(s, n, told)
	} else {
		b, err = w.enc.encode(&cut, n, false)
	}
	size, headed := w.size, w.headed
	if err == nil && size+int64(len(b))+1 > w.most && size > 0 {
		size, headed, key, w.enc.place = 0, false, true, 1
		b, err = w.keyFrame(s, n, told)
	}
	var head []byte
	if err == nil && !headed {
		began := w.began
		if size > 0 {
			began = time.Time{} // the file's first line says it
		}
		head, err = headerLine(&s, w.version, began)
	}
	if err != nil {
		return err
	}
	// Before the file is renamed, since what is left would have an empty one
	// beside it.
	if size+int64(len(head)+len(b))+1 > w.most {
		return ErrRoom
	}
	if size < w.size {
		if err := w.rotate(); err != nil {
			return err
		}
	}
	if err := w.write(head, append(b, '\n')); err != nil {
		return err
	}
	if w.headed = true; w.began.IsZero() {
		w.began = s.At
	}
	if w.to = s.At; w.from.IsZero() {
		w.from = s.At
	}
	if w.since += int64(len(b)); key {
		w.frame, w.since = int64(len(b)), 0
	}
	return nil
}

// keyFrame encodes a snapshot that follows from nothing. told is how many events there
// are in the frames before.
func (w *Writer) keyFrame(s inspect.Snapshot, n news, told uint64) ([]byte, error) {
	// What was enough last time most likely is again.
	for w.step = max(0, w.step-1); ; w.step++ {
		w.enc.repeat(w.step, &s, told)
		cut := w.enc.recent(s)
		b, err := w.enc.encode(&cut, n, true)
		if err != nil || w.step == repeatSteps-1 || int64(len(b)) <= w.most/keyShare {
			return b, err
		}
	}
}

// isOurs fails if the file is not any more what was written to it: differences
// would say something else behind what another program wrote, and nobody finds
// what goes to a file that has no name.
func (w *Writer) isOurs() error {
	mine, err := w.file.Stat()
	if err != nil {
		return reason(err)
	}
	named, err := os.Stat(w.name)
	switch {
	case errors.Is(err, os.ErrNotExist) || err == nil && !os.SameFile(mine, named):
		return errors.New("the file was moved or removed")
	case err != nil:
		return reason(err)
	case mine.Size() != w.size:
		return errors.New("another program has changed the file")
	}
	return nil
}

// write appends by one call; what was written in part is taken back.
func (w *Writer) write(head, b []byte) error {
	if len(head) > 0 {
		b = append(head, b...)
	}
	n, err := w.file.Write(b)
	if err != nil {
		if n > 0 {
			_ = w.file.Truncate(w.size) // a reader passes over what is left
		}
		return reason(err)
	}
	w.size += int64(n)
	return nil
}

func (w *Writer) rotate() error {
	// Systems that do not rename open files need it closed.
	if err := w.file.Close(); err != nil {
		return reason(err)
	}
	if err := renameOver(w.name, older(w.name)); err != nil {
		return reason(err)
	}
	w.since, w.frame = 0, 0
	w.older, w.from = w.from, time.Time{}
	return w.open()
}

// Close ends the recording; what was added is in the file already.
func (w *Writer) Close() error { return reason(w.file.Close()) }
