package releasedialog

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

func TestAWarningNamesItsLocksUnlessItAppliesToAll(t *testing.T) {
	d, _ := listing(t, 3)
	d.items[1].Plan.Warnings = append(d.items[1].Plan.Warnings, "It was renewed.")
	for i := range d.items {
		d.items[i].Plan.Warnings = append(d.items[i].Plan.Warnings, "A node is down.")
	}
	lines, _ := d.list(drawnOn(120, 36), 100)
	tuitest.LineWith(t, lines, "lock:batch:01: It was renewed.")
	if all := tuitest.LineWith(t, lines, "A node is down."); strings.Contains(all, "lock:batch") {
		t.Error(all)
	}
}

func TestRecentActivityWarnsEvenIfItDoesNotProveLife(t *testing.T) {
	for name, change := range map[string]func(*inspect.Lock){
		"acquired": func(l *inspect.Lock) { l.HeldSince, l.HeldIsMinimum = tuitest.Ago(time.Second), false },
		"split":    func(l *inspect.Lock) { l.State, l.LastRenewal = inspect.Split, tuitest.Ago(time.Second) },
	} {
		a := attempt{lock: tuitest.HeldLock(), token: tuitest.TokenA}
		change(&a.lock)
		if message, active := a.alive(drawnOn(80, 24), tuitest.Now); !active ||
			!strings.HasPrefix(string(message), "unknown") || !strings.HasSuffix(string(message), " ago") {
			t.Errorf("%s: %s, active %v", name, message, active)
		}
	}
}

func TestTheWarningInTheFirstLineIsNotRepeated(t *testing.T) {
	l := tuitest.HeldLock()
	l.Flags = []inspect.Flag{inspect.Perhaps}
	a := attempt{token: tuitest.TokenA}
	a.prepare(&l)
	all := strings.Join(a.factLines(drawnOn(120, 36), 100, tuitest.Now, true), "\n")
	if strings.Contains(all, "may not be a lock") || !strings.Contains(all, "Releasing does not stop the holder") {
		t.Error(all)
	}
}
