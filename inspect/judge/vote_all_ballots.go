package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/evidence"
)

// Ballots has one ballot for each voter, in the order of the nodes.
type Ballots []*Ballot

// State is the lock's state according to these ballots alone, ignoring its history.
func (ballots Ballots) State(quorum int) State { return ballots.count(quorum).State }

func (ballots Ballots) count(quorum int) Verdict {
	answers := make([]Observation, len(ballots))
	for n, b := range ballots {
		answers[n] = b.observe()
	}
	return Judge(answers, quorum)
}

// LackVotes reports whether too few ballots agree, so that the lock would be split, partial, unknown or degraded.
func (ballots Ballots) LackVotes(quorum int) bool {
	if ballots.agreed() {
		return countFunc(ballots, (*Ballot).voteKnown) < quorum
	}
	v := ballots.count(quorum)
	return v.State != Expired && (v.State != Held || v.Agree == quorum)
}

// Leading encodes the token with the most votes and the nodes that store it, and for a split the next token too.
// Unlike [Ballots.Dispute], it does not change with the tokens that waiters pass through the other nodes.
func (ballots Ballots) Leading(quorum int) string {
	v := ballots.count(quorum)
	decisive := 1
	if v.State == Split {
		decisive = 2
	}
	var b strings.Builder
	for _, t := range v.Tallies[:min(decisive, len(v.Tallies))] {
		fmt.Fprintf(&b, "%q %d;", t.Token, t.Nodes)
	}
	return b.String()
}

// nodes names the voters whose ballot meets a condition.
func (ballots Ballots) nodes(meets func(*Ballot) bool) (names []string) {
	for _, b := range ballots {
		if meets(b) {
			names = append(names, b.Node.Name)
		}
	}
	return names
}

// replying names the voters whose ballot amounts to this reply.
func (ballots Ballots) replying(r Reply) []string {
	return ballots.nodes(func(b *Ballot) bool { return b.observe().Reply == r })
}

// silentWith names the nodes whose vote is unknown and whose last sample had the holder's token.
func (ballots Ballots) silentWith(h holder) []string {
	return ballots.nodes(func(b *Ballot) bool { return b.observe().Reply == Silent && b.has(h) })
}

func (ballots Ballots) anyPresent() bool {
	return slices.ContainsFunc(ballots, func(b *Ballot) bool { return b.Answers && b.present() })
}

// anyHolds reports whether some reachable node has a value that is not known to have expired.
func (ballots Ballots) anyHolds() bool {
	return slices.ContainsFunc(ballots, func(b *Ballot) bool {
		reply := b.observe().Reply
		return reply != Silent && reply != Free
	})
}

// anyReading picks a reading to identify the kind of a lock that has no holder, preferring reachable nodes.
func (ballots Ballots) anyReading() *evidence.Reading {
	var best *evidence.Reading
	for _, b := range ballots {
		if !b.present() || b.Sample.Reading.Type() == "" {
			continue
		}
		if b.Answers {
			return b.Sample.Reading
		}
		best = b.Sample.Reading
	}
	return best
}

// readingOf returns a reading that contains the holder's token, or nil.
func (ballots Ballots) readingOf(h holder) *evidence.Reading {
	if h.tokenUnknown {
		return nil
	}
	for _, b := range ballots {
		if _, ok := b.expiryOf(h.token); ok {
			return b.Sample.Reading
		}
	}
	return nil
}

// collect appends one time for each reachable node that has h. An unknown time is appended as zero.
func (ballots Ballots) collect(out []time.Time, h holder, of func(*Ballot) time.Time) []time.Time {
	for _, b := range ballots {
		if b.Answers && b.has(h) {
			out = append(out, of(b))
		}
	}
	return out
}

// Dispute encodes the nodes' replies in a string that identifies their disagreement, or "" if they agree.
func (ballots Ballots) Dispute() string {
	if ballots.agreed() {
		return ""
	}
	var b strings.Builder
	for n, r := range ballots {
		if o := r.observe(); o.Reply != Silent {
			fmt.Fprintf(&b, "%d %d", n, o.Reply)
			o.holds(func(h Hold) { fmt.Fprintf(&b, " %q", h.Token) })
			b.WriteByte(';')
		}
	}
	return b.String()
}

// agreed reports whether all reachable nodes gave the same reply.
func (ballots Ballots) agreed() bool {
	var first Observation
	seen := false
	for _, b := range ballots {
		o := b.observe()
		switch {
		case o.Reply == Silent, b.Master != "":
		case !seen:
			first = o
			seen = true
		case !o.same(first):
			return false
		}
	}
	return true
}
