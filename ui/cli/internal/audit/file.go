package audit

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"dlock/inspect/textfile"
	"dlock/ui/internal/settings"
)

// logFile is opened for each write, since it may be rotated or removed while the live view runs.
type logFile struct {
	name string
	own  bool // the default file, whose directory and mode dlock manages
}

// explain adds the path of the default file to an error, since the user may not know it. A name that the
// user gave is not repeated: it may be a misplaced password.
func (a logFile) explain(err error) error {
	if !a.own {
		return err
	}
	return fmt.Errorf("%s: %w", a.name, err)
}

// open also reports whether every user of the machine can read or write the file.
func (a logFile) open() (f *os.File, public bool, err error) {
	if a.own {
		if err := os.MkdirAll(filepath.Dir(a.name), 0o700); err != nil {
			return nil, false, errors.New(settings.OSReason(err))
		}
	}
	if f, err = openAppend(a.name); err != nil {
		return nil, false, err
	}
	if public, err = restrict(f, a.own); err != nil {
		_ = f.Close()
		return nil, false, err
	}
	return f, public, nil
}

// append writes whole lines in one call, so that lines of several processes do not mix.
func (a logFile) append(line []byte) error {
	f, _, err := a.open()
	if err != nil {
		return err
	}
	if err = cmp.Or(appendWhole(f, line), f.Close()); err != nil {
		return errors.New(settings.OSReason(err))
	}
	return nil
}

// appendWhole takes back what a failed write has left, since a reader such as jq stops at a part of a line.
func appendWhole(f *os.File, lines []byte) error {
	isExclusive := awaitTurn(f)
	lines = fitLine(f, lines)
	before, statErr := f.Stat()
	written, err := f.Write(lines)
	if err == nil || statErr != nil || !isExclusive {
		return err
	}
	after, statErr := f.Stat()
	if statErr == nil && after.Size() == before.Size()+int64(written) { // else another program has written too
		_ = f.Truncate(before.Size()) // after a failure the next write closes the line
	}
	return err
}

// awaitTurn keeps other dlock processes from changing the file's end until f is closed, and reports whether it could.
// It does not wait for long, since a suspended process must not stop a release.
func awaitTurn(f *os.File) bool {
	const attempts, pause = 200, 5 * time.Millisecond
	for range attempts {
		locked, isBusy := tryLock(f)
		if !isBusy {
			return locked
		}
		time.Sleep(pause)
	}
	return false
}

// openAppend opens a file to append to. A pipe is rejected: a release would block on its reader,
// and nothing guarantees that the record is stored.
func openAppend(name string) (*os.File, error) {
	flags := os.O_CREATE | os.O_APPEND | os.O_WRONLY
	if runtime.GOOS != "windows" {
		// Opening a pipe without a reader would block.
		flags |= syscall.O_NONBLOCK
	}
	f, err := os.OpenFile(name, flags, 0o600)
	if err != nil {
		if info, e := os.Stat(name); e == nil && !storable(info) {
			return nil, errNoFile
		}
		return nil, errors.New(settings.OSReason(err))
	}

	info, err := f.Stat()
	if err == nil && !storable(info) {
		err = errNoFile
	} else if err == nil && info.Mode().IsRegular() && !isStandardStream(info) {
		err = checkAuditLog(name)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// isStandardStream reports the target of --audit /dev/stderr, which is a log with other lines in it.
func isStandardStream(info os.FileInfo) bool {
	for _, stream := range []*os.File{os.Stdout, os.Stderr} {
		if other, err := stream.Stat(); err == nil && os.SameFile(info, other) {
			return true
		}
	}
	return false
}

// checkAuditLog rejects a file that appended lines would damage: one that is compressed or in UTF-16,
// or that is neither empty nor has an audit record near its start.
func checkAuditLog(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return nil // it may be write-only
	}
	defer func() { _ = f.Close() }()

	buffer := startBuffers.Get().(*fileStart)
	defer startBuffers.Put(buffer)
	n, _ := io.ReadFull(f, buffer[:])
	start := bytes.Trim(buffer[:n], " \t\r\n"+textfile.Mark+textfile.Padding)

	// A full disk may have cut off the first record.
	head := []byte(`{"schema":1,"at":"`)
	isCutRecord := bytes.HasPrefix(start, head) && !bytes.Contains(start, []byte("\n")) && !json.Valid(start)
	torn := bytes.HasPrefix(head, start) || isCutRecord
	field := auditField().FindIndex(start)
	// An archive can contain a record unchanged, but has zeros in its header.
	hasRecord := field != nil && !bytes.Contains(start[:field[0]], []byte{0})
	if !torn && !hasRecord {
		return errors.New("it is not empty and is not an audit log in uncompressed UTF-8")
	}
	return nil
}

type fileStart [16 << 10]byte

// startBuffers are reused, since a long release checks the file thousands of times.
var startBuffers = sync.Pool{New: func() any { return new(fileStart) }}

// auditField matches a field that every audit record has, and no other file of dlock.
var auditField = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`"sudo_user"\s*:\s*(null|")|"torn"\s*:\s*true`)
})

var errNoFile = errors.New("it is a pipe, directory or socket, not a file")

func storable(info os.FileInfo) bool {
	return info.Mode().IsRegular() || info.Mode()&os.ModeCharDevice != 0
}

// restrict makes the default audit file private to its owner, and leaves a file from --audit
// unchanged. open reports that every user of the machine can read or write the file.
func restrict(f *os.File, own bool) (open bool, err error) {
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() || runtime.GOOS == "windows" {
		return false, err
	}
	if own && info.Mode().Perm()&0o077 != 0 && f.Chmod(0o600) == nil {
		return false, nil
	}
	return info.Mode().Perm()&0o007 != 0, nil
}

// fitLine makes a line fit the end of a file. If the last line is incomplete, as after a crash, what ends it
// comes first. Else neither line could be read.
func fitLine(f *os.File, line []byte) []byte {
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return line
	}
	r, err := os.Open(f.Name())
	if err != nil {
		return line // it may be written and not read
	}
	defer r.Close()

	if endsMidLine(r) {
		return slices.Concat(recordEnd(lastLine(r)), []byte("\n"), line)
	}
	return line
}

// endsMidLine reports whether the last line is incomplete and stays so. A line that
// another process is appending can be visible in part.
func endsMidLine(f *os.File) bool {
	last := make([]byte, 1)
	before := int64(-1)
	for range 10 {
		info, err := f.Stat()
		if err != nil {
			return false
		}
		if info.Size() == before {
			break
		}
		before = info.Size()
		if _, err = f.ReadAt(last, before-1); err != nil || last[0] == '\n' {
			return false
		}
		time.Sleep(20 * time.Millisecond)
	}
	return true
}
