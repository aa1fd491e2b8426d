package judge

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
	"dlock/lockcore/testdata/seedtest"
)

// The law of this file: a verdict does not depend on when the observation began, and seeing more loses no finding.

// repeats is how often a scene with a lock bug is played. Each cut begins in the first.
const repeats = 3

// timeline has the ticks at which a scene has ended for the first time, for the second time and so on.
type timeline []int

// play runs a scene, and calls afterTick with the number of ticks so far.
func play(s *server, c idiom, afterTick func(ticks int)) (ends timeline) {
	ticks := 0
	s.afterTick = func() {
		ticks++
		afterTick(ticks)
	}
	c.begin(s)
	for len(ends) == 0 || c.want == "overrun" && len(ends) < repeats {
		c.run(s)
		for c.want == "overrun" && s.stored() != "" {
			s.wait(tick)
		}
		ends = append(ends, ticks)
	}
	if c.staysStuck() {
		s.wait(90 * time.Second) // so that the latest start sees enough of it
	}
	return ends
}

// staysStuck reports whether the end of a scene alone shows that its lock is stuck.
func (c idiom) staysStuck() bool { return c.want == "stuck" && !c.needsHistory }

// cutVerdict is what was reported by an observation that ended at a tick.
type cutVerdict struct {
	end             int
	hasBug, isStuck bool
}

func reportsBug(r *trace.Replay) bool {
	bugs, _ := r.Findings()
	return slices.ContainsFunc(bugs, func(f trace.Finding) bool { return f.Severity == evidence.High })
}

// cutCaptures replays a capture of its own for each end.
func cutCaptures(t *testing.T, c idiom, start int) (all []cutVerdict) {
	const endsPerScene = 12
	s := newIdleServer(t, false, false)
	var offsets []int
	var times []time.Time
	ends := play(s, c, func(int) {
		s.command(address(99), "PING")
		offsets = append(offsets, s.monitor.Len())
		times = append(times, s.now)
	})
	output := s.monitor.String()
	for end := len(offsets); end > start; end -= 1 + ends[0]/endsPerScene {
		log := new(HoldLog)
		r := traceOfAllKeys(log)
		capture := "OK\n" + strings.ReplaceAll(output[offsets[start-1]:offsets[end-1]], "+1", "1")
		if _, err := r.ReadCapture(strings.NewReader(capture)); err != nil {
			t.Fatal(err)
		}
		all = append(all, cutVerdict{end, reportsBug(r), len(StuckInCapture(log, times[end-1])) > 0})
	}
	slices.Reverse(all)
	return all
}

// cutRun begins to poll and trace at a tick, and has the verdict after each later one.
func cutRun(t *testing.T, c idiom, start int) (all []cutVerdict) {
	s := newIdleServer(t, false, false)
	play(s, c, func(ticks int) {
		if ticks == start {
			s.polls = true
			s.replay = traceOfAllKeys(s.log)
			s.sampled = s.now
			s.monitor.Reset()
		}
		if ticks > start {
			_, isStuck := s.last.StuckFinding()
			all = append(all, cutVerdict{ticks, s.overrun || reportsBug(s.replay), isStuck})
		}
	})
	return all
}

func TestAVerdictDoesNotDependOnWhereItsSceneIsCut(t *testing.T) {
	const startsPerScene = 12
	sources := map[string]func(*testing.T, idiom, int) []cutVerdict{"a capture": cutCaptures, "a run": cutRun}
	for name, c := range idiomsAndBugs() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
			ends := play(newIdleServer(t, false, false), c, func(int) {})
			step := 1 + ends[0]/startsPerScene
			for start := 1 + random.IntN(step); start < ends[0]; start += step {
				for source, cut := range sources {
					broken, end := brokenLaw(c, ends, cut(t, c, start))
					if broken != "" {
						t.Errorf("%s from %v to %v: %s", source, tick*time.Duration(start), tick*time.Duration(end), broken)
					}
				}
			}
		})
	}
}

// brokenLaw describes the first wrong one of the verdicts that have one start, or is "".
func brokenLaw(c idiom, ends timeline, verdicts []cutVerdict) (broken string, end int) {
	var before cutVerdict
	for _, seen := range verdicts {
		switch {
		case c.want != "overrun" && seen.hasBug:
			return "a lock bug is reported", seen.end
		case c.want != "stuck" && !c.needsHistory && seen.isStuck:
			return "the lock is called stuck", seen.end
		case before.hasBug && !seen.hasBug, c.want == "stuck" && before.isStuck && !seen.isStuck:
			return "the finding is lost", seen.end
		case c.want == "overrun" && seen.end >= ends[1] && !seen.hasBug:
			return "the bug has recurred, and is not found", seen.end
		}
		before = seen
	}
	if c.staysStuck() && !before.isStuck {
		return "the lock stays stuck, and is not found", before.end
	}
	return "", 0
}
