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
	naive := demoWith(func(s *demo.Status) { s.Mode, s.Inside[len(s.Inside)-1].Expires = demo.Naive, secondsAgo(3.5) })
	for name, c := range map[string]struct {
		status     demo.Status
		keys, want string
	}{
		"two holders":             {demoPaused(), "", `mail:digest:tue .*z+×▲+`},
		"a crashed holder":        {crashed(1), "", `worker-4, crashed ━+▸`},
		"its lock expires":        {crashed(-2), "", `crashed ━+×`},
		"waiters without a queue": {naive, "", `  w3 w8 w6 `},
		"waiters without quorum":  {longWithoutQuorum, "", `mail:digest:tue +▄+ no quorum ▄+  w3 w8 w6 `},
		"a stale write":           {demoWoken(false), "5", `z×w3━+▸.*\n.*two holders +w4z+!`},
		"a rejected write":        {demoWoken(true), "5", `two holders +w4z+R`},
		"work beyond a fixed TTL": {naive, "5", `w4━+×.*\n.*lock ended +(w4)?~+`},
		"a minority down":         {demoKilled(1), "5", `nodes +▁+ n3 down ▁+`},
		"no quorum":               {longWithoutQuorum, "5", `billing:invoice:run +│\n.*search:reindex +▄{3,6} .*\n.*mail:digest:tue +▄{20}`},
		"a quorum regained":       {healed, "5", `nodes +▁+ n1 down ▁+ n1,n2.*▄+ no quorum.*▄ {10}`},
	} {
		s, _ := demoScreen(t, 120, 40, c.status)
		s.press(strings.Fields(c.keys)...)
		if !regexp.MustCompile(c.want).MatchString(s.view()) {
			t.Errorf("%s: no match for %s:\n%s", name, c.want, s.view())
		}
	}
}
