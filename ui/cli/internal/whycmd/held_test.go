package whycmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
	"dlock/ui/internal/text"
)

var unwantedLeader = inspect.Assessment{Conclusion: inspect.SeemsLeader, Holder: renews}

// addHeld adds a renewed lock, and possible locks of which the last is the youngest.
func addHeld(s *diagnosistest.Scene) {
	s.Add("lock:housekeeping", unwantedLeader)
	keys := strings.Fields("auto_lock door_lock edit_lock idle_lock seat:1:lock seat:2:lock labels_lock")
	for i, key := range keys {
		age := time.Duration(len(keys)-i) * time.Hour
		l := s.Add(key, inspect.Assessment{Age: inspect.Age{Latest: now.Add(-age)}})
		l.Flags = []inspect.Flag{inspect.Perhaps}
		l.Expiry = inspect.Expiry{Never: true}
		l.Owners[0].Loss = l.Expiry
		l.Idle.Value = age
	}
}

func TestHeldLocksGetOnlyTheRoomThatSuspectsLeave(t *testing.T) {
	services := strings.Fields("audit billing cart dispatch export feed import mail")
	for leaders := range len(services) + 1 {
		got := screen(surveyOf(func(s *diagnosistest.Scene) {
			addLeaders(s, services[:leaders]...)
			addHeld(s)
		}, diagnosis.Run{}))

		if strings.Count(got, "\n") > screenLines || strings.Count(got, ":leader") != leaders {
			t.Errorf("the answer is too long, or lacks one of %d suspects:\n%s", leaders, got)
		}
		if strings.Count(got, "labels_lock") != 1 {
			t.Errorf("the youngest possible lock is not named once:\n%s", got)
		}
		if strings.Contains(got, "Still held") != (leaders <= 6) {
			t.Errorf("with %d suspects:\n%s", leaders, got)
		}
	}
}

func TestALongerSearchReportsTheHeldLocksThatItFinds(t *testing.T) {
	l := new(longSearch)
	l.begin(searchSurvey(l, 14, 30, locks{"known": unwantedLeader}))
	if l.foundOtherHolds(searchSurvey(l, 70, 100, locks{"known": unwantedLeader})) {
		t.Error("a lock of the first answer is worth a second one")
	}
	if !l.foundOtherHolds(searchSurvey(l, 70, 100, locks{"known": unwantedLeader, "found": unwantedLeader})) {
		t.Error("a new lock is not worth a second answer")
	}
}

func TestHeldLocksLeaveRoomForWhatFollowsTheAnswer(t *testing.T) {
	s := surveyOf(func(s *diagnosistest.Scene) {
		addLeaders(s, "audit", "billing", "cart")
		addHeld(s)
	}, diagnosis.Run{})
	for lines := range 8 {
		p := printer{page: &output.Page{Options: output.Options{Width: 80}}, survey: s}
		p.notes = []string{strings.Repeat("x", lines*80+1)}
		p.write().addTo(p.page)
		if strings.Count(p.page.String(), "\n")+lines+1 > screenLines {
			t.Errorf("no room for %d more lines:\n%s", lines+1, p.page.String())
		}
	}
}

func TestNamesInTheLastLineCostNoRowAndBreakNoCommand(t *testing.T) {
	keys := []string{"export_lock", "shop_production:billing:export_lock", strings.Repeat("请求", 8) + "_lock", "two  spaces_lock"}
	for _, key := range keys {
		for leaders := range 7 {
			screenWith := func(key string) string {
				return screen(surveyOf(func(s *diagnosistest.Scene) {
					addLeaders(s, someServices[:leaders]...)
					addHeld(s)
					s.Add("lock:outbox", unwantedLeader)
					s.Add("lock:scheduler", unwantedLeader)
					s.Add(key, inspect.Assessment{}).Flags = []inspect.Flag{inspect.Perhaps}
				}, diagnosis.Run{}))
			}
			got := screenWith(key)
			wantSameRows(t, screenWith(strings.Repeat("x", 80)+"_lock"), got)
			hasWideLine := slices.ContainsFunc(strings.Split(got, "\n"), func(line string) bool {
				return text.Width(text.Clean(line)) > 80
			})
			if hasWideLine || !strings.Contains(got, " (see dlock ls and dlock why -o json)\n") {
				t.Errorf("a line is broken:\n%s", got)
			}
			if leaders == 0 && !strings.Contains(got, "such as "+string(text.Argument(key))) {
				t.Errorf("%s is not named:\n%s", key, got)
			}
		}
	}
}
