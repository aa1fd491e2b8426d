package words

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
)

// Why says in one sentence what the state of a lock of this snapshot means.
func (v Voice) Why(s *inspect.Snapshot, l *inspect.Lock, now time.Time) text.Safe {
	switch status := l.Status(); {
	case l.HasReportedStatus():
		return "reported by the exporter, " + sinceOfProblem(l.ReportedProblem(), now)
	case !l.OnRedis():
		return whyInStore(l)
	case l.Companion != nil && (len(l.Findings) == 0 || l.Votes.Unreachable > 0 && l.Votes.Suffice(l.Votes.Unreachable)):
		// Asked for by its key, a companion may stand beside a lock that is there. So may
		// one whose lock a silent quorum has.
		return "not a lock: " + v.format().Companion(l.Companion)
	case l.Companion != nil:
		return "not a lock: " + v.format().Companion(l.Companion) + ", which does not exist"
	case l.State != inspect.Held && l.Hot():
		return whyHot + "; free at the last refresh"
	case l.State == inspect.Expired:
		return whyGone(l, now)
	case l.Has(inspect.Data) && findingOf(l, evidence.FindingDeclaredData) != nil:
		return "the config marks this key as data"
	case l.Has(inspect.Data):
		return "this key does not look like a lock, but clients may still use it as one"
	case l.Has(inspect.Perhaps):
		return "this key is a possible lock"
	case v.Live && status.Name == inspect.StatusTwoHolders:
		return whyTwoHolders(l)
	case v.Live && status.Name == inspect.StatusLost:
		return howLost(l) + "; " + stillRunning(1)
	case WhyNoOwner(l) != "":
		return WhyNoOwner(l)
	case l.State == inspect.Held && v.Live:
		return cmp.Or(whyFlagged(l, status), whyHeld(l)) + butReplicas(s.Target, l)
	case l.State == inspect.Held:
		return whyHeld(l) + butReplicas(s.Target, l)
	case l.State == inspect.Split:
		return "no quorum: nodes store different tokens"
	case status.Name == inspect.StatusStray:
		return "found on " + lockdesc.VotesOf(l).Text() + "; " + meanings[status.Name]
	case l.State == inspect.Partial && len(l.Owners) == 1 && isWaitingAttempt(l):
		return "no quorum: granted by " + lockdesc.VotesOf(l).Text() + "; its client is probably waiting"
	case l.State == inspect.Partial:
		return "no quorum: found on " + lockdesc.VotesOf(l).Text() + "; its holder may still be running"
	}
	return whyUnknown(l)
}

// ExporterHas gives the status and the time of an exporter's problem.
func ExporterHas(p *inspect.ReportedProblem, now time.Time) text.Safe {
	return "the exporter reports " + StatusWord(p.Status) + ", " + sinceOfProblem(p, now)
}

func sinceOfProblem(p *inspect.ReportedProblem, now time.Time) text.Safe {
	return "since " + text.TimeOfDay(p.Since, now, time.TimeOnly) + " (" + Coarse(now, p.Since) + " ago)"
}

// isWaitingAttempt is false for a token that was left before the lock was lost, whose client may have given up long ago.
func isWaitingAttempt(l *inspect.Lock) bool {
	_, isLost := l.LostHolder()
	return !isLost && l.MayBeAttempt(&l.Owners[0])
}

const whyHot text.Safe = "the holder changes between refreshes"

// Tally is [Votes] with the quorum, and with how many nodes do not say what they have.
func Tally(l *inspect.Lock) text.Safe {
	votes := lockdesc.VotesOf(l)
	s := votes.Cell() + " " + votes.Quorum()
	if votes.Unread > 0 {
		s += "; " + Plural(votes.Unread, "node", "nodes") + " " + keepSilent(l, votes.Unread)
	}
	return s
}

// keepSilent is the verb for n nodes that do not say what they have. A node that
// refuses us, or repeats its master, has answered all the same.
func keepSilent(l *inspect.Lock, n int) text.Safe {
	hasReplied := func(c inspect.Copy) bool { return c.Answer == inspect.AnswerDenied || c.Repeats() }
	if slices.ContainsFunc(l.Copies, hasReplied) {
		return Verb(n, "is", "are") + " unreadable"
	}
	return Verb(n, "is", "are") + " unreachable"
}

