package cli

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/exit"
)

// Where scripts are forbidden no lock can be taken: that is a problem, and none for a
// user who only looks.
func TestDoctorWhereScriptsAreForbidden(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1, "--save", "3600 1")
	e := s.run("doctor")
	wantCode(t, e, exit.OK)
	if strings.Contains(e.out, "no-scripts") {
		t.Errorf("scripts are permitted:\n%s", e.out)
	}
	s.do([]int{1}, "ACL", "SETUSER", "viewer", "on", ">look-only", "~lock:*", "+scan", "+pttl")
	viewer := *s
	viewer.urls = []string{strings.Replace(s.urls[0], "redis://", "redis://viewer:look-only@", 1)}
	e = viewer.run("doctor")
	wantCode(t, e, exit.OK)
	if !strings.Contains(e.out, "LOW no-scripts  n1\n") || !strings.Contains(e.out, "fine for a read-only user") {
		t.Errorf("a user who only looks:\n%s", e.out)
	}
	s.do([]int{1}, "ACL", "SETUSER", "default", "-eval", "-evalsha")
	e = s.run("doctor")
	wantCode(t, e, exit.Trouble)
	if !strings.Contains(e.out, "HIGH no-scripts  n1\n") || !strings.Contains(e.out, "cannot lock or release there") {
		t.Errorf("no script may be run:\n%s", e.out)
	}
}

func TestDoctorSaysWhenItDoesNotCheckAllLocksForWaiters(t *testing.T) {
	t.Parallel()
	s := newSite(t, lab.Process, 1, "--save", "3600 1")
	s.do([]int{1}, "EVAL", "for n = 1, 201 do redis.call('set', 'lock:item:' .. n, 'holder-' .. n, 'ex', 3600) end return 1", "0")
	if e := s.run("doctor", "--watch", "1s"); !strings.Contains(e.err, "only 200 of 201 locks") {
		t.Errorf("all locks:\n%s", e.err)
	}
	if e := s.run("doctor", "lock:item:1*", "--watch", "1s"); strings.Contains(e.err, "checked for waiters") {
		t.Errorf("some locks:\n%s", e.err)
	}
}
