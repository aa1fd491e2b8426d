package jobobject

import (
	"os/exec"
	"testing"
)

func TestACommandRunsAndIsKilledThoughItsAssignmentFails(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "cmd") // prints a prompt, and waits for input
	_, err := cmd.StdinPipe()
	must(err)
	out, err := cmd.StdoutPipe()
	must(err)

	var withoutHandle Job
	must(withoutHandle.start(cmd))
	if withoutHandle.Refusal() == nil {
		t.Error("the failure is not reported")
	}
	_, err = out.Read(make([]byte, 1))
	must(err)
	must(withoutHandle.Kill())
	if cmd.Wait() == nil {
		t.Error("the command ended by itself")
	}
}
