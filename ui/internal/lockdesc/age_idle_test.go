package lockdesc

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/lockcore/testdata/seedtest"
	"dlock/ui/internal/text"
)

func ageByIdleTime(idle time.Duration) Age {
	return shownAge(Age{Age: inspect.Age{Estimated: now.Add(-idle), IsFromIdleTime: true}, now: now})
}

func TestALowerBoundIsNeverShownAsAnEstimate(t *testing.T) {
	const liveColumn = 6
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	proven := Age{Age: inspect.Age{Latest: now.Add(-2 * time.Second)}, now: now}
	for range 500 {
		idle := time.Second + time.Duration(random.Int64N(1<<(1+random.IntN(24))))*time.Second
		a := ageByIdleTime(idle)
		cells := []text.Safe{a.Cell(Format{}), a.Cell(live)}
		phrases := []text.Safe{a.Text(), a.Phrase(), a.Ago(), a.BeforeRelease(Age{}), a.BeforeRelease(proven), a.ProvenOrEstimated(proven)}
		for _, cell := range cells {
			isMinimum := strings.HasPrefix(string(cell), "≥") && strings.HasSuffix(string(cell), "?")
			if isMinimum != (idle >= time.Minute) || !isMinimum && cell != "?" {
				t.Errorf("idle for %v: %s", idle, cell)
			}
		}
		for _, phrase := range phrases {
			isEstimate := strings.Contains(string(phrase), "about") || strings.Contains(string(phrase), "estimate")
			if isEstimate || strings.Contains(string(phrase), "probably at least") != (idle >= time.Minute) {
				t.Errorf("idle for %v: %s", idle, phrase)
			}
		}
		if text.Width(a.Cell(live)) > liveColumn {
			t.Errorf("idle for %v: %s is too wide", idle, a.Cell(live))
		}
	}
}

func TestAProbableMinimumIsRoundedDown(t *testing.T) {
	for idle, want := range map[time.Duration]text.Safe{
		119 * time.Second: "≥1m? ≥1m59s?",
		239 * time.Minute: "≥3h? ≥3h59m?",
		71 * time.Hour:    "≥2d? ≥2d23h?",
	} {
		a := ageByIdleTime(idle)
		got := a.Cell(live) + " " + a.Cell(Format{})
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
