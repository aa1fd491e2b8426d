package tui

import (
	"regexp"
	"testing"
	"time"

	"dlock/demo"
)

func TestDemoExplainsEachPartOfItsLockForEightSeconds(t *testing.T) {
	const contention, ttl, renewal = "CONTENTION:", "TTL (time to live): a lock expires after 6s", "resets the TTL to 6s every 2s"
	for mode, topics := range map[demo.Mode][]string{
		demo.Redlock:  {contention, ttl, renewal, "a majority, 3 of 5", contention},
		demo.Single:   {contention, ttl, renewal, contention},
		demo.Naive:    {contention, contention},
		demo.Advisory: {contention, contention},
	} {
		s, l := demoScreen(t, 80, 24, demoWith(func(s *demo.Status) { s.Mode = mode }))
		for second := range 8 * len(topics) {
			s.mustShow(topics[second/8], "Critical sections", "to get a lock stuck")
			l.status.Holds[mailLock] = demo.Hold{Holder: l.status.Workers[second%10].Name}
			s.now = s.now.Add(time.Second)
			s.tick()
		}
	}
}

func TestDemoMarksARenewal(t *testing.T) {
	inLane := regexp.MustCompile(`┫?w4━+┿━*▸`)
	for name, c := range map[string]struct {
		worker   string
		ago      float64
		isMarked bool
	}{
		"of this hold":       {"worker-4", 1.5, true},
		"of an earlier hold": {"worker-4", 12, false},
		"of another worker":  {"worker-5", 0.8, false},
	} {
		s, _ := demoScreen(t, 120, 36, demoWith(func(s *demo.Status) {
			s.Renewals = []demo.Renewal{{Worker: c.worker, Resource: mailLock, At: secondsAgo(c.ago)}}
		}))
		s.press("5")
		if inLane.MatchString(s.view()) != c.isMarked {
			t.Errorf("a renewal %s:\n%s", name, s.view())
		}
	}
}
