//go:build unix

package text_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"dlock/ui/internal/text"
)

func TestAPastedArgumentRunsNothing(t *testing.T) {
	for _, key := range []string{
		"lock:$(touch X)", "lock:$(>X)", "lock:`>X`", "lock:a;>X", "lock:a|b", "lock:a&b", "lock:a>X", "lock:$HOME",
		`lock:\$(>X)`, `lock:";>X;"`, "-$(>X)", "lock:Outer$Inner",
	} {
		for _, shown := range []text.Safe{text.Argument(key), text.Word(key)} {
			sh := exec.CommandContext(t.Context(), "sh", "-c", "printf %s "+string(shown))
			sh.Dir = t.TempDir()
			pasted, err := sh.Output()
			files, _ := os.ReadDir(sh.Dir)
			if back, _ := text.Unquote(string(shown)); err != nil || string(pasted) != key || back != key || len(files) > 0 {
				t.Errorf("%s is %q in a shell and %q in dlock; %d files, %v", shown, pasted, back, len(files), err)
			}
		}
	}
	if shown := text.Argument("lock:!!"); strings.Contains(string(shown), "!") {
		t.Errorf("%s would be expanded from the shell's history", shown)
	}
	if shown := text.ForProgram("lock:Outer$Inner"); shown != "lock:Outer$Inner" {
		t.Errorf("a program reads %s", shown)
	}
}
