//go:build unix

package record

import "os"

// openShared opens a file for reading, and lets a Writer rotate it meanwhile.
func openShared(name string) (*os.File, error) { return os.Open(name) }

// renameOver replaces a file that readers may have open. They keep its content.
func renameOver(from, to string) error { return os.Rename(from, to) }
