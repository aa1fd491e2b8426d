package trace

import (
	"strings"

	"dlock/inspect/evidence"
)

// dlock reads a key with commands that applications send too, so only the connection shows whose read it is.

// OnlyInspects reports whether the command is one of those reads.
func (c Command) OnlyInspects() bool { return isInspection(strings.ToLower(c.Name)) }

func isInspection(name string) bool {
	switch name {
	case "pttl", "object", "memory", "getrange", "type", "hlen", "hgetall", "hscan", "hpttl",
		"zcard", "zrange", "zscan", "scard", "smembers", "sscan", "llen", "lrange":
		return true
	}
	return false
}

// isLookup reports whether dlock may send a command that waiters send too. It does so for the keys that belong to
// a lock, such as the record that it guards.
func isLookup(name string) bool {
	switch name {
	case "get", "mget", "exists", "strlen", "hget", "hmget", "hstrlen", "sismember", "zscore", "zmscore", "zcount",
		"zrangebyscore", "lpos", "xlen", "xrange", "dump":
		return true
	}
	return false
}

// ownReads keeps the reads of one key that may be dlock's, until the server has listed their connections.
type ownReads struct {
	byConnection map[string]map[string]int // by address and command
	// lookups are dlock's only if their connection is known to be.
	lookups map[string]map[string]int
	// pollers are the hosts that have read the key's TTL, as dlock does in each poll.
	pollers map[string]bool
}

// take reports whether a command may be dlock's.
func (o *ownReads) take(l line) bool {
	reads := o.byConnection[l.source]
	isFallback := l.name == "get" && reads != nil // where dlock may not send GETRANGE
	mayGuardRelease := l.name == "watch"
	if !isInspection(l.name) && !isFallback && !mayGuardRelease {
		return false
	}
	if o.byConnection == nil {
		o.byConnection = make(map[string]map[string]int)
		o.pollers = make(map[string]bool)
	}
	if reads == nil {
		if len(o.byConnection) >= maxCached {
			return true
		}
		reads = make(map[string]int)
		o.byConnection[strings.Clone(l.source)] = reads
	}
	reads[strings.Clone(l.name)]++
	if l.name == "pttl" && reads["pttl"] == 1 {
		o.pollers[parseClient(strings.Clone(l.source)).host] = true
	}
	return true
}

// takeLookup reports whether it has kept such a command.
func (o *ownReads) takeLookup(l line) bool {
	isFull := o.lookups[l.source] == nil && len(o.lookups) >= maxCached
	if !isLookup(l.name) || isFull {
		return false
	}
	if o.lookups == nil {
		o.lookups = make(map[string]map[string]int)
	}
	if o.lookups[l.source] == nil {
		o.lookups[strings.Clone(l.source)] = make(map[string]int)
	}
	o.lookups[l.source][strings.Clone(l.name)]++
	return true
}

// ofOtherClients counts the reads that are not dlock's. A connection that the server does not list is taken for dlock's
// if its host polls the key.
func (o *ownReads) ofOtherClients(isDlock func(addr string) evidence.Maybe[bool]) map[Command]int {
	counts := make(map[Command]int)
	count := func(addr string, reads map[string]int, isDlockIfUnlisted bool) {
		var listed evidence.Maybe[bool]
		if isDlock != nil {
			listed = isDlock(addr)
		}
		inspections := o.byConnection[addr]
		isInspector := inspections["object"]+inspections["memory"] > 0 // another dlock may lack the permission to name itself
		if listed.Value || isInspector || !listed.Known && isDlockIfUnlisted {
			return
		}
		for name, n := range reads {
			counts[Command{Host: parseClient(addr).host, Name: strings.ToUpper(name)}] += n
		}
	}
	for addr, reads := range o.byConnection {
		count(addr, reads, o.pollers[parseClient(addr).host])
	}
	for addr, reads := range o.lookups {
		count(addr, reads, false)
	}
	return counts
}
