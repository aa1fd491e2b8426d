package diagnosis

import (
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/words"
)

func TestAnAnswerWithoutAProblemOffersAMinute(t *testing.T) {
	for name, c := range map[string]struct {
		lock   assessment
		change func(*Run)
		want   string
	}{
		"all locks":   {change: func(*Run) {}, want: "dlock why --for 1m --db 5"},
		"a key":       {change: asking("lock:a"), want: "dlock why lock:a --for 1m --db 5"},
		"a glob":      {change: func(r *Run) { r.Globs = []string{"lock:*"} }, want: "dlock why 'lock:*' --for 1m --db 5"},
		"a problem":   {lock: assessment{Status: blocking, Conclusion: inspect.SeemsStuck}, change: func(*Run) {}, want: "!dlock"},
		"a long run":  {change: func(r *Run) { r.Began = now.Add(-time.Minute) }, want: "!dlock"},
		"no reply":    {change: func(r *Run) { r.Stalled = true }, want: "!dlock"},
		"a second db": {change: func(r *Run) { r.Pair = &Pair{Other: 5} }, want: "To watch database 0 for longer:"},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Add("lock:a", c.lock)
			survey := surveyOf(s, 14*time.Second, c.change)
			w := survey.Writer(words.Voice{}, cmdline.Access{Options: []string{"--db", "5"}})
			wantIn(t, flat(survey.WatchLonger(w)), c.want)
		})
	}
}
