package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// This file has the conditions and texts of the findings about a lock's state and the nodes' values.

func outOf(names []string, of int) string {
	return fmt.Sprintf("%d of %d nodes (%s)", len(names), of, strings.Join(names, ", "))
}

func (c *Case) disagreementText() string {
	l := c.lock
	// Owners are sorted by votes. A token in a minority of a node's keys has none.
	voted := countFunc(l.Owners, func(o Owner) bool { return len(o.Votes) > 0 })
	var parts []string
	for n, o := range l.Owners[:voted] {
		if n == 3 {
			more := voted - n
			parts = append(parts, fmt.Sprintf("%d more %s elsewhere", more, plural(more, "token", "tokens")))
			break
		}
		parts = append(parts, tokenLabel(l, n)+" on "+list(o.Votes))
	}
	if names, what := c.ballots.noToken(); len(names) > 0 {
		parts = append(parts, what+" on "+list(names))
	}
	torn := c.ballots.replying(Torn)
	if len(torn) > 0 {
		if len(parts) == 0 {
			return tornText(torn)
		}
		parts = append(parts, "no token in a majority of the lock's keys on "+list(torn))
	}
	return "The nodes disagree: " + strings.Join(parts, ", ")
}

func tornText(nodes []string) string {
	return "No token is in a majority of the lock's keys on " + list(nodes)
}

func tokenLabel(l *Lock, n int) string {
	name := dialect.SharedName(l.ID.Key, l.Owners[n].Token, l.Owners[n].Name)
	switch {
	case name != "" && n == 0:
		return "a token from " + name
	case name != "":
		return "another from " + name
	case n == 0:
		return "one token"
	default:
		return "another"
	}
}

func (c *Case) splitText() string {
	return c.disagreementText() + fmt.Sprintf("; none has a quorum (%d of %d nodes).",
		c.lock.Votes.Need, c.lock.Votes.Of)
}

// contestedText says which nodes store which token, and which token could still have a quorum.
func (c *Case) contestedText() string {
	l := c.lock
	unknownNodes := l.Untold()
	wrong, what := c.ballots.noToken()
	var could []string
	for _, o := range l.Owners {
		if len(o.Votes)+len(unknownNodes) >= l.Votes.Need {
			could = append(could, "the one on "+list(o.Votes))
		}
	}
	if len(could) == len(l.Owners) && len(could) > 1 {
		could = []string{"any of these tokens"}
	}
	if len(wrong) > 0 && len(wrong)+len(unknownNodes) >= l.Votes.Need {
		could = append(could, what)
	}
	return c.disagreementText() + fmt.Sprintf("; %s, so %s might have quorum (%d of %d).",
		c.unknownVotesText(), either(could), l.Votes.Need, l.Votes.Of)
}

func (c *Case) splitAdvice() string {
	end := evidence.Expiry{}
	stays := false // a non-token value with no TTL, which dlock does not release
	for n, one := range c.lock.Copies {
		if one.Answer != AnswerHeld && one.Answer != AnswerOther {
			continue
		}
		end = evidence.Later(end, c.ballots[n].lastExpiry())
		stays = stays || one.Expiry.Never && !one.HasToken
	}
	if stays {
		return "No client can acquire it in this state. One value is not a token and has no TTL, so it stays and dlock cannot release it. " +
			"Find out which program it belongs to."
	}
	if end.Never {
		return "No client can acquire it in this state, and a key with no TTL will never expire. " + freeSplit
	}
	left, _ := end.Remaining(c.now)
	return fmt.Sprintf("%s Otherwise, unless renewed, all tokens expire within %s.", freeSplit, timetext.Bound(left))
}

const freeSplit = "To release it now, stop its holders, which may still be running. Then release the lock " +
	"with X in the live view or with dlock release KEY and the same connection options."

// unknownVotesText names the nodes whose vote is unknown. A node that rejects dlock is reachable.
func (c *Case) unknownVotesText() string {
	unknownNodes := c.lock.Untold()
	down := c.lock.nodes(func(c *Copy) bool { return c.Answer == AnswerUnreachable })
	if len(down) < len(unknownNodes) {
		return list(unknownNodes) + " cannot be read"
	}
	return list(unknownNodes) + plural(len(unknownNodes), " is", " are") + " unreachable"
}

