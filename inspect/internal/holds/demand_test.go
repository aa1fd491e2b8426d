package holds

import "testing"

func TestAWaiterThatHasJustLeftStillCountsDuringAnAlarm(t *testing.T) {
	d := Demand{Recent: true}
	if !d.Certain() || !d.Persistent(start) {
		t.Errorf("certain %t, persistent %t", d.Certain(), d.Persistent(start))
	}
}

func TestWhichAttemptsCameAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		seconds []float64
		want    bool
	}{
		"three hosts start a cron job": {[]float64{0, 0.1, 0.3}, true},
		"a scheduler tries once":       {[]float64{0}, false},
		"a waiter tries every second":  {[]float64{0, 1, 2}, false},
	} {
		var a Attempts
		for _, n := range c.seconds {
			a.Add(second(n), 0)
		}
		if a.AtOnce() != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestWhenClientsHaveOnlyLostARace(t *testing.T) {
	acquired := Age{Earliest: start, Latest: start}
	for name, c := range map[string]struct {
		demand Demand
		age    Age
		want   bool
	}{
		"the other hosts of a cron job skip the run": {Demand{Refused: 2, LastRefused: second(0.5)}, acquired, true},
		"the next run is refused too":                {Demand{Refused: 5, LastRefused: second(60)}, acquired, false},
		"the loser blocks until the release":         {Demand{Refused: 1, LastRefused: second(0.5), Waiters: 1}, acquired, false},
		"the loser polls on after the sample":        {Demand{Refused: 1, LastRefused: second(0.5), Polled: true}, acquired, false},
		"a recording lacks the times of attempts":    {Demand{Refused: 2}, acquired, false},
		"the hold began before dlock started":        {Demand{Refused: 2, LastRefused: second(0.5)}, Age{Latest: start}, false},
	} {
		if c.demand.LostRace(c.age) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
