package console

import (
	"os"
	"unsafe"

	"golang.org/x/sys/windows"
)

// HasHungUp reports whether an output is a pipe without a reader. Windows notifies every process of a console
// that is closed.
func HasHungUp(output *os.File) bool {
	const (
		filePipeLocalInformation = 24
		stateField               = 8 // NamedPipeState
		stateClosing             = 4
	)
	handle := windows.Handle(output.Fd())
	kind, _ := windows.GetFileType(handle)
	if kind != windows.FILE_TYPE_PIPE {
		return false
	}
	var status windows.IO_STATUS_BLOCK
	var fields [10]uint32
	buffer := (*byte)(unsafe.Pointer(&fields))
	err := windows.NtQueryInformationFile(handle, &status, buffer, uint32(unsafe.Sizeof(fields)), filePipeLocalInformation)
	return err == nil && fields[stateField] == stateClosing
}

// DiscardInput drops what was typed on a console and is not read yet.
func DiscardInput(keyboard *os.File) {
	_ = windows.FlushConsoleInputBuffer(windows.Handle(keyboard.Fd())) // other files have no such input
}
