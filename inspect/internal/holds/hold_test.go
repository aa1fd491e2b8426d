package holds

import "testing"

func TestWhichObservationsAreOfOneHold(t *testing.T) {
	for name, c := range map[string]struct {
		one, other string
		want       bool
	}{
		"a constant is acquired again after an unseen end": {"1 0..", "1 60..62 released", false},
		"a later sample finds a constant still held":       {"1 0..", "1 ~60..62 released", true},
		"a poll sees an acquisition a second late":         {"1 0..", "1 1..62 released", true},
		"a leader sends SET NX with its token again":       {"A 0..", "A 60..62 released", true},
		"polling saw a constant stored all that time":      {"1 0..62 released", "1 60..62 released", true},
		"ShedLock's release has rewritten the value":       {"B 0..5 released first=A", "A ~1..5 released", true},
	} {
		one := parseHold(t, c.one)
		other := parseHold(t, c.other)
		forwards := Match([]Hold{one}, other) == 0
		backwards := Match([]Hold{other}, one) == 0
		if forwards != c.want || backwards != c.want {
			t.Errorf("%s: %t, and %t in reverse", name, forwards, backwards)
		}
	}
}

func TestAMergedHoldHasWhatEitherSourceSaw(t *testing.T) {
	for name, c := range map[string]struct{ traced, polled, want string }{
		"a renewal between two samples":             {"A 0..", "A 1.. renewed", "A 0.. renewed"},
		"a renewal too small for a poll to see":     {"A 0.. renewed", "A 1..", "A 0.. renewed"},
		"an acquisition between two samples":        {"A ~5..", "A 1.. new", "A 1.. new"},
		"an acquisition before the first scan":      {"A 0.. new", "A ~1..", "A 0.. new"},
		"a sample before the first scan":            {"A ~0..", "A ~1..", "A ~0.."},
		"a release after the sample had ended":      {"A 0..2 unknown", "A 1..9 released", "A 0..9 released"},
		"a job's lock, known by its commands":       {"A 0.. enqueued", "A 1..", "A 0.. enqueued"},
		"a job's lock, known by its content":        {"A 0..", "A 1.. enqueued", "A 0.. enqueued"},
		"ShedLock, known by its commands":           {"A 0.. lingers", "A 1..", "A 0.. lingers"},
		"ShedLock, known by its value":              {"A 0..", "A 1.. lingers", "A 0.. lingers"},
		"a poll before ShedLock rewrote the value":  {"B 0.. first=A", "A 1..", "A 0.. first=A"},
		"a user that may not read values":           {"A 0..", "? 1..", "A 0.."},
		"a user that may not read ShedLock's value": {"B 0.. first=A", "? 1..", "B 0.. first=A"},
	} {
		got := parseHold(t, c.traced).Merged(parseHold(t, c.polled))
		if got != parseHold(t, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestAPolledConstantMatchesTheHoldThatItOverlapsMost(t *testing.T) {
	traced := []Hold{parseHold(t, "1 0..2 released"), parseHold(t, "1 2.25..9 released")}
	for name, c := range map[string]struct {
		polled string
		want   int
	}{
		"a poll sees the first job end late":              {"1 ~0.5..2.5 released", 0},
		"a poll sees the second job just after the first": {"1 ~2.5..9.5 released", 1},
	} {
		got := Match(traced, parseHold(t, c.polled))
		if got != c.want {
			t.Errorf("%s: hold %d, want %d", name, got, c.want)
		}
	}
}
