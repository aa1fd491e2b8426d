// Package record keeps what an inspection saw in a file, and shows it again.
// Its Go API is for dlock itself, and may change in any release.
//
// A recording is a file of JSON lines: a header, a key frame with all of a
// snapshot, and then what has changed with each snapshot. A [Writer] appends to
// it, a [Recorder] does so without holding anybody up; a [Recording] reads it,
// and a [Player] plays it like a live source. docs/internals/recording-format.md describes the
// format.
//
// What is shown at a moment is what was shown live, within these limits: times
// are kept to the millisecond, and round trips, clock offsets and what a look
// cost to the microsecond; a moment at which a key ends counts as the same while
// it moves by no more than 25 ms, as it does with each question, and so does how
// often a holder renews; when a node was asked about a lock, and the round trip
// of that, is kept to half an interval; and what a copy of a lock was decoded
// from (Copy.Entry, Copy.Parts) is left out, which only a release needs.
//
// A recording holds the tokens of locks, so files are their owner's alone.
// Bytes in it are as hostile as those of Redis, and so may be the file: a
// reader bounds what it keeps, and passes over lines that it cannot read.
package record

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/lockcore/oneline"
)

// Recording is what was recorded, open for reading. Its methods are safe for
// concurrent use.
type Recording struct {
	name string

	mu    sync.Mutex
	files []*part
	// lines also have a lock of their own, so that nobody waits for a picture who
	// asks how many there are: mu is held as well where they become more.
	list  sync.RWMutex
	lines []entry
	moved bool // they are not as they were written, see order
	lost  int  // lines that are not in lines, since nothing can be read of them
	state *state
	pos   int // the line that state is at, -1 before the first
	buf   []byte

	began time.Time // when there were older files, of which apart is not beside this one
	apart string

	alone *inspect.Snapshot // a recording of one moment has no file
}

var errUnreadable = errors.New("no snapshot in the recording can be read; the file is damaged")

// Open opens a recording, with the older part that may stand beside it under the
// same name and ".1". It reads the file once. An error is [ErrNoRecording] or
// one sentence without the file's name.
func Open(name string) (*Recording, error) {
	newer, err := open(name)
	missing := errors.Is(err, os.ErrNotExist)
	if err != nil && !missing {
		return nil, err
	}
	// The older part is opened second: when the file is renamed in between, it
	// is the same one, and nothing is left out.
	r := &Recording{name: name, pos: -1}
	for _, name := range olderOf(name) {
		if f, err := open(name); err == nil && (len(r.files) > 0 || newer != nil && sameFile(f, newer) || r.add(f) != nil) {
			f.Close()
		}
	}
	// Where recording ended just when the file had been renamed, the older part
	// is all there is.
	if missing {
		if len(r.files) == 0 {
			return nil, err
		}
	} else if err := r.add(newer); err != nil {
		info, failed := newer.Stat()
		newer.Close()
		if len(r.files) == 0 || failed != nil || info.Size() > 0 {
			r.Close()
			return nil, err
		}
	}
	r.order(0)
	if r.began = r.files[0].began; len(r.lines) > 0 && !r.began.Before(r.Time(0)) {
		r.began = time.Time{} // it is there, in another file
	}
	if !r.began.IsZero() && r.files[0].file == newer && !strings.HasSuffix(name, older("")) {
		r.apart = older(name)
	}
	switch {
	case len(r.lines) > 0 && r.files[0].tidied != nil && errors.Is(r.seek(0), errUnreadable):
		err = errRewritten
	case len(r.lines) > 0:
		return r, nil
	case r.lost > 0:
		err = errUnreadable
	default:
		err = errors.New("nothing has been recorded yet")
	}
	r.Close()
	return nil, err
}

// add reads the index of a file, which the recording then closes.
func (r *Recording) add(f *os.File) error {
	p := &part{file: f}
	if err := p.tidy(); err != nil {
		return err
	}
	if err := r.index(p, len(r.files)); err != nil {
		p.tidied.Close()
		return err
	}
	r.files = append(r.files, p)
	return nil
}

// index takes in the lines that a part has more.
func (r *Recording) index(p *part, number int) error {
	more := *p
	lines, lost, err := more.index(uint8(number), r.lines)
	if err == nil {
		*p = more
		r.list.Lock()
		r.lines, r.lost = lines, r.lost+lost
		r.list.Unlock()
	}
	return err
}

