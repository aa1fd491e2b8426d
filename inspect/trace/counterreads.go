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

// ownReads keeps the reads of one key that may be dlock's, until the server has listed their connections.
type ownReads struct {
	byConnection map[string]map[string]int // by address and command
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

// ofOtherClients counts the reads that are not dlock's. A connection that the server does not list is taken for dlock's
// if its host polls the key.
func (o *ownReads) ofOtherClients(isDlock func(addr string) evidence.Maybe[bool]) map[Command]int {
	counts := make(map[Command]int)
	for addr, reads := range o.byConnection {
		host := parseClient(addr).host
		var listed evidence.Maybe[bool]
		if isDlock != nil {
			listed = isDlock(addr)
		}
		isInspector := reads["object"]+reads["memory"] > 0 // another dlock may lack the permission to name itself
		if listed.Value || isInspector || !listed.Known && o.pollers[host] {
			continue
		}
		for name, n := range reads {
			counts[Command{Host: host, Name: strings.ToUpper(name)}] += n
		}
	}
	return counts
}