// whyFlagged explains the word that the live view shows for a held lock in place of HELD.
// It is "" where the votes explain that word.
func whyFlagged(l *inspect.Lock, s inspect.Status) text.Safe {
	switch s.Name {
	case inspect.StatusHeld, inspect.StatusDegraded:
		return ""
	case inspect.StatusHot:
		return whyHot
	case inspect.StatusBlocking:
		return "clients are " + onlyIf(!l.Demand().Certain(), "likely ") + "waiting for it"
	case inspect.StatusOverdue:
		if s.Unconfirmed {
			return "its renewals have stopped"
		}
		if l.Stated != nil {
			return "held past its stated limit"
		}
		return meanings[s.Name]
	case inspect.StatusLongHeld:
		waiters := lockdesc.WaitersOf(l)
		if l.Renewing() && waiters.Count > 0 {
			return "renewing, " + text.Count(waiters.Count) + " waiting"
		}
		if l.Renewing() {
			return "renewing" + onlyIf(waiters.Waiting == lockdesc.WaitersLikely, ", with likely waiters")
		}
		for _, f := range l.Findings {
			if f.Threshold > 0 {
				return "held longer than " + text.Exact(f.Threshold)
			}
		}
		fallthrough
	default:
		return meanings[s.Name]
	}
}

func whyHeld(l *inspect.Lock) text.Safe {
	what := text.Safe("the same token")
	if len(l.Owners) == 0 {
		what = "the key"
	}
	switch votes := lockdesc.VotesOf(l); {
	case votes.Of != 1:
		return Join(" ", votes.Text(), Verb(votes.Agree, "stores", "store"), what, votes.Quorum())
	case len(l.Holders()) > 1:
		return "the server stores a token for each holder"
	}
	return "the key exists"
}

// butReplicas is a reservation where a majority counts replicas: what a replica
// stores is its master's vote once more.
func butReplicas(t inspect.Target, l *inspect.Lock) text.Safe {
	holder, _ := l.Holder()
	echoes := slices.DeleteFunc(Voiceless(t), func(name string) bool { return !slices.Contains(holder.Votes, name) })
	if len(echoes) == 0 || l.Votes.Suffice(len(holder.Votes)-len(echoes)) {
		return ""
	}
	return "; but " + Listed(echoes) + Verb(len(echoes), " is a replica", " are replicas") +
		" and cannot vote, so it may not be held"
}

func whyUnknown(l *inspect.Lock) text.Safe {
	votes := lockdesc.VotesOf(l)
	of := Number(votes.Of)
	need := Number(votes.Need)
	silent := votes.Unread
	isPending := func(c inspect.Copy) bool { return c.Answer == inspect.AnswerPending }
	switch {
	case silent == 0 && slices.ContainsFunc(l.Copies, isPending):
		return "not all nodes have been queried yet"
	case silent == 0:
		return "the values on a quorum of " + Plural(votes.Of, "node", "nodes") + " cannot be compared"
	case votes.Of == 1:
		return "the server " + keepSilent(l, 1) + ", so the lock's state is unknown"
	case l.Disputed():
		return "several tokens, and a node that " + keepSilent(l, 1) +
			" could give one of them a quorum (" + need + " of " + of + ")"
	case votes.Agree == 0:
		return Number(silent) + " of " + of + " nodes " + keepSilent(l, silent) + ", so the lock's state is unknown"
	}
	return "found on " + votes.Text() + " " + votes.Quorum() + "; " +
		Plural(silent, "node", "nodes") + " " + keepSilent(l, silent)
}

func whyGone(l *inspect.Lock, now time.Time) text.Safe {
	why := text.Safe("not held")
	if l.Votes.Of == 1 {
		why = "the key no longer exists"
	} else if findingOf(l, evidence.FindingLeftover) != nil {
		why = "not held; a minority of nodes has a leftover token"
	} else if !l.GoneAt.IsZero() {
		ending := text.Safe("the key was removed ")
		if l.Votes.Unreachable > 0 { // those nodes may still store it
			ending = "the hold ended "
		}
		why = ending + lockdesc.GoneFor(l, now, Coarse(now, l.GoneAt), "at least ") + " ago"
	}
	if kind, end := l.LastEnd(); kind == inspect.Operator {
		why = "force-released; " + why
	} else if end != nil && (end.Forgotten() || end.PossiblyEvicted()) {
		why = Prose(end.Why().Loss()) + "; " + stillRunning(1)
	}
	return why
}

// WhyNoOwner says why a lock has no owner: its value
// is no token, or cannot be read. It is "" for every other lock, and where
// nodes that do not tell decide the state.
func WhyNoOwner(l *inspect.Lock) text.Safe {
	if len(l.Owners) > 0 || l.State == inspect.Expired || l.State == inspect.Unknown && l.Votes.Unreachable > 0 {
		return ""
	}
	var s text.Safe
	for i := range l.Copies {
		c := &l.Copies[i]
		switch {
		case c.Answer != inspect.AnswerHeld && c.Answer != inspect.AnswerOther:
		case c.HasToken && recognised(l):
			s = "its library writes a different token to each node, so the number of holders is unknown"
		case c.Type != "" && c.Type != "string":
			return "the key is a " + Prose(c.Type) + " (another library's lock?): dlock why KEY shows how to release it"
		case !c.HasToken && c.Error != "" && s == "":
			s = "its value cannot be read (" + Prose(c.Error) + "): dlock shows it but cannot release it"
		}
	}
	return s
}
