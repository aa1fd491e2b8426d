package output

import (
	"io"
	"os"

	"golang.org/x/sys/windows"
)

// EnableEscapes makes a console interpret escape sequences. It returns false for one that would print them as text.
// The mode is not restored, since other programs on the console may have come to rely on it.
func EnableEscapes(stream io.Writer) bool {
	f, isFile := stream.(*os.File)
	if !isFile {
		return true
	}
	console := windows.Handle(f.Fd())
	var mode uint32
	if err := windows.GetConsoleMode(console, &mode); err != nil {
		return true // a pipe or a file passes them on
	}
	const needed = windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING
	return mode&needed == needed || windows.SetConsoleMode(console, mode|needed) == nil
}
