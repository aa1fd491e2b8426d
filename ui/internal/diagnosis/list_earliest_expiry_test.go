package diagnosis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func expiringIn(ttl time.Duration) inspect.Expiry { return inspect.Expiry{At: now.Add(ttl)} }

// addGroup adds NAME:0, NAME:1 and so on, which are listed in that order.
func addGroup(s *scene, name string, a assessment, expiries ...inspect.Expiry) {
	for i, expiry := range expiries {
		s.Add(fmt.Sprint(name, ":", i), a).Expiry = expiry
	}
}

func suspectRows(s *scene, few, spare int) string {
	survey := surveyOf(s, 14*time.Second)
	var rows []string
	for _, r := range survey.suspectList(few, spare).Rows {
		rows = append(rows, fmt.Sprint(r.Key, "+", r.Others))
	}
	return strings.Join(rows, " ")
}

func TestTheQuietLockThatExpiresWellBeforeTheFirstGetsASecondRow(t *testing.T) {
	hour := expiringIn(time.Hour)
	early := expiringIn(10 * time.Minute)
	never := inspect.Expiry{Never: true}
	leader := assessment{Conclusion: inspect.SeemsLeader, Holder: renews, Demand: wanted}
	for name, c := range map[string]struct {
		assessment assessment
		expiries   []inspect.Expiry
		want       string
	}{
		"the earliest":             {expiries: []inspect.Expiry{hour, expiringIn(30 * time.Minute), early, hour}, want: "a:0+0 a:2+2"},
		"a minute earlier":         {expiries: []inspect.Expiry{hour, expiringIn(59 * time.Minute)}, want: "a:0+0 a:1+0"},
		"under a minute earlier":   {expiries: []inspect.Expiry{hour, expiringIn(59*time.Minute + time.Second)}, want: "a:0+1"},
		"the first expires first":  {expiries: []inspect.Expiry{early, hour}, want: "a:0+1"},
		"the first has no TTL":     {expiries: []inspect.Expiry{never, hour, early}, want: "a:0+2"},
		"others have no known TTL": {expiries: []inspect.Expiry{hour, never, {}, early}, want: "a:0+0 a:3+2"},
		"leaders":                  {assessment: leader, expiries: []inspect.Expiry{hour, early}, want: "a:0+1"},
	} {
		s := diagnosistest.New()
		addGroup(s, "a", c.assessment, c.expiries...)
		got := suspectRows(s, 8, 2)
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestASecondRowIsOneThatNoGroupNeeds(t *testing.T) {
	s := diagnosistest.New()
	for name := range strings.FieldsSeq("a b c") {
		addGroup(s, name, assessment{}, expiringIn(time.Hour), expiringIn(10*time.Minute))
	}
	for _, c := range []struct {
		few, spare int
		want       string
	}{
		{8, 2, "a:0+0 a:1+0 b:0+0 b:1+0 c:0+1"},
		{8, 0, "a:0+1 b:0+1 c:0+1"},
		{4, 2, "a:0+0 a:1+0 b:0+1 c:0+1"},
		{3, 2, "a:0+1 b:0+1 c:0+1"},
		{2, 2, "a:0+1 b:0+1"},
	} {
		got := suspectRows(s, c.few, c.spare)
		if got != c.want {
			t.Errorf("with %d rows and %d spare ones: %q, want %q", c.few, c.spare, got, c.want)
		}
	}
}
