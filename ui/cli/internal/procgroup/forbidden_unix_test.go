//go:build linux || darwin

package procgroup

import (
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"dlock/demo/lab/labtest"
)

func TestOnlyRunningProcessesAreForbidden(t *testing.T) {
	for name, c := range map[string]struct {
		inside    []member
		outside   []process
		rejecting []int
		want      string
	}{
		"all gone":              {},
		"hanging after SIGKILL": {inside: []member{{pid: 7}}, outside: []process{{pid: 9}}},
		"only zombies":          {inside: []member{{pid: 7, ended: true}}, rejecting: []int{-7, 7}},
		"the whole group":       {inside: []member{{pid: 7}, {pid: 8}}, rejecting: []int{-7, 7, 8}, want: "processes 7 8"},
		"part of the group":     {inside: []member{{pid: 7}, {pid: 8}}, rejecting: []int{8}, want: "process 8"},
		"outside the group":     {outside: []process{{pid: 9}}, rejecting: []int{9}, want: "process 9"},
		"hidden":                {rejecting: []int{-7}, want: "process group 7"},
	} {
		rejects := func(pid int) bool { return slices.Contains(c.rejecting, pid) }
		if got := nameForbidden(7, c.inside, c.outside, rejects); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestMembersTellsAZombieFromARunningProcess(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	pid := cmd.Process.Pid
	running := member{pid: pid}
	if got := members(pid); !slices.Contains(got, running) {
		t.Errorf("got %v, want %v", got, running)
	}

	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	labtest.Eventually(t, "a zombie", func() bool { return !slices.Contains(members(pid), running) })
	if got := (&Group{pid: pid}).forbiddenIn(census{}); got != "" {
		t.Errorf("a zombie is reported as %s", got)
	}
}
