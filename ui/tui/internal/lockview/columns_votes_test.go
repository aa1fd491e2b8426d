package lockview

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/screen"
	"dlock/ui/tui/internal/tuitest"
)

func themedContext(t *testing.T, theme string, depth draw.Depth) *screen.Context {
	t.Helper()
	kit, err := draw.NewKit(theme, depth, false)
	if err != nil {
		t.Fatal(err)
	}
	s := tuitest.Fresh(5)
	sc := tuitest.ContextOf(&s, 120, 36)
	sc.Kit = kit
	sc.Holders = new(screen.HolderColours)
	return sc
}

func votedLock(answers string, state inspect.State, flags ...inspect.Flag) *inspect.Lock {
	l := tuitest.LockOf("lock:a", answers, state, time.Minute, flags...)
	return &l
}

func TestEnoughVotesHaveTheColourOfTheirHolderAndTooFewThatOfTheAlarm(t *testing.T) {
	sc := themedContext(t, "default", draw.Depth256)
	holder := sc.HolderStyle("worker-7f9c:4411", sc.Plain)
	unnamed := tuitest.PlainLock("lock:a", "hhhhh", time.Minute)
	inHandover := votedLock("hhoff", inspect.Split)
	inHandover.Findings = []inspect.Finding{{ID: evidence.FindingHot, Severity: inspect.Low}}
	for name, c := range map[string]struct {
		lock *inspect.Lock
		want draw.Style
	}{
		"healthy":                 {votedLock("hhhhh", inspect.Held), holder},
		"a token":                 {unnamed, sc.Plain},
		"a node is down":          {votedLock("hhhhu", inspect.Held), holder},
		"just after a race":       {votedLock("hhhoo", inspect.Held), holder},
		"during a handover":       {inHandover, sc.Calm},
		"no TTL on all nodes":     {votedLock("hhhhh", inspect.Held, inspect.NoExpiry), holder},
		"degraded":                {votedLock("hhhff", inspect.Held, inspect.Degraded), sc.Look},
		"no TTL on one node":      {votedLock("hffff", inspect.Partial, inspect.NoExpiry), sc.Severe},
		"split":                   {votedLock("hhoof", inspect.Split), sc.Severe},
		"the quorum is not known": {votedLock("hhuuf", inspect.Unknown), sc.Severe},
		"possibly data":           {votedLock("hffff", inspect.Partial, inspect.Perhaps), sc.Dim},
	} {
		strip := draw.NewLine(5)
		for _, reply := range c.lock.Copies {
			st, glyph := sc.AnswerGlyph(reply.Answer)
			switch reply.Answer {
			case inspect.AnswerHeld:
				st = c.want
			case inspect.AnswerUnreachable:
				st = sc.Plain
			}
			strip.Add(st, glyph)
		}
		countStyle := c.want
		if c.want == holder {
			countStyle = sc.Plain
		}
		count := draw.NewLine(3).Add(countStyle, text.Count(c.lock.Votes.Agree)+"/5")
		for _, want := range []*draw.Line{strip, count} {
			got := draw.NewLine(want.Width)
			drawVotes(sc, got, c.lock, want.Width)
			if got.String() != want.String() {
				t.Errorf("%s: %q, want %q", name, got, want)
			}
		}
	}
}

