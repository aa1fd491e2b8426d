package judge

import (
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/holds"
)

func TestAReportedRenewalNeverShowsThatTheHolderHasStopped(t *testing.T) {
	const ttl = time.Hour
	for name, c := range map[string]struct {
		renewedAt time.Duration
		want      holds.Renewal
	}{
		"only reported": {0, holds.RenewalUnknown},
		"also seen":     {2 * time.Second, holds.RenewalStopped},
	} {
		t.Run(name, func(t *testing.T) {
			var s *stage
			report := func() Report {
				last := s.now.Add(-time.Second)
				return Report{Since: s.now.Add(-time.Minute), LastRenewal: last, RenewalPeriod: 2 * time.Second}
			}
			s = newStage(t, 1, Rules{Memory: &fakeMemory{report: report}})
			hold := func(age time.Duration) says {
				if age >= c.renewedAt {
					age -= c.renewedAt
				}
				return has(statedToken, ttl-age)
			}

			l := s.poll(0, 0, hold)
			if !l.Assess(nil, s.now).Holder.Renews() || l.WithoutReport().Renewals != 0 {
				t.Errorf("at first: %+v", l.Assess(nil, s.now).Holder)
			}
			for age := time.Second; age <= 30*time.Second; age += time.Second {
				l = s.poll(age, age, hold)
				if c.renewedAt == 0 && l.hasFinding(evidence.FindingRenewalStopped) {
					t.Fatalf("after %v: %+v", age, l.Findings)
				}
			}
			holder := l.Assess(nil, s.now).Holder
			if holder.Renewal != c.want {
				t.Errorf("in the end: %+v", holder)
			}
		})
	}
}

func TestAReportedStartIsShownButProvesNothing(t *testing.T) {
	for _, startSeen := range []bool{true, false} {
		since := time.Now().Add(-time.Minute).Truncate(time.Millisecond)
		report := func() Report { return Report{Since: since, StartSeen: startSeen} }
		s := newStage(t, 1, Rules{Memory: &fakeMemory{report: report}})
		l := s.poll(0, 3*time.Second, fixedHold)
		age := l.Assess(nil, s.now).Age
		if age.Exact() != startSeen || !age.Latest.Equal(since) {
			t.Errorf("start seen %t: %+v", startSeen, age)
		}
		proven := l.ProvenAge(s.now)
		if proven.AtMost.Known || proven.AtLeast > 10*time.Second || l.WithoutReport().Age(s.now).Exact() {
			t.Errorf("start seen %t: proven %+v", startSeen, proven)
		}
	}
}
