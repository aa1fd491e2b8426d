package whocmd

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/trace"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/output"
)

var midnight = time.Date(2026, 11, 3, 0, 0, 0, 0, time.Local)

func overrun(number int, confidence trace.Confidence) *who.Incident {
	f := trace.Finding{ID: trace.IDOverrun, Key: "lock:a", Severity: "high", Confidence: confidence, Count: 1, Summary: "Summary.", Fix: "Advice."}
	return &who.Incident{Finding: f, Number: number, At: midnight, Group: "lock:a"}
}

func refuted(in *who.Incident) *who.Incident {
	in.Withdrawn = true
	return in
}

// printed passes a report for each second to n, and returns the lines that it prints.
func printed(n *announcer, from time.Time, reports ...[]*who.Incident) string {
	page := new(output.Page)
	for i, incidents := range reports {
		r := who.Report{Began: midnight, At: from.Add(time.Duration(i) * time.Second), Incidents: incidents}
		printer{Page: page, result: result{Report: r}}.announcements(n.since(r))
	}
	return strings.ReplaceAll(page.String(), "\n\n", "\n")
}

func TestAnIncidentIsPrintedOnce(t *testing.T) {
	type list = []*who.Incident
	suspected, likely, confirmed := list{overrun(1, trace.Suspected)}, list{overrun(1, trace.Likely)}, list{overrun(1, trace.Confirmed)}
	gone := list{refuted(overrun(1, trace.Suspected))}
	whole := func(grade string) string {
		return "00:00:00  overrun  lock:a  (high, " + grade + ")\n  Summary.\n  Fix: Advice.\n"
	}
	for name, c := range map[string]struct {
		reports []list
		want    string
	}{
		"confirmed at once": {[]list{suspected, confirmed, confirmed, confirmed}, whole("confirmed")},
		"refuted at once":   {[]list{suspected, gone, gone, gone}, ""},
		"confirmed later": {
			[]list{suspected, suspected, suspected, likely, confirmed, confirmed},
			whole("suspected") + "00:00:04  confirmed: overrun on lock:a at 00:00:00. Summary.\n",
		},
		"withdrawn later": {
			[]list{suspected, suspected, suspected, gone, gone},
			whole("suspected") + "00:00:03  withdrawn: overrun on lock:a at 00:00:00. Later evidence has refuted it.\n",
		},
		"another of its group": {
			[]list{confirmed, {confirmed[0], overrun(2, trace.Confirmed)}},
			whole("confirmed") + "00:00:00  overrun  lock:a  (high, confirmed)\n  Summary.\n",
		},
	} {
		if got := printed(new(announcer), midnight, c.reports...); got != c.want {
			t.Errorf("%s:\n%swant\n%s", name, got, c.want)
		}
	}
}

func TestAFloodOfIncidentsDoesNotFillTheLog(t *testing.T) {
	var n announcer
	var all []*who.Incident
	for i := range burstIncidents + 50 {
		all = append(all, overrun(i, trace.Confirmed))
	}
	if got := printed(&n, midnight, all); strings.Count(got, "  overrun  ") != burstIncidents || strings.Count(got, "too frequent") != 1 {
		t.Error(got)
	}
	rare := overrun(-1, trace.Confirmed)
	rare.Key, rare.Group = "lock:b", "lock:b"
	got := printed(&n, midnight.Add(refillTime), append(all, rare, overrun(-2, trace.Confirmed)))
	if strings.Count(got, "  overrun  ") != 2 || !strings.Contains(got, "50 more in this group were not printed") {
		t.Error(got)
	}
}
