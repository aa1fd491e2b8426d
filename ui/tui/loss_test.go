package tui

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/tui/internal/fn"
)

// What a server forgot in a restart was not given back, and nobody may take it for
// calm. A node that was only out of sight has lost nothing.
func TestWhatARestartLosesIsNotReleased(t *testing.T) {
	for _, c := range []struct {
		up, end string
		said    string // "" if nothing was lost
	}{
		{"reachable again after a restart", "n1 came back without it", "7 locks lost; holders may still be running (n1 restarted 5s ago)"},
		{"reachable again", "n1 came back without it", "7 locks missing after an outage 4s ago; holders may still be running"}, // it does not tell its run
		{"reachable again after a restart", "", ""},
	} {
		snap := incident()
		snap.Locks = refs(heldLock())
		snap.Events = []inspect.Event{{At: ago(10 * time.Second), Kind: inspect.NodeFell, Node: "n1"}, {At: ago(5 * time.Second), Kind: inspect.NodeWentUp, Node: "n1", Text: c.up}}
		for i := range 7 {
			l := lockOf("lock:"+strconv.Itoa(i), "fffff", inspect.Expired, 0)
			l.History = []inspect.Event{{At: ago(4 * time.Second), Kind: inspect.Released, Key: l.ID.Key, Token: tokenA, Text: c.end}}
			snap.Locks, snap.Events = append(snap.Locks, &l), append(snap.Events, l.History...)
		}
		word := "FREE"
		if c.said != "" {
			word = "LOST"
		}
		for _, size := range [][2]int{{120, 36}, {80, 24}} {
			s := newScreen(t, size[0], size[1], plain, Config{})
			s.load(snap)
			if c.said == "" {
				s.listEnded()
			}
			if !regexp.MustCompile("○ " + word + " +(lock:)?6 ").MatchString(s.view()) {
				t.Errorf("the last lock is not %s:\n%s", word, s.view())
			}
			if c.said != "" {
				s.mustShow(c.said)
			} else {
				s.mustNotShow("may still be running")
			}
			if c.said != "" {
				more := snap
				more.EventsDropped, more.EventsApart = 9, []uint64{3, 8}
				s.load(more)
				s.mustShow("at least 7 locks")
				s.load(snap)
			}
			if s.press("3"); c.said == "" {
				continue
			}
			s.mustShow("LOST", "7 locks", "node-up", "node-down")
			s.mustNotShow("released  ")
		}
	}
}

func TestLocksThatAreGoneAreToldInTheWordsOfTheirRows(t *testing.T) {
	snap := withHighFinding(refs(heldLock())...)
	for i, end := range []inspect.Event{
		{Kind: inspect.Released, Text: "at some time in the last 6s; n1 came back without it"},
		{Kind: inspect.Released, Text: "the remaining copies were deleted; n2 and n3 came back without it"},
		{Kind: inspect.Released, Text: "at some time in the last 7s; possibly evicted; the holder may still be working"},
		{Kind: inspect.Released},
		{Kind: inspect.Ended},
	} {
		l := lockOf("lock:"+strconv.Itoa(i), "fffff", inspect.Expired, 0)
		end.At, end.Key, end.Token = ago(4*time.Second), l.ID.Key, tokenA
		l.History = []inspect.Event{end}
		snap.Locks, snap.Events = append(snap.Locks, &l), append(snap.Events, end)
	}
	s := newScreen(t, 170, 36, plain, Config{})
	s.load(snap)
	s.mustShow("1 held  2 LOST   1 LOST?")
	s.mustNotShow(", no problems", "EXPIRED", "FREE")
	s.press("3")
	s.mustShow(" lost when n1 restarted, within the last 6s (", " lost when n2 and n3 restarted; the remaining copies were deleted",
		" possibly evicted, within the last 7s; the holder may still be running")

	for _, gone := range []*inspect.Lock{snap.Locks[1], snap.Locks[3]} {
		snap.Locks = []*inspect.Lock{gone}
		s = newScreen(t, 80, 24, plain, Config{})
		s.load(snap)
		s.listEnded()
		s.mustShow("action", "Check whether the holder that lost it is still running")
	}
	for _, view := range []string{"1", "2", "3"} {
		s.press(view)
		s.mustShow("node warning: press 4")
	}
}

func TestQuarantineIsSaidToBindOnlyDlockClients(t *testing.T) {
	quarantined := func(nodes ...string) inspect.Snapshot {
		snap := onNodes(5, refs(heldLock())...)
		snap.Findings = []inspect.NodeFinding{{Nodes: nodes, Finding: inspect.Finding{ID: "forgot", Severity: inspect.High}}}
		return snap
	}
	for _, size := range [][2]int{{60, 16}, {80, 24}, {120, 36}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(quarantined("n1", "n2", "n3"))
		s.mustShow("QUARANTINE", "dlock clients cannot acquire locks")
		s.mustNotShow("NO NEW LOCKS")
		if size[0] >= 80 {
			s.mustShow("other clients")
		}
	}
	s := newScreen(t, 120, 36, plain, Config{})
	s.load(quarantined("n1"))
	s.mustShow("tolerates 1 more failure for dlock clients")
}

