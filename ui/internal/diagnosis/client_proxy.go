package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/who"
	"dlock/ui/internal/text"
)

// The traced address of a holder may be that of a proxy. A user who looks for the job on that host does not find it,
// and may take it for dead. This file warns of that.

// mayBeBehindProxy reports whether the holder and all waiters connect from the same host, which may then be a proxy. It
// is false if the servers and the holder all run on dlock's own machine, where a shared address is to be expected.
func (c explainedLock) mayBeBehindProxy() bool {
	holder := c.client().Traced.Addr
	isRemote := func(n inspect.NodeStatus) bool { return !isLocal(n.Addr) }
	allAreLocal := isLocal(holder) && !slices.ContainsFunc(c.Snapshot.Target.Nodes, isRemote)
	if holder == "" || allAreLocal || c.Lock.Traced == nil {
		return false
	}
	waits := c.Lock.Traced.Waits
	isElsewhere := func(w inspect.TracedWait) bool { return hostOf(w.Addr) != hostOf(holder) }
	return len(waits) > 0 && !slices.ContainsFunc(waits, isElsewhere)
}

func hostOf(addr string) string { return who.Client{Addr: addr}.Host() }

func isLocal(addr string) bool {
	host := hostOf(addr)
	isUnixSocket := host == addr // it has no port
	return isUnixSocket || slices.Contains([]string{"127.0.0.1", "::1", "localhost"}, host)
}

// proxyCaveat is the warning that precedes the advice to check the holder, or is "".
func (c explainedLock) proxyCaveat() text.Safe {
	if !c.mayBeBehindProxy() {
		return ""
	}
	return "The holder and its waiters share an address, which may be a proxy's." +
		onlyIf(c.Holder.Disconnected, " A proxy can close the idle connection of a running job.")
}
