package whycmd

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/lanes"
)

func TestTheLongerRunKeepsTheUsersQuestion(t *testing.T) {
	s := surveyOf(func(s *diagnosistest.Scene) {
		s.Add("lock:a", inspect.Assessment{Conclusion: inspect.SeemsHealthy})
	}, diagnosis.Run{Keys: []string{"lock:a"}})
	for _, c := range []struct {
		asked options
		want  string
	}{
		{options{duration: 30 * time.Second}, "dlock why lock:a --for 1m"},
		{options{entry: "owner"}, "dlock why lock:a --entry owner --for 1m"},
		{options{duration: time.Minute}, ""}, // its last poll may come just before that time
	} {
		p := printer{page: &output.Page{}, survey: s, asked: c.asked}
		p.chart = func(*inspect.Lock) lanes.Chart { return lanes.Chart{} }
		ending := new(output.Page)
		p.write().addTo(ending)
		got := strings.TrimPrefix(strings.TrimSpace(ending.String()), "To watch for longer:\n  ")
		if got != c.want {
			t.Errorf("%+v: %q", c.asked, got)
		}
	}
}

func TestALongerTraceReplacesTheLongerRun(t *testing.T) {
	s := surveyOf(func(s *diagnosistest.Scene) {
		s.Add("lock:a", inspect.Assessment{Conclusion: inspect.SeemsMeantToExpire})
	}, diagnosis.Run{Keys: []string{"lock:a"}})
	p := printer{page: &output.Page{}, survey: s}
	p.chart = func(*inspect.Lock) lanes.Chart { return lanes.Chart{} }
	ending := p.write()
	if !strings.Contains(p.page.String(), "--for 10m") || !ending.isZero() {
		t.Errorf("%v follows:\n%s", ending.step.Commands, p.page)
	}
}
