package tui

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/draw"
)

func TestTheSummaryKeepsAProblemThatATraceHasShown(t *testing.T) {
	t.Parallel()
	bug := func(id string, confidence trace.Confidence, age time.Duration) trace.Finding {
		return trace.Finding{ID: id, Key: "lock:gone", Severity: trace.SeverityOf(id), Confidence: confidence, Overlap: time.Second, Last: ago(age)}
	}
	overrun, suspected := bug("overrun", trace.Confirmed, 6*time.Minute), bug("overrun", trace.Suspected, time.Minute)
	const clean = "the last trace showed no problem"
	for name, c := range map[string]struct {
		bugs    []trace.Finding
		muted   []string
		finding string
		want    string
	}{
		"the worst bug":    {bugs: []trace.Finding{bug("near-ttl", trace.Confirmed, 0), overrun}, want: "a trace showed overrun on lock:gone, 6m"},
		"a suspected bug":  {bugs: []trace.Finding{suspected}, want: "a trace showed overrun (suspected) on lock:gone"},
		"a muted bug":      {bugs: []trace.Finding{suspected}, muted: []string{"lock:gone"}, want: clean},
		"a muted proof":    {bugs: []trace.Finding{overrun}, muted: []string{"lock:gone"}, want: "a trace showed overrun on lock:gone"},
		"only advice":      {bugs: []trace.Finding{bug("constant-value", trace.Confirmed, 0)}, want: clean},
		"a problem status": {finding: "convoy", want: "a trace showed CONVOY on lock:b"},
		"a polled status":  {finding: "leak", want: clean},
	} {
		conf := traceable(new([][]string))
		conf.Muted, conf.TracedBugs = c.muted, func(int) []trace.Finding { return c.bugs }
		healthy, traced := plainLock("lock:a", "h", time.Minute), plainLock("lock:b", "h", time.Minute)
		if c.finding != "" {
			traced.Findings = []inspect.Finding{{ID: c.finding, Severity: inspect.Medium}}
		}
		s := newScreen(t, 160, 36, plain, conf)
		s.load(onNodes(1, healthy))
		call := s.app.onKey(draw.Key{Name: "o", Typed: "o", At: s.now})
		s.load(onNodes(1, healthy, traced.WithTraceResult(inspect.TraceResult{At: t0, Acquisitions: 2})))
		s.run(call)
		s.load(onNodes(1, healthy))
		if !strings.Contains(s.prose(), c.want) {
			t.Errorf("%s: want %q:\n%s", name, c.want, s.view())
		}
	}
}
