package judge

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// ErrGone is returned by [PlanRelease] for a lock that no node has any more.
var ErrGone = errors.New("the lock is already gone; there is nothing to release")

// ErrOwnerChanged is returned by [PlanRelease] if no node stores the token. Seen lists the current owners.
type ErrOwnerChanged struct{ Seen []Owner }

func (e ErrOwnerChanged) Error() string {
	return "no node stores that token now: the holder has changed; check the lock again before releasing it"
}

// ErrCannotRelease is returned by [PlanRelease] for a lock that cannot be released safely. Reason is one
// sentence, and may contain raw bytes from Redis.
type ErrCannotRelease struct{ Reason string }

func (e ErrCannotRelease) Error() string { return "dlock cannot release this safely: " + e.Reason }

const (
	whyOther        = "stores another token"
	whyDeclaredData = "the data setting in the config marks this key as data."
)

// MoreOwners reports whether a node has more holders than dlock reads per key, so that Owners may be incomplete.
func (l *Lock) MoreOwners() bool { return l.nodes((*Copy).cut) != nil }

// cut reports whether the copy may have tokens that were not read.
func (c Copy) cut() bool { return c.read.Cut() }

// PlanRelease returns the commands that remove this token, and no other, from the nodes. The token must be
// that of one of l.Owners; see [Lock.ResolveToken]. It is a pure function. The error is [ErrGone], an
// [ErrOwnerChanged] or an [ErrCannotRelease].
func PlanRelease(l Lock, token string) (Plan, error) { return planRelease(l, token, false) }

// PlanUnread is PlanRelease for a token that the user has named, and that may be missing from l.Owners
// because of [Lock.MoreOwners]. The release itself checks that the token is there. The age and expiry of
// such a holder are unknown, so do not use this for a release that depends on them.
func PlanUnread(l Lock, token string) (Plan, error) { return planRelease(l, token, true) }

// StoredToken is [Lock.StoredToken] for the plan's token.
func (p Plan) StoredToken() string { return cmp.Or(p.from, &Lock{}).StoredToken(p.Token) }

func planRelease(l Lock, token string, unread bool) (Plan, error) {
	if c := l.Companion; c != nil && c.Role == dialect.RoleMarker {
		return Plan{}, ErrCannotRelease{Reason: "this is not a lock, but the marker dlock uses to detect data loss on a node."}
	} else if c != nil {
		reason := fmt.Sprintf("this is the %s of lock %s, not a lock itself.", c.Role, dialect.Quote(c.Of))
		return Plan{}, ErrCannotRelease{Reason: reason}
	}
	if l.State == Expired {
		return Plan{}, ErrGone
	}
	token = l.ResolveToken(token)
	if slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == evidence.FindingDeclaredData }) {
		return Plan{}, ErrCannotRelease{Reason: whyDeclaredData}
	}
	if !l.OnRedis() {
		return planEnding(l, token)
	}

	at := slices.IndexFunc(l.Owners, func(o Owner) bool { return o.Token == token })
	owner := Owner{Token: token}
	switch {
	case at >= 0:
		owner = l.Owners[at]
	case len(l.Owners) == 0:
		return Plan{}, ErrCannotRelease{Reason: whyNoOwner(l)}
	case !l.MoreOwners():
		return Plan{}, ErrOwnerChanged{Seen: slices.Clone(l.Owners)}
	case !unread:
		return Plan{}, ErrCannotRelease{
			Reason: fmt.Sprintf("the lock has more holders than the %d that dlock reads, "+
				"and this token is not among them, so it is unknown whether it holds the lock.", dialect.MaxItems),
		}
	}

	model := modelOf(l, token)
	fence := fenceOf(l, token)
	p := Plan{
		ID: l.ID, Library: model.Recognised().Library, Type: model.Type(), Token: token, Owner: owner.Name,
		Weak: model.Repeats(token), from: &l,
	}
	if l.Kind == dialect.Fair {
		p.queued = model
	}
	made := &actions{model: model, token: owner.Token, fence: fence}
	if err := p.addSteps(made, owner); err != nil {
		return Plan{}, ErrCannotRelease{Reason: err.Error()}
	}

	if l.Habits.Recreates || l.Renewals > 0 {
		p.Recheck = max(l.RenewalPeriod, l.Habits.Renews)
	}
	p.NoUndo = p.prepareUndo(l, owner, model, fence)
	p.warnOfRedis(l, owner)
	return p, nil
}

// addSteps adds a step for each key of the plan's lock on each node.
func (p *Plan) addSteps(made *actions, owner Owner) error {
	l := p.from
	for _, c := range l.Copies {
		if c.Answer == AnswerReplica {
			if c.Repeats() {
				p.Steps = append(p.Steps, Step{
					Node:      c.Node,
					Key:       l.ID.Key,
					Why:       c.Error,
					Expiry:    c.Expiry,
					isReplica: true,
				})
			}
			continue
		}
		if len(c.Parts()) == 0 {
			step, err := stepOf(l, c, l.ID.Key, c.read, made, owner)
			if err != nil {
				return err
			}
			p.Steps = append(p.Steps, step)
			continue
		}
		for _, part := range c.Parts() {
			step, err := stepOf(l, partCopy(c, part, p.Token), part.Key, part.read, made, owner)
			if err != nil {
				return err
			}
			p.Steps = append(p.Steps, step)
		}
	}
	return nil
}

// actions builds the actions of one plan. Nodes with the same value share one, since its command takes kilobytes.
type actions struct {
	model *evidence.Reading // assumed for a node that does not show the token
	token string
	fence int64

	read *evidence.Reading // the reading that last was built from
	last *evidence.Action
}