// Grow takes in what was recorded since, also in a file that has taken the place
// of the newest. What cannot be read is left for the next time.
func (r *Recording) Grow() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.name == "" {
		return
	}
	known := len(r.lines)
	defer func() { r.order(known) }()
	last := len(r.files) - 1
	next, err := open(r.name) // before the last part is read, which is whole if there is another
	if r.index(r.files[last], last) != nil || err != nil {
		next.Close()
		return
	}
	if sameFile(next, r.files[last].file) || last == math.MaxUint8 || r.add(next) != nil {
		next.Close()
	}
}

// order puts what was recorded earlier first: files may have been put together the
// other way round, and clocks are set back. What is between two key frames stays
// together. The lines before the given one are in order.
func (r *Recording) order(known int) {
	if len(r.lines) == known {
		return
	}
	if !r.moved && slices.IsSortedFunc(r.lines[max(0, known-1):], func(a, b entry) int { return cmp.Compare(a.at, b.at) }) {
		return
	}
	r.moved = true
	lines := slices.SortedFunc(slices.Values(r.lines), func(a, b entry) int { // as they were written
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.offset, b.offset))
	})
	var runs [][]entry
	begin := 0
	for n := 1; n <= len(lines); n++ {
		if n == len(lines) || lines[n].key {
			runs = append(runs, lines[begin:n])
			begin = n
		}
	}
	slices.SortStableFunc(runs, func(a, b []entry) int { return cmp.Compare(a[0].at, b[0].at) })
	r.list.Lock()
	r.lines = slices.Concat(runs...)
	r.list.Unlock()
	r.state, r.pos = nil, -1
}

func sameFile(a, b *os.File) bool {
	one, err := a.Stat()
	two, err2 := b.Stat()
	return err == nil && err2 == nil && os.SameFile(one, two)
}

// open opens a file, and nothing that would have to be waited for.
func open(name string) (*os.File, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, reason(err)
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("it is a pipe, a directory or a device, not a file")
	}
	f, err := openShared(name)
	if err != nil {
		return nil, reason(err)
	}
	return f, nil
}

// Moment makes a recording of one snapshot.
func Moment(s inspect.Snapshot) *Recording {
	return &Recording{alone: &s, lines: []entry{{at: s.At.UnixMilli(), key: true, events: count16(int64(len(s.Events)))}}}
}

// Close closes the files.
func (r *Recording) Close() error {
	var err error
	for _, f := range r.files {
		if err = oneline.Join(err, f.tidied.Close()); f.file != nil {
			err = oneline.Join(err, f.file.Close())
		}
	}
	return err
}

func (r *Recording) all() []entry {
	r.list.RLock()
	defer r.list.RUnlock()
	return r.lines
}

// Len is how many snapshots there are, at least 1.
func (r *Recording) Len() int { return len(r.all()) }

// Largest is how many bytes the longest line has. A snapshot needs some seven times
// as much in memory.
func (r *Recording) Largest() int64 {
	longest := int32(0)
	for _, l := range r.all() {
		longest = max(longest, l.length)
	}
	return int64(longest)
}

// Time is when the n-th snapshot was made, from 0 to below Len.
func (r *Recording) Time(n int) time.Time { return time.UnixMilli(r.all()[n].at) }

// Span is when the first and when the last snapshot were made.
func (r *Recording) Span() (from, to time.Time) { return r.Time(0), r.Time(r.Len() - 1) }

// Gone tells what was recorded before the first snapshot and is not there any
// more: since when, the zero time if there is nothing of that kind. It was dropped
// for want of room, unless apart is the name of the file that has it, or the end
// of it, and that does not stand beside this one.
func (r *Recording) Gone() (began time.Time, apart string) { return r.began, r.apart }

