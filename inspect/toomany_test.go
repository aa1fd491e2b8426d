package inspect

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"dlock/demo/lab"
)

func TestALookLeavesTooManyLocksUntouched(t *testing.T) {
	t.Parallel()
	const many = 3 * streamLot
	f := newField(t, lab.Process, 1, Config{LookMost: 100})
	ctx, c := t.Context(), f.clients[0]
	c.Set(ctx, "model", "0f8fad5b-d9cb-469f-a165-70867728950e", 0)
	value, pipe := c.Dump(ctx, "model").Val(), c.Pipeline()
	for k := range many {
		pipe.Do(ctx, "restore", fmt.Sprint("lock:", k), 0, value, "idletime", 7200)
	}
	if _, err := pipe.Exec(ctx); err != nil {
		t.Fatal(err)
	}
	if s, err := f.Look(ctx); !errors.Is(err, ErrTooMany) || len(s.Scan.Match) == 0 {
		t.Fatalf("%+v, %v", s.Scan, err)
	}
	locks, s := f.stream()
	if len(locks) != many || !s.Complete {
		t.Errorf("%d locks, complete %t", len(locks), s.Complete)
	}
	for key, l := range locks {
		if l.Idle.Value < time.Hour {
			t.Fatalf("%s is idle for %v", key, l.Idle)
		}
	}
}
