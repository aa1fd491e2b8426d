package judge

import (
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Plan lists the commands that a release will send to each node. It is a value that can be shown, dry-run,
// executed with Inspector.Execute and audited. Build one with [PlanRelease].
type Plan struct {
	ID      ID
	Library string
	Type    string
	// Token is the exact value that was seen. A node that stores anything else is left unchanged.
	Token string
	Owner string
	Steps []Step
	// Recheck is how long a holder whose library recreates deleted locks would take to do so, or zero if unknown.
	Recheck time.Duration
	// Warnings are consequences that the user should read before confirming. [Plan.WarningsOf] selects by kind.
	Warnings []string
	// Weak is set if the token is non-unique, so that comparing it cannot distinguish this holder from the
	// next. If the copies have an expiry, that is compared too; see [Plan.ChangeIn]. Execute such a plan
	// only with the user's explicit consent.
	Weak bool
	// NoExpiry is set by [Plan.IfNoExpiry].
	NoExpiry bool
	// Confirmed is set by [Plan.AsConfirmed].
	Confirmed bool
	// ValueOnly is set by [Plan.ByValue], and Guard by [Plan.Guarded].
	ValueOnly bool
	Guard     *Guard
	// NoUndo is a clause that says why the release cannot be undone, or "" if it can. Lease is then the
	// hold's original expiry, which an undo does not extend.
	NoUndo string
	Lease  evidence.Expiry
	// Undo is set by [PlanUndo]. Such a plan restores the token, and its steps have no Command.
	Undo bool
	// In a Store other than Redis, a release ends a session or a lease. Does is a clause that says which,
	// and Also names what else ends with it. Both are raw bytes.
	Store dialect.Store
	Does  string
	Also  []string
	// Note is a sentence of the Warnings that the result of a release must repeat, "" for none.
	Note string
	// Operator is who executes the plan. The caller may set it, to be reported in the event.
	Operator string
	// Reason is why they do. The caller may set it, for its audit log.
	Reason string

	warningKinds []WarningKind // by index of Warnings

	ifActive *evidence.Action  // see [Plan.EvenIfActive]
	ifHeld   *evidence.Action  // see [Plan.Reconfirmed]
	ifQuiet  *evidence.Action  // see [Plan.IfQuiet]
	queued   *evidence.Reading // of a fair lock; nil for others
	from     *Lock             // what a plan for Redis was made from; see [Plan.ChangeIn]
	undoes   *Lock             // the lock that an undo restores
}

// Source returns the plan's own copy of the lock that it was made from, or nil outside Redis. A caller with many
// plans need not keep another.
func (p Plan) Source() *Lock { return p.from }

// Keys lists the keys that the plan may change, each once, the lock's own
// first. They are raw bytes.
func (p Plan) Keys() []string {
	var keys []string
	for _, s := range p.Steps {
		if !s.Send || s.action == nil {
			continue
		}
		for _, key := range s.action.Keys() {
			if !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// Step is the command for one key on one node. A lock with several keys has several steps per node.
//
// [PlanRelease] and the other functions that return a [Plan] build the steps. Copies of a plan share them, so
// code that changes a step of a finished plan clones the slice first. What is sent is the unexported action, and
// never the text in Command. A plan is rejected as a whole if one of its steps has Send set but no action.
type Step struct {
	Node string
	Key  string // raw bytes
	// Send is false for a node that is unreachable or is known not to store the token; Why then says which.
	Send bool
	Why  string
	// Command is the exact command, quoted as a user would type it into redis-cli. If it compares the
	// expiry too, it contains the observed expiry by the node's clock, if known, and the observed TTL.
	// Execute subtracts the elapsed time from that TTL.
	Command string
	// Expiry is when this node's copy expires, if known.
	Expiry evidence.Expiry

	action      *evidence.Action // the executable form of Command; nil if the step was not made by PlanRelease
	plain       *evidence.Action // action without the comparison of seen, or nil
	seen        *seenTTL         // the TTL to compare in addition to the token, or nil
	undo        *dialect.Undo    // reverts action; nil if nothing can
	skipOutcome Outcome          // the outcome for a node that is known not to store the token, else ""
	isReplica   bool             // the node is a replica of another one
}

// Outcome is the result of a release, on one node or overall.
type Outcome string

// The outcomes, as audit logs store them.
const (
	OutReleased    Outcome = "released"
	OutAlreadyGone Outcome = "already gone"
	OutChanged     Outcome = "owner changed, not touched"
	OutCameBack    Outcome = "came back (its holder re-created it)"
	OutRefused     Outcome = "refused"
	OutNotReached  Outcome = "not reached"
	OutNotSent     Outcome = "not sent" // dry run
)

// Text is the outcome as a person reads it.
func (o Outcome) Text() string {
	switch o {
	case OutChanged:
		return "different holder, not released"
	case OutCameBack:
		return "the same token is back"
	}
	return string(o)
}

// Result reports what a release did.
type Result struct {
	Plan   Plan
	DryRun bool
	// Outcome is the overall outcome: OutReleased if at least one node deleted the token and no quorum kept
	// it. OutCameBack occurs only for a unique token.
	Outcome Outcome
	// Nodes has one entry for each of the plan's steps, in their order.
	Nodes []NodeOutcome
	// Freed is set if the lock is free: a quorum of nodes stores nothing for the key, not even other
	// holders of a shared lock, and it is not reserved for a waiter.
	Freed bool
	// Unverified says that the lock may be free although Freed is false: that depends on nodes which could not
	// be read after the release.
	Unverified bool
	// Reacquired says that the lock was released and a client has acquired it since,
	// possibly with the same value. A second release would end that client's hold.
	Reacquired bool
	// Reserved is a clause that says why a lock that no client holds is not available to all: a fair lock
	// is reserved for its first waiter, or too many nodes are replicas. Otherwise it is "". It may contain
	// raw bytes.
	Reserved string
	// Rejected is a clause from [Snapshot.NoNewLocks] that says why a Freed lock still cannot be acquired, or "".
	Rejected string
	// Why is a clause that says why an undo did not restore the lock. Taker has the token and name of the
	// client that held it instead, if any.
	Why   string
	Taker Owner
	At    time.Time
	Took  time.Duration
}

// Superseded reports whether nothing was released although the token is still there, because of a
// [Result.Change] after the lock was read.
func (r *Result) Superseded() bool {
	return r.Outcome == OutChanged && slices.ContainsFunc(r.Nodes, func(o NodeOutcome) bool { return o.tokenRemains })
}

// NeedsReconfirmation reports whether a plan of [Plan.AsConfirmed] was superseded in a way that
// the user may overrule, with [Plan.Reconfirmed].
func (r *Result) NeedsReconfirmation() bool {
	return r.Superseded() && r.Plan.reconfirmable(r.Change())
}

// FailedOver reports whether a node's primary was being replaced, or was replaced by one that has the token.
func (r *Result) FailedOver() bool {
	return slices.ContainsFunc(r.Nodes, func(o NodeOutcome) bool {
		return o.midFailover || o.successor != "" && o.Outcome == OutNotReached
	})
}

// RunIDChanged reports whether a node has the token after its run ID changed during the release, through a
// failover behind one address or a restart. [Result.FailedOver] is then true as well.
func (r *Result) RunIDChanged() bool {
	return slices.ContainsFunc(r.Nodes, func(o NodeOutcome) bool {
		return o.replacedAtSameAddress() && o.Outcome == OutNotReached
	})
}

// NodeOutcome is the result of one step. For OutRefused and OutNotReached, Detail is the server's or the
// network's error message, as raw bytes. Expiry is when a remaining copy expires, if known.
type NodeOutcome struct {
	Node    string
	Key     string // raw bytes
	Outcome Outcome
	Detail  string
	Expiry  evidence.Expiry
	// Unchecked says that the node deleted the token, but could not be read afterwards.
	Unchecked bool
	// Addr is the address of the node's server at the time of sending, "" if that is unknown.
	Addr string

	successor    string // the address of a primary that has replaced Addr and was not seen without the token
	cleared      string // the address of such a primary that was seen without it
	taken        bool   // the last follow-up read showed a new hold
	hasToken     bool   // that read showed the plan's token
	otherEnded   bool   // that read no longer showed the other token that the node had before
	tokenRemains bool   // the token is still there, possibly from another holder: OutChanged
	change       Change // why the step was stopped, if tokenRemains
	unanswered   bool   // the release was sent but got no reply: OutNotReached
	unsent       bool   // the release is known not to have reached the node: OutNotReached
	confirmed    bool   // the node replied that it executed the whole release
	midFailover  bool   // a failover was in progress: OutNotReached
}

// OtherTokenEnded reports whether the node had another token than the plan's, which a follow-up read no longer showed.
func (o *NodeOutcome) OtherTokenEnded() bool { return o.otherEnded }

func (o *NodeOutcome) replacedAtSameAddress() bool { return o.successor != "" && o.successor == o.Addr }

// failed records an action's error. done is the action's verb, such as "released".
func (o *NodeOutcome) failed(err error, done string) {
	f := evidence.FailureOf(err)
	o.Outcome = OutRefused
	o.Detail = f.Text
	if f.Cause == evidence.Unreachable || f.Cause == evidence.TimedOut {
		o.Outcome = OutNotReached
		o.unanswered = !f.Unsent
		o.unsent = f.Unsent
	}
	if o.unanswered {
		o.Detail += ", so it may have been " + done
	}
}
