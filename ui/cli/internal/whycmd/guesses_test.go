package whycmd

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestLargeGroupsDoNotCrowdOutARareLockWord(t *testing.T) {
	var search lockWordSearch
	for _, group := range []string{"account", "cart", "login", "order", "price", "seat"} {
		for i := range 1000 {
			search.add(group + ":lock:" + strconv.Itoa(i))
		}
	}
	wanted := map[string]bool{"zone:Lock": true, "listed:lock": false, "declared:lock": false, "blocked": false}
	for name := range wanted {
		search.add(name)
	}
	names, hasMore := search.unlisted([]*inspect.Lock{{ID: inspect.ID{Key: "listed:lock"}}}, []string{"declared:*"})
	if len(names) != maxUnlistedReads || !hasMore {
		t.Errorf("%d names, more: %v", len(names), hasMore)
	}
	for name, want := range wanted {
		if slices.ContainsFunc(names, func(n scannedName) bool { return n.key == name }) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}

func TestALockWordThatCouldNotBeReadIsNamed(t *testing.T) {
	const key = "lock:queue:7"
	for _, hasFailed := range []bool{true, false} {
		scene := diagnosistest.New()
		run := diagnosis.Run{Began: scene.At.Add(-time.Minute), Traced: time.Minute}
		s := diagnosis.NewSurvey(scene.Snapshot, run, scene.Assess)
		addRead(s, []scannedName{{key: key}}, inspect.Snapshot{}, hasFailed)

		gaps := s.Gaps(diagnosis.Writer{Snapshot: &s.Snapshot})
		isNamed := slices.ContainsFunc(gaps, func(g diagnosis.Gap) bool { return strings.Contains(string(g.What), key) })
		saysNone := strings.Contains(string(s.Headline()), "No lock was found")
		if isNamed != hasFailed || saysNone == hasFailed || !s.IsComplete() {
			t.Errorf("failed %v: %s %v", hasFailed, s.Headline(), gaps)
		}
	}
}
