package output

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/windows"
)

// The test repeats itself in a process with a hidden console, so that it leaves the user's console alone.
func TestEscapesAreEnabledOnAConsole(t *testing.T) {
	const hasOwnConsole = "DLOCK_TEST_OWN_CONSOLE"
	if os.Getenv(hasOwnConsole) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(child.Environ(), hasOwnConsole+"=1")
		child.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
		out, err := child.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}

	console, err := os.OpenFile("CONOUT$", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer console.Close()
	handle := windows.Handle(console.Fd())
	const classic = windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_WRAP_AT_EOL_OUTPUT
	if err := windows.SetConsoleMode(handle, classic); err != nil {
		t.Fatal(err)
	}
	enabled := EnableEscapes(console)
	var mode uint32
	err = windows.GetConsoleMode(handle, &mode)
	if !enabled || mode != classic|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING {
		t.Errorf("enabled: %v, mode %#x, %v", enabled, mode, err)
	}
}
