package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestALeakNamesTheHolderOfMostOfItsLocks(t *testing.T) {
	for want, names := range map[string][]string{
		"billing-7:4711 (2 of 3 locks)": {"billing-2:80", "billing-7:4711", "billing-7:4711"},
		"!billing":                      {"billing-1:80", "billing-2:80", "billing-3:80"},
		"!importing":                    {"importing", "importing", "importing"},
	} {
		scene := diagnosistest.New()
		status := inspect.StatusLeak
		for i, name := range names {
			scene.Add(fmt.Sprint("job:", i), assessment{Status: inspect.Status{Name: status}}).Owners[0].Token = name
			status = inspect.StatusLeaked
		}
		s := surveyOf(scene, time.Minute)
		wantIn(t, fmt.Sprint(s.writer().Explain(*s.Problems[0]).Evidence), want)
	}
}
