package settings

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"syscall"
	"time"

	"dlock/inspect/textfile"
	"dlock/ui/internal/text"
)

// pipeTimeout is how long a pipe that was given in place of a file may take.
const pipeTimeout = 5 * time.Second

// ReadSmall reads up to max bytes of a file that the user has named. It does not hang on endless
// input: a device is cut off, and a pipe, as from the shell's <(…), has a time limit. It decodes
// UTF-16 and drops a byte order mark.
func ReadSmall(name string, max int64) ([]byte, os.FileInfo, error) {
	flags := os.O_RDONLY
	if runtime.GOOS != "windows" {
		// Opening a pipe without a writer would block.
		flags |= syscall.O_NONBLOCK
	}
	f, err := os.OpenFile(name, flags, 0)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	if info.IsDir() {
		return nil, nil, errors.New("it is a directory")
	}

	// Only what can wait takes a deadline; a regular file needs none.
	_ = f.SetReadDeadline(time.Now().Add(pipeTimeout))
	data, err := io.ReadAll(io.LimitReader(f, max+1))
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, nil, fmt.Errorf("reading timed out after %s", text.Exact(pipeTimeout))
	case err != nil:
		return nil, nil, err
	case int64(len(data)) > max:
		return nil, nil, fmt.Errorf("it is larger than %d KiB", max>>10)
	}
	return textfile.Decode(data), info, nil
}

// ReadLines is [ReadSmall] for a file of lines, whatever they end with.
func ReadLines(name string, max int64) ([]byte, os.FileInfo, error) {
	data, info, err := ReadSmall(name, max)
	return textfile.Lines(data), info, cmp.Or(err, textfile.Packed(data))
}

// ReadPEM reads certificates or a key, also where they are indented as in a YAML file.
func ReadPEM(name string) ([]byte, error) {
	data, _, err := ReadLines(name, MaxPEM)
	return regexp.MustCompile(`(?m)^[ \t]+`).ReplaceAll(data, nil), err
}

// OSReason is why the operating system refused a file, without the file's name.
func OSReason(err error) string {
	if path, ok := errors.AsType[*os.PathError](err); ok {
		return path.Err.Error()
	}
	return err.Error()
}
