package lanes

import (
	"testing"
	"time"
)

func TestARunningHoldFollowsOneThatEndedAsItBegan(t *testing.T) {
	began := time.Unix(1_800_000_000, 0)
	for later, want := range map[time.Duration]Ending{time.Millisecond: StillHeld, time.Second: Unknown} {
		c := Chart{Now: began.Add(time.Minute), Holds: []Hold{
			{Period: Period{From: began}},
			{Period: Period{began.Add(later), began.Add(later + time.Millisecond)}, Ending: HandedOver},
		}}
		c.endAtNext()
		if c.Holds[0].Ending != want {
			t.Errorf("another hold %s later: %+v", later, c.Holds)
		}
	}
}
