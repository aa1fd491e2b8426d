package lockcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

// failure is why a lock was not taken, kept or given back: an exit code, one
// sentence, and for -o json the outcome and the other holder.
type failure struct {
	code     int
	outcome  string // "" for wrong usage, which is no outcome
	sentence string
	holder   *stepHolderJSON
}

// The outcomes of -o json.
const (
	outcomeAcquired    = "acquired"
	outcomeExtended    = "extended"
	outcomeReleased    = "released"
	outcomeNotAcquired = "not-acquired"
	outcomeLost        = "lost"
	outcomeMaxHold     = "max-hold"
	outcomeNotReleased = "not-released"
	outcomeNoQuorum    = "no-quorum"
	outcomeNoNode      = "no-node"
	outcomeRefused     = "refused"
	outcomeFailed      = "failed"
)

// Explain returns the message for an error of the lock core.
func (l *Locker) Explain(resource string, err error) string { return l.why(resource, err).sentence }

// why turns an error of the lock core into a failure.
func (l *Locker) why(resource string, err error) failure {
	var (
		taken *lockcore.NotAcquiredError
		few   *lockcore.NoQuorumError
		lost  *lockcore.LostError
		kept  *lockcore.NotReleasedError
	)
	switch {
	case errors.Is(err, lockcore.ErrReleaseUnconfirmed):
		return failure{code: exit.NoQuorum, outcome: outcomeNotReleased, sentence: fmt.Sprintf(
			"the lock on %s was gone after a short outage: either its release got no reply, or it was lost before that",
			text.Argument(resource))}
	case errors.As(err, &lost):
		return failure{
			code:     exit.NotThere,
			outcome:  outcomeLost,
			holder:   lossHolder(lost),
			sentence: fmt.Sprintf("the lock on %s was lost: %s", text.Argument(resource), l.loss(lost)),
		}
	case errors.As(err, &kept):
		f := l.nodeFailure(kept.Nodes, exit.NoQuorum, outcomeNotReleased)
		f.sentence = fmt.Sprintf("the lock on %s could not be released: %s",
			text.Argument(resource), l.reasons(kept.Nodes))
		f.sentence += l.aclHint(kept)
		f.sentence += l.timeoutHint(kept)
		return f
	case errors.As(err, &few):
		return l.noQuorum(resource, few)
	case errors.As(err, &taken):
		return l.notAcquired(resource, taken)
	case errors.Is(err, lockcore.ErrExpiredDuringAcquire):
		return failure{
			code:    exit.NoQuorum,
			outcome: outcomeNoQuorum,
			sentence: fmt.Sprintf("the lock on %s expired while it was being acquired; use a longer --ttl",
				text.Argument(resource)),
		}
	}
	if wrong, ok := strings.CutPrefix(err.Error(), libraryPrefix); ok {
		return failure{code: exit.Usage, sentence: wrong}
	}
	return failure{code: exit.Failure, outcome: outcomeFailed, sentence: l.secrets.Redact(err.Error())}
}

