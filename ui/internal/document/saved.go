package document

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/textfile"
)

// Saved is a file with what ls -o json or get -o json has printed, once or many times.
// The locks stay in the file until they are asked for, so the file may have any size.
type Saved struct {
	// Deployments are in the order of the file. A single deployment is called "".
	Deployments []string
	// Looks has the snapshots of each deployment, the oldest first.
	Looks map[string][]SavedLook
	// Lost counts the documents that cannot be read, and Why is the fault of the first.
	Lost int
	Why  error

	text     io.ReaderAt
	unpacked *textfile.Scratch
}

// SavedLook is what one document says of one deployment.
type SavedLook struct {
	// Head is the snapshot without its locks.
	Head inspect.Snapshot
	// OmitsReleased leaves out the locks with the status released, which would be read as expired.
	OmitsReleased bool

	deployment string
	text       io.ReaderAt
	offset     int64
}

// OpenSaved finds the documents of a file, which has to stay open until Close. Lines of
// other text between documents, as 2>&1 and date leave them, are passed over. After the last one only
// dlock's messages are, since any other text may be a newer document in another encoding.
func OpenSaved(f io.ReaderAt) (*Saved, error) {
	s := &Saved{text: f, Looks: make(map[string][]SavedLook)}
	in, same, err := textfile.Read(textfile.From(f, 0))
	cut := false
	if err == nil && !same {
		err = recognize(f)
	}
	if err == nil && !same {
		s.unpacked, cut, err = textfile.Copy(in, io.Copy)
		s.text = s.unpacked
	}
	if err != nil {
		return nil, err
	}

	var tail int64 // follows the last document, or is 0 if that is damaged
	at, err := nextObject(s.text, 0)
	for err == nil {
		if length, damage := s.add(at); damage == nil {
			tail = at + length
			at, err = nextObject(s.text, tail)
		} else {
			tail = 0
			s.Lost++
			s.Why = cmp.Or(s.Why, damage)
			at, err = nextHead(s.text, at+1)
		}
	}
	if !errors.Is(err, io.EOF) {
		s.Close()
		return nil, err
	}

	if tail > 0 && !isHarmlessTail(s.text, tail) {
		s.Lost++
		s.Why = cmp.Or(s.Why, errTail)
	}
	if cut && s.Lost == 0 {
		s.Lost = 1
		s.Why = errCut
	}
	if err := s.check(); err != nil {
		s.Close()
		return nil, err
	}

	for _, snapshots := range s.Looks {
		slices.SortStableFunc(snapshots, func(a, b SavedLook) int { return a.Head.At.Compare(b.Head.At) })
	}
	return s, nil
}

// maxPreamble is how much other text may precede the first document of a packed or re-encoded file.
const maxPreamble = 16 << 20

// errNoObject is the fault of a file in which no document begins.
var errNoObject = fmt.Errorf("line 1: %w", errNoDocument)

var errTail = errors.New("the file ends with text that is no snapshot, as when one was appended in another encoding; " +
	"remove that text, or save each snapshot in its own file")

// isHarmlessTail reports whether the rest of a file has only dlock's own messages, as 2>&1 leaves them, and the blanks
// of jq -s, a crash or an empty output.
func isHarmlessTail(f io.ReaderAt, at int64) bool {
	const blanks = " \t\r\n]" + textfile.Mark + textfile.Padding
	const messagePrefix = "dlock: "
	inMessage := false
	for in := bufio.NewReader(textfile.From(f, at)); ; {
		next, _ := in.Peek(len(messagePrefix))
		inMessage = inMessage || string(next) == messagePrefix
		r, _, err := in.ReadRune()
		switch {
		case err != nil:
			return errors.Is(err, io.EOF) && !inMessage
		case r == '\n':
			inMessage = false
		case !inMessage && !strings.ContainsRune(blanks, r):
			return false
		}
	}
}

