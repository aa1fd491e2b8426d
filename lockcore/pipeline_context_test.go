package lockcore

import (
	"context"
	"slices"
	"testing"
	"time"
)

type testKey struct{}

// What several callers ask for goes out together. Whose values it has is settled, and
// no caller's cancellation ends it.
func TestSharedCommandsCarryTheFirstValues(t *testing.T) {
	var calls []*call
	add := func(ctx context.Context) {
		e := newEntry(&config{prefix: DefaultPrefix, ttl: time.Second}, "", "lock:a", Token{})
		calls = append(calls, e.carrying(ctx).call(raiseScript, 1))
	}
	add(context.Background())
	if carried(calls) != context.Background() {
		t.Error("calls without values have a context of their own")
	}
	for _, name := range []string{"first", "second"} {
		ctx, cancel := context.WithCancel(context.WithValue(context.Background(), testKey{}, name))
		add(ctx)
		cancel()
	}
	ctx := carried(calls)
	if ctx.Value(testKey{}) != "first" || ctx.Err() != nil || ctx.Done() != nil {
		t.Errorf("value %v, error %v", ctx.Value(testKey{}), ctx.Err())
	}
	n := newStillNode(t, 16)
	if got := n.answers(calls); !slices.Equal(got, []string{"0", "0", "0"}) {
		t.Errorf("answers %q after the callers' contexts have ended", got)
	}
}

// listContext is a context that == panics on.
type listContext struct {
	context.Context
	list []string
}

func (c listContext) Value(any) any { return c.list[0] }

func TestARequestCarriesItsOwnValues(t *testing.T) {
	for name, with := range map[string]func(string) context.Context{
		"pointer":        func(v string) context.Context { return context.WithValue(t.Context(), testKey{}, v) },
		"not comparable": func(v string) context.Context { return listContext{t.Context(), []string{v}} },
	} {
		e := newEntry(&config{prefix: DefaultPrefix, ttl: time.Second}, "", "lock:a", Token{})
		e.values = with("acquire")
		for want, ctx := range map[string]context.Context{"acquire": e.values, "release": with("release")} {
			if got := e.carrying(ctx).values.Value(testKey{}); got != want {
				t.Errorf("%s: value %v, want %s", name, got, want)
			}
		}
	}
}
