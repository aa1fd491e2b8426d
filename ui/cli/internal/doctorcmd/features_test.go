package doctorcmd

import (
	"io"
	"strings"
	"testing"

	"dlock/lockcore/node"
)

func TestAFullServerIsNotSaidToLackTheCommandsOfTheCheck(t *testing.T) {
	got := notChecked("n1", &node.StageError{Stage: node.Hello, Err: io.EOF}).Error()
	if !strings.Contains(got, "maxclients") || strings.Contains(got, "MULTI") {
		t.Error(got)
	}
}

func TestADeniedINFOIsSaidToCostRunningJobs(t *testing.T) {
	for _, f := range optional {
		if f.name == "INFO" && !strings.Contains(f.without, "an empty restart can stop its holders") {
			t.Error(f.without)
		}
	}
}
