package releasedialog

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/tuitest"
)

// leakedAgo is a lock of a named holder, whose acquisition the view has seen.
func leakedAgo(holder string, ago time.Duration) storedLock {
	return storedLock{token: holder, ttl: time.Hour - ago, idle: ago, adjust: func(l *inspect.Lock) {
		l.Owners[0].Name = holder
		l.HeldIsMinimum = false
		l.FullTTL = time.Hour
	}}
}

// watchedLeak has watched 56 old locks of one holder, and 44 young ones of another.
func watchedLeak(t *testing.T) *watchRig {
	stored := make(map[string]storedLock)
	for n := range 100 {
		l := leakedAgo("web-1", 2*time.Minute+time.Duration(n)*10*time.Second)
		if n >= 56 {
			l = leakedAgo("web-2", time.Duration(n-55)*time.Second)
		}
		stored[fmt.Sprintf("lock:%02d", n)] = l
	}
	r := newWatchRig(t, stored)
	r.perform(r.byAge())
	r.wait(time.Minute)
	return r
}

func (r *watchRig) onSmallScreen() string {
	sc := tuitest.ContextOf(&inspect.Snapshot{}, 80, 24)
	sc.Wall = r.now
	return strings.Join(r.release.lines(sc, 76, 18), "\n")
}

func TestALeakIsSummedUpAndConfirmedWithoutScrolling(t *testing.T) {
	shown := watchedLeak(t).onSmallScreen()
	for _, want := range []string{
		`web-1  56 locks  age 3m to 12m *\n +web-2  44 locks  age 1m`,
		`held for at least 1m\. 44 reached that age only during the watch`,
		`\nlock:00 +web-1 .*age 3m.*\nlock:01 `,
		`Type "release 100" to confirm`,
	} {
		if !regexp.MustCompile(want).MatchString(shown) {
			t.Errorf("no %s in:\n%s", want, shown)
		}
	}
}

func TestALateSignOfDataRequiresTheWholeList(t *testing.T) {
	r := watchedLeak(t)
	r.onSmallScreen()
	r.release.items[99].history.Flags = []inspect.Flag{inspect.Perhaps}
	shown := r.onSmallScreen()
	if !strings.Contains(shown, "scroll to the end") {
		t.Fatalf("it can be confirmed:\n%s", shown)
	}
	r.press("end")
	shown = r.onSmallScreen()
	if !strings.Contains(shown, "to confirm:") {
		t.Errorf("it cannot be confirmed:\n%s", shown)
	}
}

func TestManyHoldersShareTheLastLineOfTheSummary(t *testing.T) {
	stored := map[string]storedLock{"a": oldLock, "b": oldLock}
	for n := range 9 {
		stored[fmt.Sprint("lock:", n)] = leakedAgo(fmt.Sprint("web-", n), 5*time.Minute)
	}
	r := newWatchRig(t, stored)
	r.perform(r.byAge())
	r.wait(time.Minute)
	r.mustShow("unknown holder   2 locks", "7 other holders  7 locks", "Each was held for at least 1m. ")
}

func TestYoungLocksDoNotTakeTheRoomOfOthers(t *testing.T) {
	stored := map[string]storedLock{"unknown": unprovenUUID}
	for n := range maxByAge {
		stored[fmt.Sprint("lock:", n)] = leakedAgo("web-1", time.Second)
	}
	r := newWatchRig(t, stored)
	r.byAge()
	if r.release.items[0].id.Key != "unknown" || r.release.overflow != 1 {
		t.Errorf("the first is %s, and %d do not fit", r.release.items[0].id.Key, r.release.overflow)
	}
}