func TestAQuarantineIsStatedOnceInTheHeaderAndOnceInThePanel(t *testing.T) {
	waiter := heldLock()
	waiter.State = inspect.Partial
	snap := onNodes(5, &waiter)
	finding := inspect.Finding{ID: "quarantine", Severity: inspect.High, Text: "They are quarantined."}
	snap.Findings = []inspect.NodeFinding{{Nodes: []string{"n1", "n2", "n3"}, Finding: finding}}
	for n, left := range []time.Duration{20 * time.Second, 9 * time.Second, time.Minute} {
		snap.Target.Nodes[n].QuarantineEnds = ago(-left)
	}
	for _, size := range [][2]int{{80, 24}, {120, 36}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(snap)
		s.mustShow("QUARANTINE  dlock clients cannot acquire locks for about 9s")
		s.mustNotShow("They are quarantined", "quorum 3: dlock")
	}
}

func TestTheLossMessageAndTheHintAtNodeFindingsAt80Columns(t *testing.T) {
	snap := onNodes(5, refs(heldLock())...)
	snap.Events = nil
	for _, n := range snap.Target.Nodes {
		snap.Events = append(snap.Events, inspect.Event{At: ago(5 * time.Second), Kind: inspect.NodeWentUp, Node: n.Name, Text: "reachable again after a restart"})
	}
	snap.Events = append(snap.Events, inspect.Event{At: ago(4 * time.Second), Kind: inspect.Released, Key: "lock:a", Text: "n1 came back without it"})
	snap.Locks = append(snap.Locks, &inspect.Lock{ID: inspect.ID{Key: "lock:a"}, State: inspect.Expired, History: snap.Events[5:]})
	for i := range 14 {
		snap.Findings = append(snap.Findings, inspect.NodeFinding{Finding: inspect.Finding{ID: strconv.Itoa(i), Severity: fn.If(i < 12, inspect.High, inspect.Low), Text: "A finding."}})
	}
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(snap)
	s.press("6")
	s.mustShow("1 lock lost; the holder may still be running (restart 5s ago)")
	s.press("2")
	s.mustShow("node warning: press 4")
}

func TestAQuarantineHasNoCountdownWhileANodeIsDown(t *testing.T) {
	waiter := heldLock()
	waiter.State = inspect.Unknown
	snap := onNodes(5, &waiter)
	finding := inspect.Finding{ID: "quarantine", Severity: inspect.High, Text: "They are quarantined."}
	snap.Findings = []inspect.NodeFinding{{Nodes: []string{"n1", "n2"}, Finding: finding}}
	snap.Target.Nodes[0].QuarantineEnds = ago(-time.Minute)
	snap.Target.Nodes[1].QuarantineEnds = ago(-time.Minute)
	snap.Target.Nodes[2].State = inspect.NodeDown
	for _, size := range [][2]int{{80, 24}, {120, 36}} {
		s := newScreen(t, size[0], size[1], plain, Config{})
		s.load(snap)
		s.mustShow("QUARANTINE", "Restore the nodes that are down")
		s.mustNotShow("for about", "have a quorum", "are a quorum")
	}
}

func TestTheSummaryNamesAllNodesThatRestarted(t *testing.T) {
	snap := onNodes(5, refs(heldLock())...)
	snap.Findings = nil
	for _, name := range []string{"n1", "n2", "n3"} {
		finding := inspect.Finding{ID: "restarted", Severity: inspect.High, Text: name + " restarted."}
		snap.Findings = append(snap.Findings, inspect.NodeFinding{Nodes: []string{name}, Finding: finding})
	}
	s := newScreen(t, 80, 24, plain, Config{})
	s.load(snap)
	s.mustShow("n1 restarted. Also affects n2 and n3.")
}

func TestAPossibleLossComesBeforeItsSymptomsOnScreen(t *testing.T) {
	for _, symptom := range []inspect.StatusName{inspect.StatusPartial, inspect.StatusNoExpiry} {
		l := heldLock()
		l.State = inspect.Partial
		l.Findings = []inspect.Finding{{ID: "lost", Severity: inspect.Medium, Text: "Possibly lost in a restart."}}
		if symptom == inspect.StatusNoExpiry {
			l.Flags = []inspect.Flag{inspect.NoExpiry}
			l.Expiry = inspect.Expiry{Never: true}
		}
		if l.Status().String() != "lost?" {
			t.Errorf("with the symptom %s, the status is %s", symptom, l.Status())
		}

		s := newScreen(t, 160, 40, plain, Config{})
		s.load(onNodes(5, &l))
		s.mustShow("1 LOST?", "This lock was possibly lost")
		s.mustNotShow("PARTIAL", "NO-EXPIRY")
		if l.Expiry.Never {
			s.mustShow("never", "press X.")
			s.press("enter")
			s.mustShow("Its remaining copies never expire.")
			s.press("esc")
		}
		s.filterWith("state:lost")
		s.mustShow("This lock was possibly lost")
	}
}