func (c *Case) unknownText() string {
	l := c.lock
	why := c.unknownVotesText()
	if l.Votes.Agree > 0 {
		return fmt.Sprintf("The state is unknown: found on %d of %d nodes, and %s.", l.Votes.Agree, l.Votes.Of, why)
	}
	if l.Votes.Of > 1 {
		why += fmt.Sprintf(", and quorum is %d of %d nodes", l.Votes.Need, l.Votes.Of)
	}
	if c.allCopiesExpired() {
		why += ". It should have expired, unless it was renewed since dlock last read it"
	}
	return "The state is unknown: " + why + "."
}

// allCopiesExpired reports whether all known copies have expired, unless they were renewed since they were read.
func (c *Case) allCopiesExpired() bool {
	seen := slices.ContainsFunc(c.lock.Copies, func(one Copy) bool { return one.Expiry.IsKnown() })
	hasTTL := slices.ContainsFunc(c.lock.Copies, func(one Copy) bool {
		return one.Expiry.Never || one.Expiry.At.After(c.now)
	})
	return seen && !hasTTL
}

func (c *Case) unknownVotesAdvice() string {
	some := func(a Answer) bool {
		return slices.ContainsFunc(c.lock.Copies, func(c Copy) bool { return c.Answer == a })
	}
	refuses := some(AnswerDenied)
	silent := some(AnswerUnreachable)
	follows := slices.ContainsFunc(c.lock.Copies, Copy.Repeats)
	wait := ", or wait for the lock to expire on all nodes"
	restore := "the unreachable nodes"
	cause := "each node"
	if c.lock.Votes.Of == 1 {
		wait = ", or wait for the lock to expire"
		restore = "the server"
		cause = "the server"
	}
	if c.allCopiesExpired() || slices.ContainsFunc(c.lock.Copies, func(c Copy) bool { return c.Expiry.Never }) {
		wait = ", or check the lock's holder"
	}
	elsewhere := slices.ContainsFunc(c.ballots, func(b *Ballot) bool {
		return b.Sample.Reading != nil && b.Sample.Reading.Elsewhere
	})

	switch {
	case elsewhere && !silent:
		return "The lock may still be held on another shard; " + evidence.ReachOtherShards + "."
	case silent:
		return "The lock may still be held. Restore " + restore + wait + "."
	case slices.ContainsFunc(c.lock.Copies, Copy.Unrecognised):
		return "Check in the application's code whether this is a lock."
	case refuses:
		return "The lock may still be held. Fix the error that " + cause + " reports" + wait + "."
	case follows:
		return "The lock may still be held. Replicas show only their primary's keys, " +
			"but a client may have acquired the lock on them before they became replicas. Use an independent primary for each node."
	default:
		return "The lock may still be held; wait until dlock has read it."
	}
}

func (c *Case) leftoverText() string {
	names := leftovers(c.lock)
	end := evidence.Expiry{}
	for n, one := range c.lock.Copies {
		if slices.Contains(names, one.Node) {
			end = evidence.Later(end, c.ballots[n].lastExpiry())
		}
	}
	text := fmt.Sprintf("%s %s a value other than the majority's token", list(names), plural(len(names), "stores", "store"))
	if end.Never {
		return text + ", with no TTL."
	}
	if left, ok := end.Remaining(c.now); ok {
		return text + ", for at most another " + timetext.Bound(left) + "."
	}
	return text + "."
}

func (c *Case) leftoverAdvice() string {
	odd := slices.ContainsFunc(c.lock.Copies, func(one Copy) bool { return one.Answer == AnswerOther && !one.HasToken })
	stays := slices.ContainsFunc(c.lock.Copies, func(one Copy) bool {
		return one.Answer == AnswerOther && one.Expiry.Never
	})
	// A token on a minority looks the same after a failed acquire and after a lost quorum.
	const doubt = "That token has no quorum, but if it had one before, its client may still be running. "
	switch {
	case odd && stays:
		return "dlock does not release a value that is not a token, and one with no TTL stays until it is deleted."
	case odd:
		return "It has no quorum, and stays until it expires."
	case stays:
		return doubt + "It has no TTL: release it once its client has stopped."
	default:
		return doubt + "It stays until it expires, or until you release it."
	}
}