// Twice is the time of which there are several recordings in this one, as when two
// files of one incident were put together; zero if there is none. What happened
// then is told by each of them.
func (r *Recording) Twice() (from, to time.Time) {
	const least = 1000 // ms by which clocks are put right
	r.mu.Lock()
	defer r.mu.Unlock()
	var runs []span
	for _, p := range r.files {
		runs = append(runs, p.spans...)
	}
	slices.SortFunc(runs, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	last := int64(math.MinInt64)
	for _, run := range runs {
		if common := min(last, run.to); common > run.from && common-run.from >= least {
			if from.IsZero() {
				from = time.UnixMilli(run.from)
			}
			if end := time.UnixMilli(common); end.After(to) {
				to = end
			}
		}
		last = max(last, run.to)
	}
	return from, to
}

// Index is the number of the snapshot that was shown at a moment: the last one
// that was made by then, or the first. Where a clock was set back, of two
// snapshots that fit it is the later one.
func (r *Recording) Index(at time.Time) int {
	ms, lines := at.UnixMilli(), r.all()
	for n := len(lines) - 1; n > 0; n-- {
		if lines[n].at <= ms {
			return n
		}
	}
	return 0
}

// FindEvent is the number of the nearest snapshot that has new events: behind the
// n-th with a step of 1, before it with -1. It is -1 if there is none.
func (r *Recording) FindEvent(n, step int) int {
	return r.find(n, step, func(e *entry) bool { return e.events > 0 })
}

// FindFinding does the same for new findings, about locks or nodes.
func (r *Recording) FindFinding(n, step int) int {
	return r.find(n, step, func(e *entry) bool { return e.findings > 0 })
}

func (r *Recording) find(n, step int, is func(*entry) bool) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n += step; 0 <= n && n < len(r.lines); n += step {
		if e := &r.lines[n]; is(e) && !e.damaged {
			return n
		}
	}
	return -1
}

// Damaged counts the lines that could not be read so far. In their place, and
// until the next key frame, what was shown before stays.
func (r *Recording) Damaged() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.lost
	for _, p := range r.files {
		if p.tailIsStray {
			n++
		}
	}
	for i := range r.lines {
		if r.lines[i].damaged {
			n++
		}
	}
	return n
}

// DamagedAt reports whether the n-th snapshot could not be read when it was asked
// for, so that At returned another.
func (r *Recording) DamagedAt(n int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lines[n].damaged
}

// LostAt reports whether a moment lies between two snapshots between which lines are lost, or at an end
// that other text follows.
func (r *Recording) LostAt(at time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.Index(at)
	if n+1 == len(r.lines) && len(r.files) > 0 {
		last := r.files[len(r.files)-1]
		return last.lastIsStray || last.tailIsStray
	}
	return n+1 < len(r.lines) && r.lines[n+1].gap && at.UnixMilli() > r.lines[n].at
}

// CutOff reports whether a file ends in the middle of a line, which is left out.
func (r *Recording) CutOff() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.files, func(p *part) bool { return p.cut || p.torn })
}

// At returns the n-th snapshot, from 0 to below Len. It may be kept like any
// other. The error is that of the file system.
func (r *Recording) At(n int) (inspect.Snapshot, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.alone != nil {
		return *r.alone, nil
	}
	if n < 0 || n >= len(r.lines) {
		return inspect.Snapshot{}, fmt.Errorf("the recording has no snapshot %d", n)
	}
	if err := r.seek(n); err != nil {
		return inspect.Snapshot{}, err
	}
	return r.state.snapshot(), nil
}

// seek brings the state to a line, from where it is or from a key frame.
func (r *Recording) seek(n int) error {
	for {
		from := n
		for first := r.firstWhole(); n < first; n = first {
			from = first // before it there is nothing that can be shown
		}
		if r.lines[n].damaged && r.firstWhole() < 0 {
			return errUnreadable
		}
		for from > 0 && (!r.lines[from].key || r.lines[from].damaged) && from != r.pos {
			from--
		}
		if from == r.pos && r.state != nil {
			from++
		} else {
			r.state = newState()
		}
		bad, err := r.run(from, n)
		if err != nil {
			r.state, r.pos = nil, -1
			return err
		}
		if bad < 0 {
			r.pos = n
			return nil
		}
		r.damage(bad)
		r.state, r.pos = nil, -1
	}
}

// firstWhole is the first key frame that is not known to be damaged, -1 if there
// is none.
func (r *Recording) firstWhole() int {
	return slices.IndexFunc(r.lines, func(e entry) bool { return e.key && !e.damaged })
}

// run applies lines up to and with the n-th. bad is the first that cannot be
// read, -1 if there is none.
func (r *Recording) run(from, n int) (bad int, err error) {
	for ; from <= n; from++ {
		if r.lines[from].damaged {
			continue
		}
		b, err := r.read(from)
		if err != nil {
			return 0, err
		}
		if r.state.apply(b) != nil {
			return from, nil
		}
	}
	return -1, nil
}

// damage marks a line, and those that build on it.
func (r *Recording) damage(n int) {
	for r.lines[n].damaged = true; n+1 < len(r.lines) && !r.lines[n+1].key; n++ {
		r.lines[n+1].damaged = true
	}
}