func TestAnotherTokenDiffersFromTheVotesOfADegradedLock(t *testing.T) {
	sc := themedContext(t, "default", draw.Depth256)
	got := draw.NewLine(5)
	drawVotes(sc, got, votedLock("hhhoo", inspect.Held, inspect.Degraded), 5)
	want := draw.NewLine(5).Add(sc.Look, "●●●").Add(sc.Plain, "◆◆")
	if got.String() != want.String() {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestEnoughVotesStayPlainWith16Colours(t *testing.T) {
	sc := themedContext(t, "default", draw.Depth16)
	got := draw.NewLine(5)
	drawVotes(sc, got, votedLock("hhhhh", inspect.Held), 5)
	if got.String() != "●●●●●" {
		t.Errorf("%q", got)
	}
}

func TestTheBarOfTheSelectedRowCoversOnlyItsName(t *testing.T) {
	sc := themedContext(t, "default", draw.Depth256)
	r := row{lock: votedLock("hhfff", inspect.Partial)}
	table, _ := new(View).columns(sc)
	got := rowLine(sc, table, r.lock.ID, r, true)
	bars := regexp.MustCompile(`\x1b\[7m([^\x1b]*)`).FindAllStringSubmatch(got, -1)
	vote := draw.NewLine(1).Add(sc.Severe, "●").String()
	if len(bars) != 1 || strings.TrimSpace(bars[0][1]) != "lock:a" || !strings.Contains(got, vote) {
		t.Errorf("%q", got)
	}
}

func TestEveryThemeHasThreeStylesOfVotes(t *testing.T) {
	for _, theme := range draw.Themes() {
		for _, depth := range []draw.Depth{draw.DepthAttrs, draw.Depth16, draw.Depth256} {
			sc := themedContext(t, theme, depth)
			styles := map[draw.Style]bool{
				sc.QuorumStyles(inspect.CopiesSufficient).Dots: true,
				sc.QuorumStyles(inspect.CopiesDegraded).Dots:   true,
				sc.QuorumStyles(inspect.CopiesPartial).Dots:    true,
			}
			if len(styles) != 3 {
				t.Errorf("%s at depth %d has %d", theme, depth, len(styles))
			}
		}
	}
}

func TestNoDotOfALockInDangerHasABackground(t *testing.T) {
	// Reverse video, or a colour of the background.
	onBackground := regexp.MustCompile(`\x1b\[(\d+;)*(7|4\d|10\d)(;\d+)*m●`)
	for _, theme := range draw.Themes() {
		for _, depth := range []draw.Depth{draw.DepthAttrs, draw.Depth16, draw.Depth256} {
			sc := themedContext(t, theme, depth)
			for _, l := range []*inspect.Lock{votedLock("hhhff", inspect.Held, inspect.Degraded), votedLock("hhfff", inspect.Partial)} {
				for _, width := range []int{5, 30} {
					ln := draw.NewLine(width)
					drawVotes(sc, ln, l, width)
					if !strings.Contains(ln.String(), "●") || onBackground.MatchString(ln.String()) {
						t.Errorf("%s at depth %d: %q", theme, depth, ln)
					}
				}
			}
		}
	}
}

func TestTheCountOfALostQuorumIsAnAlarmWith16Colours(t *testing.T) {
	sc := themedContext(t, "default", draw.Depth16)
	got := draw.NewLine(30)
	drawVotes(sc, got, votedLock("hhfff", inspect.Partial), 30)
	if want := draw.NewLine(5).Add(sc.Alarm, "has 2").String(); !strings.Contains(got.String(), want) {
		t.Errorf("%q lacks %q", got, want)
	}
}

func TestOnlyAKnownHoldHasACountAndAFullOneIsFaint(t *testing.T) {
	sc := themedContext(t, "default", draw.Depth256)
	attempt := votedLock("hhuuu", inspect.Unknown)
	attempt.HeldSince = time.Time{}
	for name, c := range map[string]struct {
		lock  *inspect.Lock
		style draw.Style
		want  text.Safe
	}{
		"healthy":        {votedLock("hhhhh", inspect.Held), sc.Dim, "has 5"},
		"a node is down": {votedLock("hhhhu", inspect.Held), sc.Plain, "has 4"},
		"degraded":       {votedLock("hhhff", inspect.Held, inspect.Degraded), sc.Look, "has 3"},
		"an unread vote": {lock: votedLock("hhhhd", inspect.Held)},
		"free":           {lock: votedLock("fffff", inspect.Expired)},
		"an attempt":     {lock: attempt},
	} {
		got := draw.NewLine(30)
		drawVotes(sc, got, c.lock, 30)
		count := draw.NewLine(text.Width(c.want)).Add(c.style, c.want).String()
		if !strings.Contains(got.String(), count) || strings.Contains(got.String(), "has") != (c.want != "") {
			t.Errorf("%s: %q, want %q", name, got, count)
		}
	}
}