// noQuorum says why too few nodes have granted or confirmed the lock.
func (l *Locker) noQuorum(resource string, few *lockcore.NoQuorumError) failure {
	f := l.nodeFailure(few.Nodes, exit.NoQuorum, outcomeNoQuorum)
	switch {
	case few.ShowsOtherNodeList():
		f.sentence = fmt.Sprintf("cannot acquire %s: %s", text.Argument(resource), l.reasons(few.Nodes))
	case f.code == exit.NoNode && l.knowsClusterPrimary(resource):
		f.sentence = fmt.Sprintf("the cluster's primary for %s is unreachable: %s; restore it, or retry after a failover",
			text.Argument(resource), l.reasons(few.Nodes))
	case f.code == exit.NoNode:
		f.sentence = "no node reachable: " + l.reasons(few.Nodes)
	case f.code == exit.Refused:
		f.sentence = "no node accepts the lock: " + l.reasons(few.Nodes) + l.aclHint(few)
	case l.onCluster():
		f.sentence = fmt.Sprintf("the cluster rejects %s: %s", text.Argument(resource), l.reasons(few.Nodes))
	case few.Of == 1 && onlyQuarantine(few):
		f.sentence = fmt.Sprintf("cannot acquire %s: %s; retry after that", text.Argument(resource), l.quarantine(few))
	case few.Of == 1:
		f.sentence = fmt.Sprintf("the only node rejects %s: %s", text.Argument(resource), l.reasons(few.Nodes))
	case onlyQuarantine(few):
		f.sentence = fmt.Sprintf("no quorum for %s: %s", text.Argument(resource), l.quarantine(few))
	default:
		what := "replied"
		if few.Answered() > few.Reached {
			what = fmt.Sprintf("replied but %d can vote", few.Reached)
		}
		if few.LacksWitnesses() { // before the nodes' countdowns, which suggest waiting
			what += ", and no quarantine ends until more nodes reply, whatever time is left, so restore those that are down"
		}
		f.sentence = fmt.Sprintf("no quorum for %s: need %d of %d nodes, %d %s; %s",
			text.Argument(resource), few.Need, few.Of, few.Answered(), what, l.reasons(few.Nodes))
	}
	f.sentence += l.timeoutHint(few)
	return f
}

// aclHint ends the message of an error that an ACL has caused, and is "" for any other.
func (l *Locker) aclHint(err error) string {
	if !FailedWith(err, node.Forbidden) {
		return ""
	}
	return "; " + l.ACLCommand + " prints the required permissions"
}

// timeoutHint ends the message of an error in which a node has timed out, and is "" for any other.
func (l *Locker) timeoutHint(err error) string {
	switch {
	case !FailedWith(err, node.TimedOut):
		return ""
	case l.limitedByTTL:
		return "; if the link or the server is only slow, raise --ttl, since a node must reply within half of it"
	}
	return "; if the link or the server is only slow, raise --timeout"
}

func (l *Locker) onCluster() bool { return len(l.nodes) == 1 && l.nodes[0].Topology() == node.Cluster }

// knowsClusterPrimary reports whether a cluster has named the primary of a resource. Some server has then
// replied, although the lock core counts the whole cluster as one unreachable node.
func (l *Locker) knowsClusterPrimary(resource string) bool {
	return l.onCluster() && l.nodes[0].KnownServerFor(lockcore.Key(l.prefix, resource)) != nil
}

// FailedWith reports whether some node's part in an error of the lock core is of a kind.
func FailedWith(err error, kind node.Kind) bool {
	var nodes []lockcore.NodeError
	if few, ok := errors.AsType[*lockcore.NoQuorumError](err); ok {
		nodes = few.Nodes
	} else if kept, ok := errors.AsType[*lockcore.NotReleasedError](err); ok {
		nodes = kept.Nodes
	}
	return slices.ContainsFunc(nodes, func(n lockcore.NodeError) bool { return node.Classify(n.Err) == kind })
}

// notAcquired says who holds the lock, and for how long.
func (l *Locker) notAcquired(resource string, e *lockcore.NotAcquiredError) failure {
	f := failure{
		code:     exit.NotAcquired,
		outcome:  outcomeNotAcquired,
		holder:   &stepHolderJSON{Owner: document.Text(e.Owner)},
		sentence: "not acquired: " + l.heldBy(resource, e),
	}
	if e.Remaining >= 0 {
		f.holder.TTLMS = new(e.Remaining.Milliseconds())
	}
	return f
}

// heldBy describes what is in the way of an acquisition.
func (l *Locker) heldBy(resource string, e *lockcore.NotAcquiredError) string {
	who := text.Clean(e.Owner)
	switch {
	case e.Holder == "" && e.Votes > 0:
		who = "several clients at once"
	case e.Owner == "":
		who = "a client of another library"
	}
	left := text.Safe("with no TTL")
	if e.Remaining >= 0 {
		left = "expiring within " + text.Bound(e.Remaining) + " unless renewed"
	}

	key := lockcore.Key(l.prefix, resource)
	if e.Owner == lockcore.DoubtOwner {
		options := append([]string{"--owner", e.Owner}, l.forRelease...)
		return fmt.Sprintf("%s is in doubt since a restart, because an earlier holder may still have it, %s; if none is running, use: %s",
			text.Argument(resource), left, cmdutil.ShellCommand("release", []string{key}, options...))
	}
	if e.Type != "" {
		return fmt.Sprintf("%s is %s, which may be another library's lock or data, %s; check with: %s",
			text.Argument(key), typeWords(e.Type), left, cmdutil.ShellCommand("get", []string{key}, l.repeated...))
	}
	return fmt.Sprintf("%s is held by %s, %s", text.Argument(resource), who, left)
}