func (c *Case) partialAdvice() string {
	if c.lock.attemptedInQuarantine || c.recoveredToken() == recoveredJustNow {
		return "Wait for the quarantine to end."
	}
	check := "Check whether the holder is still running. "
	if c.lossExplainsMinority() || c.storesOnlyRival() {
		check = "" // the finding about the loss says what to do
	}
	if c.lock.Expiry.Never {
		return check + "The key has no TTL and never expires: release it if the holder has stopped."
	}
	if _, ok := c.lock.Expiry.Remaining(c.now); ok {
		return check + "The key expires at " + clock(c.lock.Expiry.At, c.now) + " unless it is renewed."
	}
	return check + "The key stays until it expires."
}

// noToken lists the nodes whose value cannot be compared with those of other nodes, and describes the values.
func (ballots Ballots) noToken() (names []string, what string) {
	return ballots.describeValues(func(b *Ballot) bool {
		reply := b.observe().Reply
		return reply == Separate || reply == Foreign
	})
}

// describeValues lists the selected nodes, and says what they store in place of a token.
func (ballots Ballots) describeValues(selects func(*Ballot) bool) (names []string, what string) {
	var kinds []string
	for _, b := range ballots {
		reply := b.observe().Reply
		got := b.Sample.Reading
		switch {
		case !selects(b):
			continue
		case reply == Separate:
			what = "a token that differs on each node"
		case !b.wrongType():
			what = "a " + got.Recognised().Kind + " that does not record holders"
		case got.Type() == "string" && got.Content == evidence.Foreign:
			what = "a string of more than 4096 bytes"
		default:
			what = "a " + cmp.Or(got.Type(), "non-string key")
		}
		names = append(names, b.Node.Name)
		kinds = append(kinds, what)
	}
	slices.Sort(kinds)
	return names, either(slices.Compact(kinds))
}

// hasUnknownVotes reports whether the state is unknown because some nodes' votes are.
func (c *Case) hasUnknownVotes() bool { return c.lock.State == Unknown && len(c.lock.Untold()) > 0 }

// hasPerNodeTokens reports whether a quorum stores per-node tokens, which differ even if one holder has them all.
func (c *Case) hasPerNodeTokens() bool {
	return stateIs(Unknown)(c) && len(c.ballots.replying(Separate)) >= c.Quorum
}

func (c *Case) perNodeTokensText() string {
	return fmt.Sprintf("%s have different tokens, which %s writes when one lock spans several nodes. "+
		"dlock cannot tell whether that is one holder or several.",
		list(c.ballots.replying(Separate)), c.lock.libraryPhrase())
}

func (c *Case) incomparableText() string {
	names, what := c.ballots.noToken()
	return fmt.Sprintf("%s, and %s is on %d of %d nodes: only a token shared by all nodes can be compared.",
		c.disagreementText(), what, len(names), len(c.ballots))
}

func (c *Case) partialText() string {
	l := c.lock
	names := l.nodes(func(c *Copy) bool {
		return c.Answer == AnswerOther || c.Answer == AnswerDenied && c.Expiry.IsKnown()
	})
	what := "key"
	if o, ok := l.Holder(); ok {
		if len(o.Votes) < len(names) {
			what = "token" // the key has another value on the rest
		}
		names = o.Votes
	}
	text := fmt.Sprintf("The %s exists on %s; quorum is %d.", what, outOf(names, l.Votes.Of), l.Votes.Need)
	torn := c.ballots.replying(Torn)
	if len(names) == 0 && len(torn) > 0 {
		text = tornText(torn) + "."
	}
	if c.lossExplainsMinority() {
		return text
	}
	if c.storesOnlyRival() {
		return text + " Its token is not that of the holder that lost the lock: an acquire or release did not finish."
	}
	votes := fmt.Sprintf("The token has the votes of %s; quorum is %d.", outOf(names, l.Votes.Of), l.Votes.Need)
	if l.attemptedInQuarantine {
		return votes + " A client wrote it while too few nodes could vote, and is probably waiting."
	}
	if c.recoveredToken() == recoveredJustNow {
		return votes + " It was copied to quarantined nodes, and dlock cannot tell yet whether its client is the holder or a waiter."
	}
	rejecting := c.ballots.nodes(func(b *Ballot) bool { return b.observe().Reply == Free && c.past(b).rejectsLocks })
	if len(rejecting) > 0 && !c.canGrantQuorum() {
		text += " It leaves no quorum free while " + list(rejecting) + " may reject writes."
	}
	return text + " An acquire or release did not finish, or a holder lost its quorum and may still be running."
}

