package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestAListOfSuspectsBeginsWithWhatWasSeen(t *testing.T) {
	quiet := assessment{Age: longAgo, Demand: unwanted}
	awaited := assessment{Conclusion: inspect.SeemsSuspect, Age: longAgo, Demand: wanted}
	slow := assessment{Conclusion: inspect.SeemsSuspect, Age: longAgo, Usual: exceeded, Holder: renews}
	for want, locks := range map[string][]assessment{
		"1 lock stayed held, and dlock cannot see whether its holder is alive.":                    {quiet},
		"2 locks stayed held, and dlock cannot see whether their holders are alive.":               {quiet, quiet},
		"Clients want 1 lock and do not get it, and dlock cannot see whether its holder is alive.": {awaited},
		"2 locks may be stuck, and dlock cannot see whether their holders are making progress.":    {slow, quiet},
	} {
		s := diagnosistest.New()
		for i, a := range locks {
			s.Add(fmt.Sprint("lock:", i), a)
		}
		got := surveyOf(s, 14*time.Second).Headline()
		if string(got) != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
