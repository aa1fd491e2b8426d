package settings

import (
	"bytes"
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
	data, err = textfile.Decode(data)
	return data, info, err
}

// ReadLines is [ReadSmall] for a file of lines. It turns CRLF into LF.
func ReadLines(name string, max int64) ([]byte, os.FileInfo, error) {
	data, info, err := ReadSmall(name, max)
	if err != nil {
		return nil, nil, err
	}
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
	if at := bytes.IndexByte(data, 0); at >= 0 {
		return nil, nil, textfile.ErrorAt(data, at, textfile.ErrEncoding)
	}
	// A comment would hide the lines that follow it.
	if at := bytes.IndexByte(data, '\r'); at >= 0 {
		return nil, nil, textfile.ErrorAt(data, at, errors.New("it ends with CR alone; save the file with LF or CRLF"))
	}
	return data, info, nil
}

// ReadPEM reads certificates or a key. It rejects a block that encoding/pem would skip in silence.
func ReadPEM(name string) ([]byte, error) {
	data, _, err := ReadLines(name, MaxPEM)
	if at := regexp.MustCompile(`(?m)^[^#\n]+(-----(?:BEGIN|END)) `).FindSubmatchIndex(data); at != nil {
		boundary := data[at[2]:at[3]]
		return nil, textfile.ErrorAt(data, at[0], fmt.Errorf("%s must start the line; remove what precedes it", boundary))
	}
	return data, err
}

// OSReason is why the operating system refused a file, without the file's name.
func OSReason(err error) string {
	if path, ok := errors.AsType[*os.PathError](err); ok {
		return path.Err.Error()
	}
	return err.Error()
}
