package cli

import (
	"bytes"
	"errors"
	"os"
	"runtime"
	"syscall"

	"dlock/inspect/textfile"
	"dlock/ui/settings"
)

// openAppend opens a file to append to. A pipe is refused: a release would wait
// for whoever reads it, and a record that somebody may or may not read is none.
func openAppend(name string) (*os.File, error) {
	flags := os.O_CREATE | os.O_APPEND | os.O_WRONLY
	if runtime.GOOS != "windows" {
		// Opening a pipe that nobody reads would wait for a reader.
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
	} else if err == nil && info.Mode().IsRegular() {
		err = refusePacked(name)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// refusePacked keeps lines from the end of a packed file, where nothing could read them.
func refusePacked(name string) error {
	start, n := make([]byte, textfile.StartBytes), 0
	if r, err := os.Open(name); err == nil { // it may be written and not read
		defer r.Close()
		n, _ = r.Read(start)
	}
	return textfile.Packed(start[:n])
}

var errNoFile = errors.New("it is a pipe, a folder or a socket, not a file")

func storable(info os.FileInfo) bool {
	return info.Mode().IsRegular() || info.Mode()&os.ModeCharDevice != 0
}

// restrict takes the usual audit file away from everybody but its owner, and leaves
// one that --audit named as it is. open reports that every user of the machine can
// read or write the file.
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

// fitted makes a line fit the end of a file. The line gets the file's encoding, which an
// editor may have changed, and a newline before it if the last line lacks one, as after a
// full disk. Else the line could not be read.
func fitted(f *os.File, line []byte) []byte {
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return line
	}
	r, err := os.Open(f.Name())
	if err != nil {
		return line // it may be written and not read
	}
	defer r.Close()
	start, newline := make([]byte, textfile.StartBytes), []byte("\n")
	n, _ := r.ReadAt(start, 0)
	if wide := textfile.Wide(start[:n]); wide != nil { // which can encode everything
		line, _ = wide.NewEncoder().Bytes(line)
		newline, _ = wide.NewEncoder().Bytes(newline)
	}
	last := make([]byte, len(newline))
	if _, err = r.ReadAt(last, info.Size()-int64(len(last))); err == nil && !bytes.Equal(last, newline) {
		return append(newline, line...)
	}
	return line
}
