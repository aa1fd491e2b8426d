package tui

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo"
	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

// shownTip is a tip as the screen has it, such as "F (faults), k (kill), 5 (n5)  to kill another node".
type shownTip struct {
	keys []string
	// target is what the last key chooses, such as n5.
	target string
	does   string
}

var tipLine = regexp.MustCompile(`(?:press|│ {7}) (\S(?: \(\S+\))?(?:, \S \(\S+\))*)  (to [^│]*[^│ ])`)

// tipWidth and tipHeight leave room for all tips.
const tipWidth, tipHeight = 140, 50

func (s *runningScreen) shownTips() (tips []shownTip) {
	s.t.Helper()
	s.poll()
	for _, found := range tipLine.FindAllStringSubmatch(s.checkAt(tipWidth, tipHeight), -1) {
		tip := shownTip{does: found[2]}
		for step := range strings.SplitSeq(found[1], ", ") {
			key, name, _ := strings.Cut(step, " ")
			tip.keys = append(tip.keys, key)
			tip.target = strings.Trim(name, "()")
		}
		tips = append(tips, tip)
	}
	return tips
}

// tipScreen follows the tips of a running demo.
type tipScreen struct {
	*runningScreen
	examples *demoWithoutExamples
}

func newTipScreen(s *runningScreen) tipScreen {
	examples := &demoWithoutExamples{Demo: s.demo}
	s.app.backend.lab = examples
	return tipScreen{s, examples}
}

// follow presses a tip's keys, checks their effect, and returns to the demo's first screen.
func (s tipScreen) follow(tip shownTip) {
	s.t.Helper()
	s.history += fmt.Sprintf(", %q %s", tip.keys, tip.does)
	before := s.view()
	pressed := time.Now()
	s.pressAndPoll(tip.keys...)
	after := s.checkAt(tipWidth, tipHeight)
	if s.app.notice.bad || !s.hasWorked(tip, pressed) {
		s.Fatalf("the last tip did not work (%s). Before and after:\n%s\n%s", s.app.notice.text, before, after)
	}
	if s.app.menu != nil {
		s.pressAndPoll("q")
	}
	s.app.goTo(s.app.home)
	s.poll()
}

// hasWorked reports whether the demo is as a tip has said.
func (s tipScreen) hasWorked(tip shownTip, pressed time.Time) bool {
	status := s.demo.Status()
	switch key := tip.keys[0]; {
	case key == "H":
		// The sale can pause a holder again at any time.
		return !slices.ContainsFunc(status.Faults, func(f demo.ActiveFault) bool { return f.Since.Before(pressed) })
	case key == "n":
		return status.Scenario.Name == "flash-sale" && !status.Since.Before(pressed)
	case key == "b":
		return status.Stuck.Active()
	case len(tip.keys) == 1:
		return s.app.menu != nil
	case key == "m":
		return string(status.Mode) == tip.target
	case key == "s":
		return status.Scenario.Name == tip.target
	case key == "c":
		return s.examples.requested == tip.target
	case strings.HasPrefix(tip.does, "to kill"), strings.HasPrefix(tip.does, "to restore"):
		return s.hasChangedNode(tip, status)
	}
	return slices.ContainsFunc(status.Events, func(e demo.Event) bool { return e.Fault != "" && !e.At.Before(pressed) })
}

// hasChangedNode checks the node that a tip kills or restores, and what the tip says about the quorum.
func (s tipScreen) hasChangedNode(tip shownTip, status demo.Status) bool {
	voters := status.Voters()
	at := slices.IndexFunc(voters, func(n lab.Status) bool { return n.Name == tip.target })
	if at < 0 {
		return false
	}
	reached := slices.DeleteFunc(slices.Clone(voters), func(n lab.Status) bool { return !status.Reaches(n) })
	hasQuorum := len(reached) > len(voters)/2
	if strings.HasPrefix(tip.does, "to restore") {
		regainsQuorum := strings.HasSuffix(tip.does, "regain quorum")
		return status.Reaches(voters[at]) && (hasQuorum || !regainsQuorum)
	}

	isDown := voters[at].State == lab.Down
	if len(voters) < 3 { // each node is needed, which the tip does not say
		return isDown
	}
	keepsQuorum := !strings.HasSuffix(tip.does, "lose quorum")
	return isDown && hasQuorum == keepsQuorum
}

// followTipTo follows the tip whose text ends in does.
func (s tipScreen) followTipTo(does string) {
	s.t.Helper()
	tips := s.shownTips()
	at := slices.IndexFunc(tips, func(tip shownTip) bool { return strings.HasSuffix(tip.does, does) })
	if at < 0 {
		s.Fatalf("no tip ends in %q:\n%s", does, s.view())
	}
	s.follow(tips[at])
}

func TestRunningDemoTipsDoWhatTheySay(t *testing.T) {
	t.Parallel()
	faults := []string{"kill", "pause", "cut"}
	eachNodeCount(t, func(t *testing.T, running *runningScreen) {
		s := newTipScreen(running)
		rounds := 0
		followed := 0
		s.eachRound(func() {
			// Which tips are shown depends on the workers, so one round's draws must not shift those of the next.
			random := rand.New(rand.NewPCG(1, uint64(rounds)))
			rounds++
			voters := s.demo.Status().Voters()
			if len(voters) > 0 && random.IntN(4) > 0 {
				s.inject(faults[random.IntN(len(faults))], voters[random.IntN(len(voters))].Name)
			}
			for range labtest.Size(2, 6) {
				tips := slices.DeleteFunc(s.shownTips(), s.wouldCancelPause)
				if len(tips) == 0 {
					return
				}
				s.follow(tips[random.IntN(len(tips))])
				followed++
			}
		})
		if followed < rounds {
			t.Errorf("only %d tips were found in %d rounds", followed, rounds)
		}
	})
}

// wouldCancelPause reports whether a tip selects a pending pause again. A worker may take that pause
// while the keys are pressed, so their effect is not known.
func (s tipScreen) wouldCancelPause(tip shownTip) bool {
	isPending := slices.ContainsFunc(s.app.demo.Latest.Faults, func(f demo.ActiveFault) bool {
		return f.Name == "stop" && f.Target == demo.Holder
	})
	return isPending && tip.target == demo.Holder
}

func TestRunningSaleLosesAndRegainsItsQuorumByItsTips(t *testing.T) {
	t.Parallel()
	s := newTipScreen(startDemoScreen(t, 5))
	refresh := s.inspectDemo()
	s.pressAndPoll("F", "k", "1")
	s.pressAndPoll("n")
	s.pressAndPoll("n")
	s.followTipTo("to kill another node")
	s.followTipTo("and lose quorum")
	refresh()
	s.mustShow("NO QUORUM", "2 nodes remain, but quorum is 3")
	s.followTipTo("and regain quorum")
	s.followTipTo("and lose quorum")
	s.followTipTo("to heal all faults")
	s.mustNotShow("but quorum is 3")

	if labtest.Quick() {
		return // the sale takes many seconds, so that it can be watched
	}
	labtest.Eventually(t, "the end of the sale", func() bool { return !s.demo.Status().Sale.SoldOut.IsZero() })
	s.poll()
	s.mustShow("exactly 100 phones were sold", "100 sold: CORRECT")
}
