package whycmd

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

var someServices = strings.Fields("audit billing cart dispatch export feed import mail")

// addRetried adds groups of quiet locks, in each of which NAME:lock:2 expires earlier by lead.
func addRetried(s *diagnosistest.Scene, lead time.Duration, jobs ...string) {
	for _, name := range jobs {
		first := s.Add(name+":lock:1", inspect.Assessment{Demand: demand(0, 0)})
		s.Add(name+":lock:2", inspect.Assessment{Demand: demand(0, 0)}).Expiry.At = first.Expiry.At.Add(-lead)
	}
}

// rowKeys returns the first word of each indented line, which includes the key of each row.
func rowKeys(screen string) (keys []string) {
	for line := range strings.Lines(screen) {
		isRow := strings.HasPrefix(line, "  ") && !strings.HasPrefix(line, "  and ") && !strings.HasPrefix(line, "  (see ")
		if isRow {
			keys = append(keys, strings.Fields(line)[0])
		}
	}
	return keys
}

func TestAtMostTwoGroupsGetASecondRow(t *testing.T) {
	got := screen(surveyOf(func(s *diagnosistest.Scene) { addRetried(s, time.Minute, someServices[:4]...) }, diagnosis.Run{}))
	if strings.Count(got, ":lock:1") != 4 || strings.Count(got, ":lock:2") != 2 {
		t.Error(got)
	}
}

func TestASecondRowCostsNoOtherRowOfTheScreen(t *testing.T) {
	for leaders := range len(someServices) + 1 {
		for groups := 1; groups <= len(someServices); groups++ {
			for _, hasHeld := range []bool{false, true} {
				screenWith := func(lead time.Duration) string {
					return screen(surveyOf(func(s *diagnosistest.Scene) {
						addLeaders(s, someServices[:leaders]...)
						addRetried(s, lead, someServices[:groups]...)
						if hasHeld {
							addHeld(s)
						}
					}, diagnosis.Run{}))
				}
				wantSameRows(t, screenWith(0), screenWith(time.Minute))
			}
		}
	}
}

// wantSameRows checks that an answer with more names keeps the rows of the plain one, and fits if that does.
func wantSameRows(t *testing.T, plain, got string) {
	t.Helper()
	if strings.Count(got, "\n") > max(screenLines, strings.Count(plain, "\n")) {
		t.Fatalf("the answer is too long:\n%s", got)
	}
	for _, key := range rowKeys(plain) {
		if !strings.Contains(got, "\n  "+key) {
			t.Fatalf("%s has lost its row:\n%s", key, got)
		}
	}
}
