package tui

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/draw"
	"dlock/ui/internal/text"
	"dlock/ui/tui/internal/filter"
)

// withHighFinding has a HIGH finding on the last node, and lesser ones on the first.
func withHighFinding(locks ...*inspect.Lock) inspect.Snapshot {
	s := onNodes(5, locks...)
	about := func(node, id string, severity inspect.Severity, message, advice string) inspect.NodeFinding {
		return inspect.NodeFinding{Nodes: []string{node}, Finding: inspect.Finding{ID: id, Severity: severity, Text: message, Advice: advice}}
	}
	s.Findings = []inspect.NodeFinding{
		about("n5", "eviction", inspect.High, "n5 evicts any key (allkeys-lru) when memory is full: a lock can be evicted before it expires.",
			"Set maxmemory-policy noeviction."),
		about("n1", "no-persistence", inspect.Medium, strings.Repeat("Persistence is off on n1. ", 8), strings.Repeat("Set appendonly yes. ", 8)),
		about("n1", "restarted", inspect.Low, "n1 was started 21s ago.", strings.Repeat("Wait for the longest TTL. ", 5)),
	}
	return s
}

func TestNodesViewPointsToTheFindingsAndHasTheMarginOnce(t *testing.T) {
	t.Parallel()
	for _, size := range [][2]int{{60, 16}, {80, 24}, {120, 36}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(withHighFinding())
		s.press("2")
		s.mustShow("press 4", "n5   red")
		s.mustNotShow("evicts", "Persistence")
		if strings.Count(s.view(), "quorum 3: tolerates") != 1 {
			t.Errorf("want the margin once:\n%s", s.view())
		}
		s.press("4")
		s.mustShow("n5 evicts any key")
		if size[0] >= 80 {
			s.mustShow("expires.", "Set maxmemory-policy noeviction.")
		}
	}
}

func TestDegradedAndTheHintAtAHighFindingHaveColour(t *testing.T) {
	t.Parallel()
	degraded := lockOf("lock:a", "hhhff", inspect.Held, time.Minute, inspect.Degraded)
	for w, hint := range map[int]text.Safe{80: "node warning", 120: "1 HIGH"} {
		for _, l := range []look{coloured, sixteen} {
			s := newScreen(t, w, 36, l, Config{})
			s.load(withHighFinding(&degraded))
			k := s.app.styles
			for word, st := range map[text.Safe]draw.Style{"▲ DEGRADED": k.Minor, hint: k.Look} {
				if st == k.Strong || !strings.Contains(s.view(), strings.TrimSuffix(draw.NewLine(w).Add(st, word).Piece(), "\x1b[0m")) {
					t.Errorf("%s has no colour:\n%s", word, s.view())
				}
			}
		}
	}
}

func TestHelpListsTheFilterTerms(t *testing.T) {
	t.Parallel()
	for _, w := range []int{60, 80, 120} {
		s := newScreen(t, w, 200, plain, Config{})
		s.load(incident())
		s.press("?")
		s.app.setFilter("filter")
		s.mustShow(slices.Concat([]string{"FILTER TERMS", "orders|cart", "^orders"}, filter.Presets, filter.FlagWords)...)
		for _, field := range filter.Fields {
			s.mustShow(field + ":")
		}
		s.app.setFilter("regex")
		s.mustShow("orders|cart")
		s.mustNotShow("^orders")
	}
}

func TestAgeOfANodeIsTheSameInEveryView(t *testing.T) {
	t.Parallel()
	snap := onNodes(5)
	nodes := snap.Target.Nodes
	nodes[3].State, nodes[3].Since = inspect.NodeDown, ago(14*time.Second)
	nodes[4].State, nodes[4].Since, nodes[4].SampledAt = inspect.NodeDown, ago(33*time.Second), time.Time{}
	snap.Events = []inspect.Event{{At: ago(21 * time.Second), Kind: inspect.NodeWentUp, Node: "n2"}}
	s := newScreen(t, 160, 36, plain, Config{})
	s.load(snap)
	s.pressNow("2")
	s.mustShow("n4 ✗ DOWN 14s", "n4 unreachable for 14s", "n5 ✗ DOWN ≥33s")
	s.pressNow("G")
	s.mustShow("n5 unreachable for ≥33s")
	for node, age := range map[string]string{"n1": "≥2h00m", "n2": "21s", "n4": "14s", "n5": "≥33s"} {
		if row := s.lineWith(node + "   redis"); !slices.Contains(strings.Fields(row), age) {
			t.Errorf("want %s in %q", age, row)
		}
	}
}

func TestStatsOfAHotLockSayWhatTheyExclude(t *testing.T) {
	for _, hot := range []bool{true, false} {
		l := heldLock()
		l.Stats = &inspect.Stats{Holds: 2, Total: 4 * time.Second, Longest: 2 * time.Second}
		if hot {
			l.Findings = []inspect.Finding{{ID: "hot", Severity: inspect.Low}}
		} else {
			l.Findings = nil
		}
		s := newScreen(t, 160, 50, plain, Config{})
		s.load(onNodes(5, &l))
		s.press("enter")
		s.mustShow("hold time ~2")
		if hot {
			s.mustShow("excludes holds shorter than a refresh")
		} else {
			s.mustNotShow("excludes holds shorter than a refresh")
		}
	}
}

func TestHelpSaysThatADownNodeDoesNotMakeALockDegraded(t *testing.T) {
	l := lockOf("lock:a", "hhhuu", inspect.Held, time.Minute, inspect.Degraded)
	s := newScreen(t, 80, 200, plain, Config{})
	s.load(onNodes(5, &l))
	s.mustShow("● HELD")
	s.press("?")
	s.mustShow("missing on a reachable node", "with no redundancy left")
}
