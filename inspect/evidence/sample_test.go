package evidence

import (
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect/dialect"
)

// drawSample asks, on paper, a server for a key that ends at the given moment:
// the answer is worked out somewhere within the round trip.
func drawSample(t *rapid.T, sent time.Time, end time.Time) Sample {
	rtt := time.Duration(rapid.Int64Range(0, int64(300*time.Millisecond)).Draw(t, "rtt"))
	at := sent.Add(time.Duration(rapid.Int64Range(0, int64(rtt)).Draw(t, "when")))
	return Sample{Presence: Present, Asked: &Trip{Sent: sent, Received: sent.Add(rtt)}, Life: end.Sub(at).Truncate(time.Millisecond)}
}

func TestSameGrant(t *testing.T) {
	base := time.Now()
	rapid.Check(t, func(t *rapid.T) {
		end := base.Add(time.Duration(rapid.Int64Range(int64(2*time.Second), int64(time.Hour)).Draw(t, "life")))
		first := drawSample(t, base, end)
		second := drawSample(t, base.Add(time.Second), end)
		if !SameGrant(first, second) {
			t.Fatalf("the same expiry looks different: %+v %+v", first, second)
		}
		if Renewed(first, second) {
			t.Fatalf("the same expiry looks renewed: %+v %+v", first, second)
		}
		// The true expiry is never before earliest or after latest.
		for _, s := range []Sample{first, second} {
			if end.Before(s.earliest()) || end.After(s.latest()) {
				t.Fatalf("%v is not within %v and %v", end, s.earliest(), s.latest())
			}
		}
		// A jump larger than both round trips and the slack is seen.
		rtts := first.Received().Sub(first.Sent()) + second.Received().Sub(second.Sent())
		jump := rtts + 2*time.Millisecond + ClockSlack + 2*time.Millisecond
		moved := second
		moved.Life += jump
		if SameGrant(first, moved) {
			t.Fatalf("a jump by %v is not seen: %+v %+v", jump, first, moved)
		}
		moved.Life = second.Life + rtts + 2*time.Millisecond + RenewalStep
		if !Renewed(first, moved) {
			t.Fatal("a renewal is not seen")
		}
	})
}

func TestSameGrantWithoutExpiry(t *testing.T) {
	never := Sample{Presence: Present, Never: true}
	some := Sample{Presence: Present, Life: time.Second}
	if !SameGrant(never, never) || SameGrant(never, some) || SameGrant(some, never) ||
		SameGrant(Sample{}, some) || SameGrant(Sample{Presence: Forbidden}, some) {
		t.Error("wrong about keys without expiry")
	}
	if Renewed(never, some) || Renewed(some, never) {
		t.Error("a change between expiry and none is no renewal")
	}
}

func TestTouched(t *testing.T) {
	base := time.Now()
	before := Sample{Presence: Present, Never: true, Touched: when(base.Add(-time.Hour)), Read: when(base)}
	tests := []struct {
		name string
		last time.Time
		want bool
	}{
		{"our own reading", base.Add(time.Second), false},
		{"before our reading", base.Add(-time.Minute), false},
		{"somebody else", base.Add(10 * time.Second), true},
	}
	for _, tt := range tests {
		if got := TouchedBetween(before, tt.last); got != tt.want {
			t.Errorf("%s: %v", tt.name, got)
		}
	}
	if TouchedBetween(Sample{}, base) {
		t.Error("without anything to compare with")
	}
	after := Sample{Presence: Present, Never: true, IdleAsked: true, Touched: when(base.Add(time.Second))}.Succeeds(before)
	if !after.TouchedAt().Equal(before.TouchedAt()) {
		t.Error("our own reading counts as somebody's use")
	}
	after = Sample{Presence: Present, Never: true, IdleAsked: true, Touched: when(base.Add(time.Minute))}.Succeeds(before)
	if !after.TouchedAt().Equal(base.Add(time.Minute)) {
		t.Error("somebody's use does not count")
	}
}

func TestSucceeds(t *testing.T) {
	base := time.Now()
	free := Sample{Asked: when(base)}
	a := Sample{Presence: Present, Reading: text("a"), Asked: when(base.Add(time.Second))}
	b := Sample{Presence: Present, Reading: text("b"), Asked: when(base.Add(2 * time.Second))}
	if got := a.Succeeds(free); !got.AbsentAt().Equal(base) {
		t.Error("a was not there at the sample before")
	}
	first := a.Succeeds(free)
	if got := a.Succeeds(first); !got.AbsentAt().Equal(base) {
		t.Error("what is known of a is forgotten")
	}
	if got := b.Succeeds(first); !got.AbsentAt().Equal(a.Sent()) {
		t.Error("b was not there while a was")
	}
	if got := a.Succeeds(Sample{Presence: Forbidden, Asked: when(base)}); !got.AbsentAt().IsZero() {
		t.Error("a may have been there while we could not ask")
	}
}

func TestPack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := dialect.Extra{
			Fence: rapid.Int64().Draw(t, "fence"), FenceKnown: rapid.Bool().Draw(t, "fenceKnown"),
			Waiting: rapid.IntRange(0, 1<<31-1).Draw(t, "waiting"), WaitingKnown: rapid.Bool().Draw(t, "waitingKnown"),
			WaitingProcesses: rapid.Bool().Draw(t, "processes"),
		}
		if rapid.Bool().Draw(t, "granted") {
			x.Granted = time.UnixMicro(rapid.Int64Range(-1<<50, 1<<50).Draw(t, "at"))
		}
		for n := range rapid.IntRange(0, 3).Draw(t, "waiters") {
			x.Waiters = append(x.Waiters, dialect.Waiter{Token: string(rune('a' + n))})
		}
		if got := BesideOf(x).Extra(); !reflect.DeepEqual(got, x) {
			t.Fatalf("%+v became %+v", x, got)
		}
	})
	if BesideOf(dialect.Extra{}) != nil {
		t.Error("nothing takes room")
	}
}

// A waiter's attempts all fall just after one of our reads if those come each second, as during a trace.
func TestFrequentReadsDoNotMakeAKeyIdle(t *testing.T) {
	now, reading := time.Unix(1e9, 0), Decode(dialect.Text("lock:a", "token"), dialect.Libraries{})
	read := func(idle uint32) Sample {
		at := &Trip{Sent: now, Received: now}
		return Sample{Presence: Present, Never: true, Reading: reading, Asked: at, Read: at, Touched: at, Idle: idle, IdleAsked: true}
	}
	s := read(600)
	for second := 1; second < 20; second++ {
		now = now.Add(time.Second)
		s = read(0).Succeeds(s)
		idle := now.Sub(s.TouchedAt())
		if second < 3 && idle < 600*time.Second || second > 5 && idle > pollingSpan {
			t.Errorf("after %d s of reads it is idle for %v", second, idle)
		}
	}
}
