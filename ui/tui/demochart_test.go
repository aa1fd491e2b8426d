package tui

import (
	"regexp"
	"strings"
	"testing"

	"dlock/demo"
)

func TestDemoChart(t *testing.T) {
	crashed := func(left float64) demo.Status {
		return demoWith(func(s *demo.Status) {
			x := &s.Inside[len(s.Inside)-1]
			x.Died, x.To, x.Expires = true, secondsAgo(8), secondsAgo(-left)
		})
	}
	// All holds have ended, and the workers have been waiting since.
	longWithoutQuorum := demoKilled(3)
	longWithoutQuorum.Inside = nil
	for i := range longWithoutQuorum.Faults {
		longWithoutQuorum.Faults[i].Since = secondsAgo(60)
	}
	healed := demoWith(func(s *demo.Status) {
		for i, node := range []string{"n1", "n2", "n3"} {
			fault := demo.ActiveFault{Name: "cut", Target: node, Since: secondsAgo(float64(18 - 4*i))}
			s.Healed = append(s.Healed, demo.HealedFault{ActiveFault: fault, Until: secondsAgo(4)})
		}
	})
	refused := demoWith(func(s *demo.Status) {
		s.Refusals = []demo.Refusals{{Resource: mailLock, From: secondsAgo(7), To: secondsAgo(0), Count: 56}}
		s.Waits = []demo.Waited{{Worker: "worker-4", Resource: mailLock, From: secondsAgo(13), To: secondsAgo(9.5)}}
	})
	naive := demoWith(func(s *demo.Status) { s.Mode, s.Inside[len(s.Inside)-1].Expires = demo.Naive, secondsAgo(3.5) })
	const selectMail = "down down down down down"
	for name, c := range map[string]struct {
		status     demo.Status
		keys, want string
	}{
		"a stale write":            {demoWoken(false), "", `z×w3━+▸.*\n.*two holders +w4z+!`},
		"a rejected write":         {demoWoken(true), "", `two holders +w4z+R`},
		"a crashed holder":         {crashed(1), selectMail, `crashed ━+▸`},
		"its lock expires":         {crashed(-2), "", `w4━+×·+`},
		"work beyond a fixed TTL":  {naive, "", `w4━+×.*\n.*lock ended +(w4)?~+`},
		"a minority down":          {demoKilled(1), "", `nodes +▁+ n3 down ▁+`},
		"no quorum":                {longWithoutQuorum, "", `billing:invoice:run +│\n.*search:reindex +▄{3,6} .*\n.*mail:digest:tue +▄{20}`},
		"a quorum regained":        {healed, "", `nodes +▁+ n1 down ▁+ n1,n2.*▄+ no quorum.*▄ {10}`},
		"the waits of one lock":    {refused, selectMail, `worker-4 +·+┣━`},
		"its waiters and attempts": {refused, selectMail, `waiting +.*3·+.*\n.*refused +'+ 56\+ attempts`},
	} {
		s, _ := demoScreen(t, 120, 36, c.status)
		s.press(strings.Fields(c.keys)...)
		if !regexp.MustCompile(c.want).MatchString(s.view()) {
			t.Errorf("%s: no match for %s:\n%s", name, c.want, s.view())
		}
	}
}
