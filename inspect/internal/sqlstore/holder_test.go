package sqlstore

import (
	"strings"
	"testing"
	"time"
)

func TestTheHolderDecides(t *testing.T) {
	const long = time.Minute
	for h, want := range map[Hold]string{
		{Idle: long, InTransaction: true, Waiters: 1}:                                  "high idle-in-transaction",
		{Idle: long, InTransaction: true, IsRetried: true}:                             "high idle-in-transaction",
		{Idle: long, Waiters: 1}:                                                       "high idle-holder",
		{Idle: long, InTransaction: true}:                                              "",
		{Idle: time.Second, InTransaction: true, Waiters: 50}:                          "",
		{IsNamed: true, Idle: long}:                                                    "",
		{IsNamed: true, Idle: long, Waiters: 1}:                                        "low idle-holder",
		{IsNamed: true, Idle: long, InTransaction: true, IsRetried: true}:              "low idle-holder",
		{IsNamed: true, Idle: long, Waiters: 1, IsLongWait: true}:                      "high idle-holder",
		{IsNamed: true, Idle: long, Waiters: 1, IsLongWait: true, StandbysBlock: true}: "medium idle-holder",
	} {
		r := h.IdleRemark()
		if strings.TrimSpace(r.Severity+" "+r.ID) != want {
			t.Errorf("%+v: %+v, want %q", h, r, want)
		}
	}
}

func TestHowLongAWaiterCounts(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		Hold
		ago  time.Duration
		want bool
	}{
		{Hold{Idle: 2 * time.Hour}, time.Hour, true},
		{Hold{Idle: time.Minute}, time.Hour, false},
		{Hold{Idle: 2 * time.Second}, time.Second, false},
		{Hold{Open: time.Minute}, time.Second, true},
		{Hold{Open: 2 * time.Second}, time.Second, false},
		{Hold{Open: 2 * time.Hour}, time.Hour, false},
		{Hold{IsNamed: true}, time.Second, true},
		{Hold{IsNamed: true}, time.Hour, false},
	} {
		if (Waiter{Seen: now.Add(-c.ago)}).StillCounts(c.Hold, now) != c.want {
			t.Errorf("%+v", c)
		}
	}
}
