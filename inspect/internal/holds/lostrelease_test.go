package holds

import (
	"fmt"
	"testing"
)

func TestWhichFailedReleasesAreKept(t *testing.T) {
	for name, c := range map[string]struct {
		traced        string
		awaited, kept bool
	}{
		"the job ends after polling has seen the loss":  {awaited: true, kept: true},
		"the job ends before polling has seen the loss": {traced: "A 0..", kept: true},
		"a client releases twice":                       {traced: "A 0..4 released"},
		"a client releases after its attempt failed":    {traced: "B 0.."},
		"a client releases a key that was never seen":   {},
	} {
		l := newTestLog(t)
		l.traced(c.traced)
		if c.awaited {
			l.AwaitRelease(loggedKey, "A")
		}
		l.RecordFailedRelease(loggedKey, "A", second(5))
		if l.AwaitRelease(loggedKey, "A").Equal(second(5)) != c.kept {
			t.Errorf("%s: want %t", name, c.kept)
		}
	}
}

func TestTheReleasesAwaitedAfterALargeFlushAreBounded(t *testing.T) {
	l := new(Log)
	for n := range maxKeys + 1 {
		l.AwaitRelease(fmt.Sprint("lock:order:", n), "A")
	}
	if len(l.failedReleases) > maxKeys {
		t.Error(len(l.failedReleases))
	}
}