func (r *Recording) read(n int) ([]byte, error) {
	e := &r.lines[n]
	if cap(r.buf) < int(e.length) || cap(r.buf) > segmentLeast {
		r.buf = make([]byte, e.length) // that of a key frame is not kept
	}
	b := r.buf[:e.length]
	if m, err := r.files[e.file].text().ReadAt(b, e.offset); m < len(b) {
		if errors.Is(err, io.EOF) {
			err = errors.New("the recording was truncated while being read")
		}
		return nil, reason(err)
	}
	return b, nil
}

// Scan calls each for every snapshot from the n-th on, in order, with the events
// that are new in it; what it is called with is valid until it returns. It ends
// early with each's error. It is quicker than At for one after the other, and
// moves nothing that At would have to find again.
func (r *Recording) Scan(n int, each func(*Frame) error) error {
	if r.alone != nil {
		return each(frameOf(r.alone))
	}
	// A scan has a state and a buffer of its own.
	r.mu.Lock()
	own := &Recording{files: slices.Clone(r.files), lines: slices.Clone(r.lines), pos: -1}
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		for i := range own.lines {
			r.lines[i].damaged = r.lines[i].damaged || own.lines[i].damaged
		}
	}()
	seen := uint64(0)
	for first := n; n < len(own.lines); n++ {
		if err := own.seek(n); err != nil {
			return err
		}
		st, one := own.state, own.lines[n]
		f := Frame{At: st.time(st.at), state: st, found: one.findings > 0, damaged: one.damaged, gap: one.gap}
		if !one.damaged {
			f.Events = st.events[len(st.events)-min(int(one.events), len(st.events)):]
			if more := uint64(len(f.Events)); n > first && st.total > seen+more && more+uint64(len(st.apart)) >= uint64(len(st.events)) {
				f.Missed = st.total - seen - more
			}
		}
		seen = st.total
		if err := each(&f); err != nil {
			return err
		}
	}
	return nil
}

// Frame is one snapshot of a Scan.
type Frame struct {
	At time.Time
	// Events are those that are new, oldest first; Missed counts those that
	// were not kept.
	Events []inspect.Event
	Missed uint64

	state *state
	alone []*inspect.Lock // the locks of a [Moment], which its state does not copy
	// target is that of a [Moment], which has more than a state keeps.
	target *inspect.Target
	found  bool // there are new findings
	// damaged says that the line cannot be read, so that the state is of another look.
	// gap says that lines before this line are lost.
	damaged, gap bool
}

// frameOf is the only frame of a [Moment].
func frameOf(s *inspect.Snapshot) *Frame {
	return &Frame{At: s.At, Events: s.Events, state: &state{complete: s.Complete, findings: s.Findings, scan: s.Scan}, alone: s.Locks, target: &s.Target}
}

// OnlyFound is [inspect.Progress.OnlyFound] of the snapshot.
func (f *Frame) OnlyFound(key string) bool { return f.state.scan.OnlyFound(key) }

// Locks calls each for every lock of the snapshot, in no certain order. When the
// nodes were asked about it is not filled in. It must not be kept or changed.
func (f *Frame) Locks(each func(*inspect.Lock)) {
	f.where(func(*inspect.Lock) bool { return true }, each)
}

// where is Locks for those that meet a condition. Only these cost the update of their history
// and their copies, so the condition must not depend on either.
func (f *Frame) where(meets func(*inspect.Lock) bool, each func(*inspect.Lock)) {
	for _, l := range f.alone {
		if meets(l) {
			each(l)
		}
	}
	for _, l := range f.state.locks {
		if l != nil && meets(&l.Lock) {
			each(f.state.current(l))
		}
	}
}

// find returns the lock of a key, nil if there is none.
func (f *Frame) find(key string) *inspect.Lock {
	if l := f.state.find(key); l != nil {
		return f.state.current(l)
	}
	if n := slices.IndexFunc(f.alone, func(l *inspect.Lock) bool { return l.ID.Key == key }); n >= 0 {
		return f.alone[n]
	}
	return nil
}

// Target is the deployment as it was then, and Findings what was said about its
// nodes. They must not be changed.
func (f *Frame) Target() inspect.Target {
	if f.target != nil {
		return *f.target
	}
	return inspect.Target{Store: f.state.store, Topology: f.state.topology, Quorum: f.state.quorum, Nodes: f.state.nodes}
}

// Findings are those about nodes.
func (f *Frame) Findings() []inspect.NodeFinding { return f.state.findings }
