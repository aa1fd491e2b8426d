//go:build !windows

package output

import "io"

// EnableEscapes returns true: only a Windows console has to be told to interpret escape sequences.
func EnableEscapes(io.Writer) bool { return true }
