package record

import (
	"crypto/rand"
	"os"

	"golang.org/x/sys/windows"
)

// openShared opens a file for reading, and lets a Writer rotate it meanwhile. os.Open would forbid that.
func openShared(name string) (*os.File, error) {
	path, err := windows.UTF16PtrFromString(name)
	if err != nil {
		return nil, err
	}
	const share = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	handle, err := windows.CreateFile(path, windows.GENERIC_READ, share, nil,
		windows.OPEN_EXISTING, windows.FILE_ATTRIBUTE_NORMAL, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(handle), name), nil
}

// renameOver replaces a file that readers may have open. They keep its content.
//
// Windows does not replace an open file, and on some file systems a deleted one keeps its name until it is
// closed. So it gets another name first.
func renameOver(from, to string) error {
	err := os.Rename(from, to)
	if err == nil {
		return nil
	}
	info, statErr := os.Stat(to)
	isFile := statErr == nil && info.Mode().IsRegular()
	deleted := to + ".deleted-" + rand.Text()
	if !isFile || os.Rename(to, deleted) != nil {
		return err
	}
	if err := os.Rename(from, to); err != nil {
		_ = os.Rename(deleted, to)
		return err
	}
	_ = os.Remove(deleted) // a file that remains is no reason to stop recording
	return nil
}