// recognize refuses a file that has no document near its beginning, before it is unpacked to disk.
func recognize(f io.ReaderAt) error {
	in, _, err := textfile.Read(textfile.From(f, 0))
	if err != nil {
		return err
	}
	start, _ := io.ReadAll(io.LimitReader(in, maxPreamble))
	// A shorter text is cheap to copy, and gets the exact cause from the full check.
	if len(start) < maxPreamble || bytes.Contains(start, []byte(`"locks"`)) {
		return nil
	}
	if bytes.Contains(start, []byte(`"schema"`)) && bytes.Contains(start, []byte(`"key"`)) {
		return errLines
	}
	return errNoObject
}

func (s *Saved) check() error {
	switch n, _ := s.text.ReadAt(make([]byte, 1), 0); {
	case n == 0:
		return errors.New("the file is empty")
	case len(s.Looks) == 0:
		return cmp.Or(s.Why, errNoObject)
	case len(s.Looks) > 1 && s.Looks[""] != nil:
		return errors.New("it mixes single-deployment and multi-deployment snapshots; keep them in separate files")
	}
	return nil
}

// Close removes the copy of a packed file.
func (s *Saved) Close() error { return s.unpacked.Close() }

// add reads the document at an offset.
func (s *Saved) add(offset int64) (length int64, err error) {
	w := newWalk(s.text, offset)
	if err := w.document(nil); err != nil {
		if s.Why == nil { // to find the line of each fault would read the file again and again
			err = w.explain(err)
		}
		return 0, err
	}

	if len(w.several) == 0 {
		w.several = []Deployment{w.single}
	}
	for _, d := range w.several {
		if s.Looks[d.Name] == nil {
			s.Deployments = append(s.Deployments, d.Name)
		}
		if time.Time(d.At).IsZero() {
			d.At = w.single.At
		}
		s.Looks[d.Name] = append(s.Looks[d.Name], SavedLook{Head: d.snapshot(), deployment: d.Name, text: s.text, offset: offset})
	}
	return w.InputOffset(), nil
}

// Each reads the locks one by one. It ends with an error of take.
func (l SavedLook) Each(take func(*inspect.Lock) error) error {
	w := newWalk(l.text, l.offset)
	return w.explain(w.document(func(j *jsonLock, onlyFound bool) error {
		if l.deployment != "" && j.Deployment != l.deployment {
			return nil
		}
		if l.OmitsReleased && j.Status == string(inspect.StatusReleased) {
			return nil
		}
		lock := j.lock(l.Head.At)
		lock.ID.DB = l.Head.Target.DB
		lock.OnlyFound = onlyFound
		return take(&lock)
	}))
}

// Snapshot reads the snapshot with those locks whose keys are wanted; nil wants all. What the
// document does not say is not known in the snapshot.
func (l SavedLook) Snapshot(wanted func(key string) bool) (inspect.Snapshot, error) {
	s := l.Head
	err := l.Each(func(lock *inspect.Lock) error {
		if wanted == nil || wanted(lock.ID.Key) {
			s.Locks = append(s.Locks, lock)
		}
		return nil
	})
	return s, err
}

// nextObject finds the next JSON object. It also stops at a document that was appended in another encoding or
// with other text in its lines, which is then reported as damaged and not passed over.
func nextObject(f io.ReaderAt, from int64) (int64, error) {
	return nextBrace(f, from, func(rest []byte) bool {
		if len(rest) == 0 {
			return true
		}
		maybeUTF16 := rest[0] == 0 || rest[0] >= 0x80
		own, _, _ := bytes.Cut(rest, []byte("{"))
		return rest[0] == '"' || maybeUTF16 || bytes.Contains(own, []byte(`"schema"`))
	})
}

// nextHead finds the next document behind damage. No key or token can look like a head,
// since its quotes would be escaped.
func nextHead(f io.ReaderAt, from int64) (int64, error) {
	return nextBrace(f, from, func(rest []byte) bool { return bytes.HasPrefix(rest, []byte(`"schema"`)) })
}

func nextBrace(f io.ReaderAt, at int64, fits func(rest []byte) bool) (int64, error) {
	for in := bufio.NewReader(textfile.From(f, at)); ; {
		passed, err := in.ReadSlice('{')
		at += int64(len(passed))
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		} else if err != nil {
			return 0, err
		}
		if rest, _ := in.Peek(64); fits(bytes.TrimSpace(rest)) {
			return at - 1, nil
		}
	}
}
