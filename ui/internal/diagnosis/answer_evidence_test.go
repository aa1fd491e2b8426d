package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
)

func TestABoundIsNotCalledTheLongestRelease(t *testing.T) {
	for _, c := range []struct {
		p50        time.Duration
		isBound    bool
		fact, cell text.Safe
	}{
		{10 * time.Second, false, "10s (longest of 9 in its group: 30s)", "10s"},
		{10 * time.Second, true, "10s (9 releases in its group)", "10s"},
		{0, true, "9 released and 1 expired so far in its group", "?"},
	} {
		var l explainedLock
		l.Snapshot = &inspect.Snapshot{Interval: time.Second}
		l.Usual = inspect.Usual{Known: true, P50: c.p50, Longest: 30 * time.Second, Released: 9, Expired: 1}
		l.Usual.LongestIsBound = c.isBound
		if l.usually() != c.fact || l.usualCell(l.Usual) != c.cell {
			t.Errorf("%+v: %q and %q", c, l.usually(), l.usualCell(l.Usual))
		}
	}
}

func TestAHolderIsNotMaskedBesideItsStoredValue(t *testing.T) {
	const deadline = "1799159889"
	for _, isSplit := range []bool{false, true} {
		s := diagnosistest.New()
		a := assessment{Status: blocking, Conclusion: inspect.SeemsStuck, Demand: wanted}
		if isSplit {
			a = assessment{Status: split}
		}
		s.Add("lock:a", a).Owners[0].Token = dialect.Mask(deadline)
		for want, shown := range map[string]map[string]string{"sha256:": nil, "!sha256:": {dialect.Mask(deadline): deadline}} {
			survey := surveyOf(s, 14*time.Second, asking("lock:a"), func(r *Run) {
				r.Stored = &Stored{Type: "string", key: "lock:a", shown: shown}
			})
			wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Asked).Evidence), want)
		}
	}
}
