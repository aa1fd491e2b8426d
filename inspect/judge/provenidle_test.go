package judge

import (
	"testing"
	"time"
)

var idleReadAt = time.Unix(1_799_099_500, 0)

func TestAnIdleTimeCountsOnlyAsFarAsBothClocksAllow(t *testing.T) {
	const twoDays = 48 * time.Hour
	for name, c := range map[string]struct{ idle, offset, want time.Duration }{
		"equal clocks":         {time.Hour, 0, time.Hour},
		"a slow round trip":    {time.Hour, 400 * time.Millisecond, time.Hour},
		"the server is ahead":  {time.Hour, 20 * time.Minute, 40 * time.Minute},
		"it was set forward":   {20*time.Minute + 2*time.Second, 20 * time.Minute, 2 * time.Second},
		"a use after that":     {time.Minute, 20 * time.Minute, 0},
		"the server is behind": {time.Hour, -20 * time.Minute, time.Hour},
		"it was set back":      {idleRange - twoDays + 5*time.Second, -twoDays, 5 * time.Second},
	} {
		got := provenIdle(c.idle, idleReadAt, c.offset)
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestAnIdleTimeLeftFromLFUProvesNoMoreThanTheLastAccess(t *testing.T) {
	const lfuMinutes = 1 << 16
	for _, age := range []time.Duration{0, 59 * time.Second, 9 * time.Minute, 3 * time.Hour} {
		for _, counter := range []int64{0, 5, 255} {
			for now := idleReadAt; now.Before(idleReadAt.AddDate(1, 0, 0)); now = now.Add(17*time.Hour + time.Second) {
				stored := now.Add(-age).Unix()/60%lfuMinutes<<8 | counter
				idle := time.Duration((now.Unix()-stored)%(1<<24)) * time.Second
				got := provenIdle(idle, now.Add(time.Second), 0)
				if got > age {
					t.Fatalf("at %v, counter %d: %v is proven of a key that was used %v ago", now, counter, got, age)
				}
			}
		}
	}
}

func TestFewTrueIdleTimesAreTakenForLFU(t *testing.T) {
	const reads = 100_000
	distrusted := 0
	for n := range reads {
		if provenIdle(2*time.Hour, idleReadAt.Add(time.Duration(n)*311*time.Second), 0) < time.Hour {
			distrusted++
		}
	}
	if distrusted > reads/500 {
		t.Errorf("%d of %d", distrusted, reads)
	}
}
