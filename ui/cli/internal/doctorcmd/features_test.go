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
