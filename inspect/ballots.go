package inspect

import "slices"

// Ballots has one ballot for each voter, in the order of the nodes.
type Ballots []*Ballot

// state is what the ballots say together, without regard to the past.
func (ballots Ballots) state(quorum int) State {
	answers := make([]Observation, len(ballots))
	for n, b := range ballots {
		answers[n] = b.observe()
	}
	return Judge(answers, quorum).State
}

// nodes names the voters whose ballot meets a condition.
func (ballots Ballots) nodes(meets func(*Ballot) bool) (names []string) {
	for _, b := range ballots {
		if meets(b) {
			names = append(names, b.node.Name)
		}
	}
	return names
}

// replying names the voters whose ballot amounts to this reply.
func (ballots Ballots) replying(r Reply) []string {
	return ballots.nodes(func(b *Ballot) bool { return b.observe().Reply == r })
}

// silentWith names the voters that do not tell what they have, and had what the holder
// has when they were heard last.
func (ballots Ballots) silentWith(h holder) []string {
	return ballots.nodes(func(b *Ballot) bool { return b.observe().Reply == Silent && b.has(h) })
}

func (ballots Ballots) anyPresent() bool {
	return slices.ContainsFunc(ballots, func(b *Ballot) bool { return b.answers && b.sampled && b.sample.presence == present })
}