func typeWords(kind string) text.Safe {
	switch kind {
	case "zset":
		return "a sorted set"
	case "list", "set", "hash", "stream":
		return "a " + text.Clean(kind)
	}
	return "a value of type " + text.CleanMax(kind, 40)
}

func lossHolder(e *lockcore.LostError) *stepHolderJSON {
	t, ok := lockcore.ParseToken(e.Holder)
	if !ok {
		return nil
	}
	return &stepHolderJSON{Owner: document.Text(t.Owner)}
}

// loss says why a lock was lost, after "is lost: ".
func (l *Locker) loss(e *lockcore.LostError) string {
	why := e.Reason.Text()
	if t, ok := lockcore.ParseToken(e.Holder); ok {
		why = string(text.Clean(t.Owner)) + " holds it"
	}
	if len(e.Nodes) > 0 {
		why += ": " + l.reasons(e.Nodes)
	}
	return why
}

// nodeFailure chooses the failure for nodes that gave no usable answer: NoNode if
// none was reached, Refused if all that were reached refused us, else the given
// one.
func (l *Locker) nodeFailure(nodes []lockcore.NodeError, code int, outcome string) failure {
	unreached := 0
	refused := 0
	for _, n := range nodes {
		switch node.Classify(n.Err) {
		case node.Unreachable:
			if _, ok := errors.AsType[*lockcore.QuarantineError](n.Err); !ok {
				unreached++
			}
		case node.TimedOut:
			unreached++
		case node.Unauthorized, node.Forbidden, node.Replica:
			refused++
		}
	}
	switch {
	case unreached == len(l.nodes):
		return failure{code: exit.NoNode, outcome: outcomeNoNode}
	case refused > 0 && refused+unreached == len(l.nodes):
		return failure{code: exit.Refused, outcome: outcomeRefused}
	}
	return failure{code: code, outcome: outcome}
}

// reasons lists nodes with their addresses and why they do not count. Successive nodes with one reason share it.
func (l *Locker) reasons(nodes []lockcore.NodeError) string {
	var parts []string
	for len(nodes) > 0 {
		var names []string
		_, shared := l.nameAndReason(nodes[0])
		for ; len(nodes) > 0; nodes = nodes[1:] {
			name, reason := l.nameAndReason(nodes[0])
			if reason != shared {
				break
			}
			names = append(names, name)
		}
		// Redacted first: once it is escaped, a password may not be found.
		clean := func(s string) string {
			return string(text.CleanMax(cmdutil.WithOptionHint(l.secrets.Redact(s)), 500))
		}
		parts = append(parts, clean(strings.Join(names, ", "))+" "+clean(shared))
	}
	return strings.Join(parts, "; ")
}

// nameAndReason returns a node's name with its address, which in a cluster is that of the server that failed.
func (l *Locker) nameAndReason(n lockcore.NodeError) (name, reason string) {
	name = n.Node
	server := node.ServerOf(n.Err)
	reason = strings.TrimPrefix(strings.TrimPrefix(n.Error(), name+" ("+server+"): "), name+": ")
	known := slices.IndexFunc(l.nodes, func(one *node.Node) bool { return one.Name() == name })
	if server == "" && known >= 0 {
		server = l.nodes[known].Addr()
	}
	if server != "" {
		name += " (" + server + ")"
	}
	if node.Classify(n.Err) == node.Unauthorized {
		reason += l.loginHint
	}
	return name, reason
}
