package shell

import (
	"strings"
	"testing"
	"time"
)

func TestALineRunsInCmd(t *testing.T) {
	runner := Runner{Limit: time.Minute}
	out, err := runner.Output(t.Context(), `echo "a&b"&& cmd /c echo child`)
	if err != nil || out != "\"a&b\"\r\nchild\r\n" {
		t.Errorf("got %q, %v", out, err)
	}
	_, err = runner.Output(t.Context(), "exit 3")
	if err == nil || !strings.Contains(err.Error(), "exited with code 3") {
		t.Errorf("got %v", err)
	}
}
