//go:build unix

package settings

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// What never ends or never begins does not block the command.
func TestPasswordFilesThatAreNone(t *testing.T) {
	if _, err := (&Settings{}).PasswordFile("/dev/zero", "it"); err == nil || !strings.Contains(err.Error(), "larger than") {
		t.Errorf("/dev/zero: %v", err)
	}
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := (&Settings{}).PasswordFile(pipe, "it"); err == nil || !strings.Contains(err.Error(), "empty") {
		t.Errorf("a pipe without a writer: %v", err)
	}
	// As <(…) of a shell is: what was written waits in the pipe.
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if _, err := w.WriteString("piped\n"); err != nil {
		t.Fatal(err)
	}
	w.Close()
	name := fmt.Sprintf("/dev/fd/%d", r.Fd())
	if got, err := (&Settings{}).PasswordFile(name, "it"); got != "piped" || err != nil {
		t.Errorf("%s: %q, %v", name, got, err)
	}
}
