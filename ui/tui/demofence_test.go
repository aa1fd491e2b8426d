package tui

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"dlock/demo"
)

func TestDemoShowsAndExplainsFencingWhereThereIsRoom(t *testing.T) {
	const fromClock = 1_798_000_000_000_000
	inMode := func(mode demo.Mode) demo.Status { return demoWith(func(s *demo.Status) { s.Mode = mode }) }
	withToken := func(token int64, modeBegan time.Time) demo.Status {
		return demoWith(func(s *demo.Status) {
			s.Inside[0].Fence = token // 19 s ago
			s.Since = modeBegan
		})
	}
	for name, c := range map[string]struct {
		width    int
		status   demo.Status
		database string // what it does with the tokens; "" if they are not shown
	}{
		"80 columns":                      {80, demoWell(), ""},
		"106 columns":                     {106, demoWell(), ""},
		"107 columns":                     {107, demoWell(), "ignores"},
		"with fencing":                    {120, inMode(demo.Fenced), "checks"},
		"a lock without tokens":           {120, inMode(demo.Naive), ""},
		"a long token":                    {120, withToken(fromClock, secondsAgo(24)), ""},
		"a long token of an earlier mode": {120, withToken(fromClock, secondsAgo(10)), "ignores"},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := demoScreen(t, c.width, 30, c.status)
			if strings.Contains(s.view(), "FENCE") != (c.database != "") {
				t.Errorf("wrong columns:\n%s", s.view())
			}
			database := ""
			sentence := regexp.MustCompile(`(?s)FENCE: each new holder.*(checks|ignores)`)
			for range 5 {
				s.now = s.now.Add(8 * time.Second)
				s.tick()
				if found := sentence.FindStringSubmatch(s.view()); found != nil {
					database = found[1]
				}
			}
			if database != c.database {
				t.Errorf("the explanation says %q, want %q", database, c.database)
			}
		})
	}
}

func TestDemoShowsOnlyTheFencingTokenOfThePresentHold(t *testing.T) {
	cell := regexp.MustCompile(mailLock + `.*(?:5 of 5|free) +(\d*) `)
	for name, c := range map[string]struct {
		change func(s *demo.Status, held *demo.Visit)
		want   string
	}{
		"working":           {func(*demo.Status, *demo.Visit) {}, "17"},
		"the highest token": {func(_ *demo.Status, held *demo.Visit) { held.Fence = 99_999 }, "99999"},
		"two holders":       {func(s *demo.Status, _ *demo.Visit) { letIn(s, 3, 4, 1, 5) }, "18"},
		"acquired again":    {func(_ *demo.Status, held *demo.Visit) { held.To = secondsAgo(1) }, ""},
		"crashed": {func(_ *demo.Status, held *demo.Visit) {
			held.To = secondsAgo(1)
			held.Died = true
		}, "17"},
		"expired": {func(s *demo.Status, _ *demo.Visit) {
			s.Holds[mailLock] = demo.Hold{Votes: allVote(demo.VoteFree)}
		}, ""},
	} {
		s, _ := demoScreen(t, 120, 36, demoWith(func(s *demo.Status) { c.change(s, &s.Inside[len(s.Inside)-1]) }))
		if found := cell.FindStringSubmatch(s.view()); found == nil || found[1] != c.want {
			t.Errorf("%s: want the token %q:\n%s", name, c.want, s.view())
		}
	}
}
