package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
)

func TestDoctorSaysWhatPreventsSamplesOrItsCheck(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	server := l.Nodes()[0]
	s := &harness.Site{T: t, Lab: l, URLs: []string{"redis://oncall:opensesame@" + server.Addr()}, State: t.TempDir()}
	for rule, want := range map[string]string{
		"+subscribe":    "WAIT, SUBSCRIBE, MONITOR",
		"-subscribe":    "SUBSCRIBE: denied on n1",
		"resetchannels": "SUBSCRIBE: denied on n1",
		"-multi":        "not checked on n1 (the check needs HELLO and MULTI)",
	} {
		err := labtest.Client(t, server).Do(t.Context(), "ACL", "SETUSER", "oncall", "on", ">opensesame", "~*", "allchannels", "+@all", rule).Err()
		if err != nil {
			t.Fatal(err)
		}
		e := s.Run("doctor")
		if !strings.Contains(e.Out, want) {
			t.Errorf("%s: want %q:\n%s%s", rule, want, e.Out, e.Err)
		}
	}
}
