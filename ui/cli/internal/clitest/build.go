package clitest

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
)

// BuildProgram builds dlock for a benchmark, and returns its path. A test binary would not do: it has
// shorter waits than the program, and its own code counts as memory.
func BuildProgram(b *testing.B) string {
	b.Helper()
	program := filepath.Join(b.TempDir(), "dlock")
	if runtime.GOOS == "windows" {
		program += ".exe"
	}
	if out, err := exec.Command("go", "build", "-o", program, "dlock").CombinedOutput(); err != nil {
		b.Fatalf("go build: %v\n%s", err, out)
	}
	return program
}
