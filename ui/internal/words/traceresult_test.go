package words

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

func TestEachFormOfAClosedConnectionSaysThatTheHolderMayRun(t *testing.T) {
	at := time.Unix(1e9, 0)
	owner := inspect.Owner{Token: "0b1f6c1e-7425-40de-944b-e07fc1f90ae7", Holds: true}
	client := inspect.TracedClient{Addr: "10.0.0.9:1", Token: owner.Token, Certain: true, Closed: true, At: at}
	l := &inspect.Lock{State: inspect.Held, Owners: []inspect.Owner{owner}}
	l.TraceResult = &inspect.TraceResult{At: at, Holders: []inspect.TracedClient{client}}
	fact := TracedFrom(l, owner, at)
	for _, form := range []text.Safe{fact.Text, fact.Short} {
		if !strings.Contains(string(form), "may still be running") {
			t.Errorf("got %q", form)
		}
	}
}
