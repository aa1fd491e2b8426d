//go:build !unix

package audit

import "os"

// tryLock takes no lock, since a file that is open for appending can be neither locked nor truncated on Windows.
func tryLock(*os.File) (locked, isBusy bool) { return false, false }
