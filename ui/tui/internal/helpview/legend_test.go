package helpview

import (
	"testing"

	"dlock/ui/tui/internal/filter"
	"dlock/ui/tui/internal/tuitest"
)

func TestSearchingTheHelpFindsTheLegend(t *testing.T) {
	for _, c := range []struct {
		nodes       int
		typed, want string
	}{
		{5, "votes", "has another token"},
		{5, "✗", "unreachable"},
		{5, "quorum", "more than half of the nodes"},
		{5, "votes", "one more failure loses quorum"},
		{5, "votes", "not marked if due to outages"},
		{5, "votes", "no known quorum"},
		{1, "free", "recently released"},
		{5, "degraded", "with no redundancy left"},
		{1, "statuses", "holders wait for each other"},
		{1, "▼", "about to expire"},
		{1, "blocking?", "an unconfirmed status"},
		{1, "fence", "fencing token"},
	} {
		s := tuitest.Fresh(c.nodes)
		s.Target.Nodes = s.Target.Nodes[:c.nodes]
		sc := tuitest.ContextOf(&s, 80, 24)
		var v View
		v.Filter = filter.Parse(c.typed)
		tuitest.LineWith(t, v.Render(sc, nil), c.want)
	}
}
