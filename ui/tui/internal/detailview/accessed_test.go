package detailview

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

// In the table of locks and in the help, idle means that the holder does not renew.
func TestLastAccessIsNotCalledIdle(t *testing.T) {
	l := tuitest.HeldLock()
	l.Idle = inspect.Known(time.Second)
	s := tuitest.Fresh(5, l)
	lines := new(View{last: l}).content(tuitest.ContextOf(&s, 80, 24), 76)
	if got := tuitest.LineWith(t, lines, "ACCESSED"); !strings.Contains(got, " 1s ago") || strings.Contains(got, "idle") {
		t.Error(got)
	}
}

func TestAHolderWithoutANameGoesByItsTokenAsInTheList(t *testing.T) {
	l := tuitest.PlainLock("lock:a", "h", time.Minute)
	s := tuitest.Fresh(5, *l)
	lines := new(View{last: *l}).content(tuitest.ContextOf(&s, 80, 24), 76)
	if got := tuitest.LineWith(t, lines, "HOLDER"); !strings.HasPrefix(got, "HOLDER    token 7613…e9fb ") {
		t.Error(got)
	}
}