func (m *actions) of(key string, read *evidence.Reading) (*evidence.Action, error) {
	if m.last == nil || m.last.Key != key || !sameEntry(m.read, read) {
		a, err := read.Release(key, m.token, m.fence)
		if err != nil {
			return nil, err
		}
		m.read = read
		m.last = &a
	}
	return m.last, nil
}

// sameEntry reports whether the same action releases both readings.
func sameEntry(a, b *evidence.Reading) bool {
	if a == b {
		return true
	}
	if a.Type() != "string" || b.Type() != "string" {
		return false
	}
	return a.Entry().Value == b.Entry().Value && a.Decoded().Equal(b.Decoded())
}

// modelOf returns a reading that has the token, or may have it. It is assumed for nodes whose value is unknown.
func modelOf(l Lock, token string) *evidence.Reading {
	for _, c := range l.Copies {
		if _, ok := c.read.Holder(token); ok {
			return c.read
		}
		for _, part := range c.Parts() {
			if _, ok := part.read.Holder(token); ok {
				return part.read
			}
		}
	}
	if at := slices.IndexFunc(l.Copies, Copy.cut); at >= 0 {
		return l.Copies[at].read
	}
	return evidence.Decode(dialect.Text(l.ID.Key, token), dialect.Libraries{})
}

// fenceOf is the largest fencing token that any node reports for the owner, or 0.
func fenceOf(l Lock, token string) int64 {
	fence := int64(0)
	for _, c := range l.Copies {
		if h, ok := c.read.Holder(token); ok {
			fence = max(fence, h.Fence)
		}
	}
	return fence
}

// partCopy is a node's copy of one of a lock's keys.
func partCopy(c Copy, part Part, token string) Copy {
	out := Copy{Node: c.Node, Answer: c.Answer, Error: c.Error, Expiry: part.Expiry, inCluster: c.inCluster}
	if c.replied() {
		_, has := part.read.Holder(token)
		switch {
		case part.read == nil && !part.Expiry.IsKnown():
			out.Answer = AnswerFree
		case has:
			out.Answer = AnswerHeld
			out.Token = token
			out.HasToken = true
		case part.read != nil:
			out.Answer = AnswerOther
			out.Token = part.read.Entry().Value
			out.HasToken = true
		default:
			out.Answer = AnswerDenied
		}
	}
	return out
}

// stepOf plans the release of one key on one node, from that node's own value or, if that does not show the
// token, from another node's.
func stepOf(l *Lock, c Copy, key string, read *evidence.Reading, made *actions, owner Owner) (Step, error) {
	if _, ok := read.Holder(owner.Token); !ok {
		read = made.model
	}
	release, err := made.of(key, read)
	if err != nil {
		return Step{}, err
	}
	if c.inCluster && release.Script != nil {
		onCluster := release.OnCluster()
		release = &onCluster
		other, found := release.Script.KeyInOtherSlot()
		if found {
			return Step{}, fmt.Errorf("its script also needs the key %s, which is in another hash slot of the cluster; "+
				"release the lock from the application, or by hand", dialect.Quote(other))
		}
	}

	same := c.Stores(owner.Token)
	step := Step{Node: c.Node, Key: key, Send: true, Command: release.Command, Expiry: c.Expiry, action: release}
	switch {
	case c.Answer == AnswerUnreachable:
		step.Send = false
		step.Why = cmp.Or(c.Error, "no reply")
		if c.HasToken && !same {
			step.Expiry = evidence.Expiry{}
		}
		if !step.Expiry.IsKnown() {
			step.Expiry = owner.Expiry
		}
	case c.Answer == AnswerFree && c.Raw() != nil:
		step.Send = false
		step.Why = "stores other content"
		step.skipOutcome = OutChanged
	case c.Answer == AnswerFree:
		step.Send = false
		step.Why = "key not found"
		step.skipOutcome = OutAlreadyGone
	case c.cut(): // the token may be among those that were not read
	case c.HasToken && !same:
		step.Send = false
		step.Why = whyOther
		step.skipOutcome = OutChanged
	case c.Answer == AnswerOther && !same:
		step.Send = false
		step.Why = "stores a non-token value"
		step.skipOutcome = OutChanged
	}
	if step.Send && read.Repeats(owner.Token) {
		step.compareShown(l, c, owner)
	}
	return step, nil
}

func whyNoOwner(l Lock) string {
	for _, c := range l.Copies {
		switch {
		case c.read.Usable() && c.read.Recognised().Separate && len(l.Copies) > 1:
			return fmt.Sprintf("%s writes a different token to each node, so dlock cannot match them; connect to each node separately and release it there.",
				l.libraryPhrase())
		case c.read.Usable() && !c.read.Recognised().Anonymous:
		case c.read.Usable() && c.read.Recognised().Library != dialect.Unknown:
			// The library's own error explains best why a lock without recorded holders cannot be released.
			if _, err := c.read.Release(l.ID.Key, "", 0); err != nil {
				return err.Error()
			}
			return "its library does not record holders, so there is nothing to compare before deleting."
		case c.read == nil && !c.foreign && c.Error != "": // the next loop names the denied command
		case c.foreign && c.replied():
			return c.Error + "."
		case c.Type != "" && c.Type != "string":
			return fmt.Sprintf("the key is a %s, not a string with a token, and its library is unknown, "+
				"so there is nothing to compare before deleting. dlock why KEY shows its entries, and how to remove one.", c.Type)
		}
	}
	for _, c := range l.Copies {
		if c.Error != "" {
			return fmt.Sprintf("the value could not be read on %s (%s), so there is nothing to compare with.",
				c.Node, c.Error)
		}
	}
	return "no node reports its value, so there is nothing to compare with."
}
