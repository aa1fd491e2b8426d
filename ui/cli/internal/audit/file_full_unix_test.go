//go:build unix

package audit

import (
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
)

// A limit on the size of files cuts a write as a full disk does. It applies to the process, so the test is not parallel.
func TestAFailedWriteLeavesNoPartOfALine(t *testing.T) {
	name := filepath.Join(t.TempDir(), "audit.jsonl")
	log, _, err := Open(name, Options{Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	if err := log.recordSending(inspect.Plan{}); err != nil {
		t.Fatal(err)
	}
	before := clitest.ReadFile(t, name)

	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	signal.Ignore(syscall.SIGXFSZ)
	defer signal.Reset(syscall.SIGXFSZ)
	low := usual
	low.Cur = 400 // between one line and two
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &low); err != nil {
		t.Fatal(err)
	}
	failed := log.recordSending(inspect.Plan{})
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	if after := clitest.ReadFile(t, name); failed == nil || len(before) >= 400 || after != before {
		t.Errorf("after the error %v, the file has %q, want %q", failed, after, before)
	}
}