func (c *Case) unreadableText() string {
	names := c.ballots.replying(Blind)
	first := slices.IndexFunc(c.answers, func(o Observation) bool { return o.Reply == Blind })
	return fmt.Sprintf("The value could not be read on %s (%s), so the holder on %s is unknown.",
		list(names), cmp.Or(c.lock.Copies[first].Error, "rejected"), plural(len(names), "that node", "these nodes"))
}

// wrongType reports whether the node's value is in no known library's lock format.
func (b *Ballot) wrongType() bool {
	if isWholeHash(b.Sample.Reading) {
		return b.observe().Reply == Stores
	}
	return b.observe().Reply == Foreign && (!b.Sample.Reading.Usable() || !b.Sample.Reading.Recognised().KnownForm())
}

func (c *Case) anyWrongType() bool { return slices.ContainsFunc(c.ballots, (*Ballot).wrongType) }

// onlyWrongType reports whether only such values were seen, and all nodes' votes are known.
func (c *Case) onlyWrongType() bool {
	hasNoToken := countFunc(c.verdict.Tallies, Tally.isOfHash) == len(c.verdict.Tallies)
	return hasNoToken && c.anyWrongType() && len(c.lock.Untold()) == 0
}

func (c *Case) wrongTypeText() string {
	names, what := c.ballots.describeValues((*Ballot).wrongType)
	text := fmt.Sprintf("On %s the value is %s, not a lock token.", list(names), what)
	return text + c.contents()
}

func (c *Case) truncatedText() string {
	return fmt.Sprintf("It has more than %d entries on %s; not all were read.",
		dialect.MaxItems, list(c.lock.nodes((*Copy).cut)))
}

// partCount summarises a lock with several keys, on the first node that has it.
type partCount struct {
	node         string // "" if no node has such a lock
	keys, tokens int
	lost         bool // no token is in a majority of the keys
}

func (c *Case) countParts() partCount {
	for i := range c.lock.Copies {
		one := &c.lock.Copies[i]
		if one.parts == nil || one.Answer != AnswerHeld && one.Answer != AnswerOther {
			continue
		}
		var values []string
		for _, p := range one.Parts() {
			if p.read != nil {
				values = append(values, p.read.Entry().Value)
			}
		}
		slices.Sort(values)
		return partCount{one.Node, len(values), len(slices.Compact(values)), one.Answer == AnswerOther}
	}
	return partCount{}
}

func partsAre(meets func(partCount) bool) func(*Case) bool {
	return func(c *Case) bool {
		p := c.countParts()
		return p.node != "" && meets(p)
	}
}

func (c *Case) partsText() string {
	switch p := c.countParts(); {
	case p.lost && p.tokens > 1:
		return fmt.Sprintf("Its %d keys on %s hold %d different tokens, none with a majority.",
			p.keys, p.node, p.tokens)
	case p.lost:
		return fmt.Sprintf("On %s, only %d of its keys %s left, less than a majority.",
			p.node, p.keys, plural(p.keys, "is", "are"))
	case p.tokens > 1:
		return fmt.Sprintf("Not all of its %d keys on %s contain the holder's token.", p.keys, p.node)
	default:
		return fmt.Sprintf("%d %s found for this lock on %s; its library usually creates %d.",
			p.keys, plural(p.keys, "key was", "keys were"), p.node, partsUsual)
	}
}

func (c *Case) partsAdvice() string {
	switch p := c.countParts(); {
	case p.tokens > 1:
		return "It stays held while a majority of keys do; the others will expire."
	case p.keys > partsUsual/2:
		return "A majority is enough to hold it. A competing client may have acquired the others, and the holder does not retry them."
	default:
		return "This is fine if its library is configured for fewer keys; otherwise some were lost, and losing a majority loses the lock."
	}
}

// partsUsual is the default number of keys in the libraries that use several per lock.
const partsUsual = 3
