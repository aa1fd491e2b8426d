package demo

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Sum is how the validity was computed, "" if the attempt failed.
func (a Acquisition) Sum() string {
	if a.Validity == 0 {
		return ""
	}
	ms := func(d time.Duration) string {
		s := strconv.FormatInt(d.Milliseconds(), 10)
		for i := len(s) - 3; i > 0; i -= 3 {
			s = s[:i] + "," + s[i:]
		}
		return s
	}
	return fmt.Sprintf("validity = TTL %s - elapsed %s - drift %s = %s ms",
		ms(a.TTL), ms(a.Elapsed), ms(a.Drift), ms(a.Validity))
}

// quorumVote returns when the vote arrived that made a quorum, if one did.
func (a Acquisition) quorumVote() (time.Duration, bool) {
	var votes []time.Duration
	for _, r := range a.Requests {
		if r.OK {
			votes = append(votes, r.Done)
		}
	}
	need := len(a.Requests)/2 + 1
	if len(votes) < need {
		return 0, false
	}
	slices.Sort(votes)
	return votes[need-1], true
}

func lastDone(all []Request) (t time.Duration) {
	for _, r := range all {
		t = max(t, r.Done)
	}
	return t
}

// moments splits the attempt into events, with a sentence for each. The sentences have no
// measured times and name no node, so that a tour prints the same for the same seed.
func (a Acquisition) moments(resource string) (lines []string, moments []Moment) {
	of := len(a.Requests)
	need := of/2 + 1
	add := func(shown time.Duration, format string, args ...any) {
		a.Shown = max(a.Shown, shown)
		lines = append(lines, fmt.Sprintf(format, args...))
		moments = append(moments, a.moment(resource, need))
	}

	replies := slices.SortedStableFunc(slices.Values(a.Requests), func(x, y Request) int {
		return cmp.Compare(x.Done, y.Done)
	})
	add(0, "Alice records the start time.")
	add(replies[0].Done*2/3, "Alice sends SET to all nodes in parallel. "+
		"Each stores her token with a TTL (PX) if the key does not exist (NX).")

	votes := 0
	for ; len(replies) > 0 && votes < need; replies = replies[1:] {
		switch r := replies[0]; {
		case r.OK && votes+1 == need && a.Validity > 0:
			votes++
			add(max(r.Done, a.Elapsed), "She now has %d of %d votes: a quorum. "+
				"Alice measures the elapsed time without waiting for the rest.", need, of)
		case r.OK:
			votes++
			add(r.Done, "A node stores the key and replies OK (%d of %d required votes).", votes, need)
		case len(replies) > 1 && replies[1].Result == r.Result: // one event with the next
		default:
			add(r.Done, "A node that times out does not count as a vote. The timeout is much shorter than the TTL.")
		}
	}

	if a.Validity > 0 {
		if len(replies) > 0 {
			add(lastDone(replies), "The other nodes reply in the background. She already has a quorum.")
		}
		a.Decided = true
		add(0, "Alice holds the lock, but for less than the TTL. "+
			"She must finish her work or renew the lock within the validity time.")
		return lines, moments
	}

	a.Decided = true
	add(a.Elapsed, "The attempt fails: no quorum was reached in time. Alice does not enter the critical section.")
	add(lastDone(a.Releases), "She releases on every node, even those that timed out: they may have stored the key.")
	return lines, moments
}

// moment is the picture of the attempt as far as it is shown.
func (a Acquisition) moment(resource string, need int) Moment {
	m := Moment{Resource: resource, Need: need, Acquisition: new(a)}
	for i, r := range a.Requests {
		v := NodeVote{Node: r.Node}
		released := a.Releases != nil && a.Releases[i].OK && a.Releases[i].Done <= a.Shown
		if r.OK && r.Done <= a.Shown && !released {
			v.Owner = "alice"
			v.Left = a.TTL
		}
		m.Votes = append(m.Votes, v)
	}
	return m
}
