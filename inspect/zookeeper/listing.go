package zookeeper

import (
	"cmp"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/internal/ensemble"
	"dlock/inspect/internal/recipe"
	"dlock/lockcore/consensus"
)

const noRelease = "deleting the node would allow two holders, because the holder is not notified " +
	"and a ZooKeeper client cannot close another client's session."

// lock is a ZooKeeper path as read: its recipe, and the nodes of its holders and waiters.
type lock struct {
	dialect.Decoded
	holders, waiters []contender
	heldBy           time.Time // a time by which the holders had acquired it; zero if unknown
	permits          int       // of a semaphore that stores their number
	noQueue          bool      // its clients do not queue
	doubt            string    // why it may be no lock
	unrecognised     string    // describes the nodes of a path without holders
}

// known reports whether the node was read.
func (c contender) known() bool      { return c.Czxid != 0 }
func (c contender) persistent() bool { return c.known() && c.EphemeralOwner == 0 }

// arrived is when the client joined the queue, zero if that is not known.
func (c contender) arrived() time.Time {
	if !c.known() {
		return time.Time{}
	}
	return time.UnixMilli(c.Ctime)
}

// token is the node's name. A name without a random id may come again, but its transaction does not.
func (c contender) token() string {
	name := path.Base(c.path)
	if c.id == "" && !kazooLease().MatchString(name) {
		return fmt.Sprintf("%s/%d", name, c.Czxid)
	}
	return name
}

// listing describes a lock that has holders.
func (l lock) listing(sessionOf func(int64) consensus.Session) *evidence.Listing {
	out := &evidence.Listing{
		Store:   dialect.ZooKeeper,
		Decoded: l.Decoded,
		Session: true,
		HeldBy:  make(map[string]time.Time),
	}
	for n, c := range l.holders {
		session := sessionOf(c.EphemeralOwner)
		h := l.holder(c, session)
		out.Holders = append(out.Holders, h)
		out.HeldBy[h.Token] = l.heldBy
		if n < ensemble.WaitersNamed && c.EphemeralOwner != 0 {
			out.Details = append(out.Details, evidence.Detail{Label: "session", Text: l.sessionText(c, session)})
		}
	}

	first := l.holders[0]
	out.Extra = dialect.Extra{Waiting: len(l.waiters), WaitingKnown: !l.noQueue}
	if len(l.holders) == 1 && first.known() {
		out.Extra.Fence = first.Czxid
		out.Extra.FenceKnown = true
		if out.Holders[0].Since.IsZero() {
			out.Details = append(out.Details, evidence.Detail{
				Label: "queued", Text: first.arrived().UTC().Format(time.DateTime) + " UTC; acquired then or later",
			})
		}
	}
	for _, c := range l.waiters[:min(len(l.waiters), ensemble.WaitersNamed)] {
		out.Extra.Waiters = append(out.Extra.Waiters, dialect.Waiter{
			Token: c.token(),
			Owner: l.owner(c),
			Since: c.arrived(),
		})
	}

	if l.permits > 0 {
		out.Details = append(out.Details, evidence.Detail{Label: "permits", Text: strconv.Itoa(l.permits)})
	}
	if first.permit() && l.Library == dialect.Unknown {
		out.Details = append(out.Details, evidence.Detail{
			Label: "permits",
			Text:  "not stored; the last holders shown may be waiting",
		})
	}

	l.advise(out, sessionOf(first.EphemeralOwner))
	if l.doubt != "" {
		recipe.Doubt(out, l.doubt)
	}
	return out
}

func (l lock) holder(c contender, session consensus.Session) dialect.Holder {
	h := dialect.Holder{Token: c.token(), Count: 1, Fence: c.Czxid}
	h.Owner, h.Host = ownerOf(l.Library, c.Data)
	if h.Host == "" {
		h.Host, _, _ = net.SplitHostPort(session.Addr)
	}
	didNotWait := l.noQueue || c.number == "" || c.number == "0000000000"
	if didNotWait {
		h.Since = c.arrived()
	}
	if c.reads() {
		h.Mode = "read"
	} else if l.Kind == dialect.ReadWrite {
		h.Mode = "write"
	}
	return h
}

// owner names a contender, unless its value may be data.
func (l lock) owner(c contender) (name string) {
	if l.doubt == "" {
		name, _ = ownerOf(l.Library, c.Data)
	}
	return name
}

func (l lock) sessionText(c contender, session consensus.Session) string {
	text := fmt.Sprintf("%#x", uint64(c.EphemeralOwner))
	if len(l.holders) > 1 && l.owner(c) != "" {
		text += " of " + l.owner(c)
	}
	if session.Addr == "" {
		return text + "; not connected to these members, or cons is not in their 4lw.commands.whitelist"
	}
	return fmt.Sprintf("%s from %s; session timeout %v", text, session.Addr, session.Timeout)
}

// advise says what frees the lock, since dlock does not.
func (l lock) advise(out *evidence.Listing, session consensus.Session) {
	switch orphan := slices.IndexFunc(l.holders, contender.persistent); {
	case orphan >= 0:
		byHand := "Make sure that its process has exited, then delete " + l.holders[orphan].path + " with zkCli.sh."
		advice := cmp.Or(l.ownRelease(true), byHand)
		out.Session = false
		out.Refusal = "deleting the node would allow two holders if its process is still running. " + advice
		out.Remarks = append(out.Remarks, evidence.Remark{
			ID: evidence.FindingNoExpiry, Severity: evidence.High,
			Text: "The holder's node is not ephemeral, so this lock does not expire with a session.", Advice: advice,
		})
	case l.Library == "patroni":
		out.Refusal = ensemble.PatroniRefusal
	case l.ownRelease(false) != "":
		out.Refusal = "dlock does not write to ZooKeeper. " + l.ownRelease(false)
	case session.Addr != "" && len(l.holders) == 1:
		out.Refusal = fmt.Sprintf("%s Stop the process connected from %s; its lock expires about %v later.",
			noRelease, session.Addr, session.Timeout)
	default:
		out.Refusal = noRelease + " Stop the holder's process; its lock is released when its session times out."
	}

	if slices.ContainsFunc(l.holders, func(c contender) bool { return c.Hidden }) {
		out.Remarks = append(out.Remarks, evidence.Remark{
			ID:       evidence.FindingHidden,
			Severity: evidence.Low,
			Text:     "The node's ACL hides the holder's name from this user.",
			Advice:   "Log in as a user with READ on the node: zk://user:password@host.",
		})
	}
}
