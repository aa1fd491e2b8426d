package tui

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/charmbracelet/x/exp/golden"
)

func unwritableLog(folders int) string {
	path := "/home/alice" + strings.Repeat("/a-long-name", folders) + "/dlock/audit.jsonl"
	return "audit log unwritable; use --audit FILE or none (" + path + ": permission denied)"
}

func TestALongRefusalIsShownWholeUntilTheNextKey(t *testing.T) {
	t.Parallel()
	withoutBlanks := func(s string) string { return strings.Join(strings.Fields(s), "") }
	for _, size := range [][2]int{{80, 24}, {120, 36}, {60, 16}} {
		for _, folders := range []int{4, 30} {
			reason := unwritableLog(folders)
			s := loaded(t, size[0], size[1], Config{ReadOnly: reason})
			s.press("X")
			s.now = s.now.Add(time.Minute)
			s.tick()
			if !strings.Contains(withoutBlanks(s.view()), withoutBlanks(reason)) {
				t.Errorf("a part is missing:\n%s", s.view())
			}
			s.press("j")
			if strings.Contains(s.view(), "unwritable") {
				t.Errorf("it stays after a key:\n%s", s.view())
			}
		}
	}
}

func TestALongFailureThatNoKeyHasCausedOutlastsTheNextKey(t *testing.T) {
	t.Parallel()
	s := loaded(t, 80, 24, Config{})
	s.send(resumedMsg{err: errors.New("cannot suspend: " + strings.Repeat("a long cause, ", 10))})
	s.press("j")
	s.mustShow("cannot suspend")
}

func TestScreensWithALongRefusal(t *testing.T) {
	t.Parallel()
	s := loaded(t, 80, 24, Config{ReadOnly: unwritableLog(6)})
	s.press("X")
	golden.RequireEqual(t, s.maskedView()+"\n")
}

func TestALongRefusalLeavesTheHeaderAndTheKeys(t *testing.T) {
	t.Parallel()
	s := loaded(t, 60, 12, Config{ReadOnly: unwritableLog(80)})
	s.press("X")
	s.mustShow("READ-ONLY", "use --audit", "FILE or none", "…", "? help")
}
