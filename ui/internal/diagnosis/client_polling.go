package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Some clients wait for a lock by repeating a command such as GET or INCR. A trace cannot count those commands as
// attempts, since dashboards, holders and counters send them too. This file finds the hosts that send them to the named
// key. An answer mentions these polling hosts as possible waiters, but the lock's status stays the same.

// repeatedly is how often a command must be seen before its sender is taken to be in a loop.
const repeatedly = 3

// countsCommandsOn reports whether the trace has counted all commands on this lock. It does so only for the key that
// the user has typed.
func (w Writer) countsCommandsOn(c Case) bool {
	return w.Run.Literal == nil && slices.Contains(w.Run.Keys, c.Lock.ID.Key)
}

// commandsOn returns the commands that the trace has counted on the lock's key. It is nil unless the user has typed
// that key, the lock is held, and the key does not look like data.
func (w Writer) commandsOn(c Case) []trace.CommandCount {
	if !w.countsCommandsOn(c) || c.Lock.State != inspect.Held || c.looksLikeData() {
		return nil
	}
	return w.Run.Commands
}

func isRead(c trace.CommandCount) bool {
	return slices.Contains([]string{"EXISTS", "GET", "MGET", "PTTL", "TTL"}, c.Name)
}

// isRewrite reports whether a command is INCR, INCRBY or GETSET. A client that tries to acquire a lock with one of
// these changes the stored value even if it does not get the lock.
func isRewrite(c trace.CommandCount) bool { return isIncrement(c) || c.Name == "GETSET" }

func isIncrement(c trace.CommandCount) bool { return c.Name == "INCR" || c.Name == "INCRBY" }

// mayChangeHolder reports whether a command might acquire or release the lock. It is true unless the command is known
// to do neither, as for GET or EXPIRE.
func mayChangeHolder(c trace.CommandCount) bool {
	return !isRead(c) && !isRewrite(c) && !c.Renews() && !c.OnlyInspects() && c.Name != "WATCH" && !c.IsEmptyCall()
}

// pollingHosts lists the hosts that keep reading or rewriting the key, as with GET or INCR. A holder often reads the
// key just before it renews, acquires or releases the lock, so one read is subtracted from a host's count for each such
// command that it sent.
func (w Writer) pollingHosts(c Case) []string {
	commands := w.commandsOn(c)
	if len(commands) == 0 {
		return nil
	}
	holder := hostOf(c.client().Traced.Addr)
	reads := make(map[string]int)
	rewrites := make(map[string]int)
	for _, sent := range commands {
		checksOwnToken := sent.Name == "GET" && sent.Host == holder
		switch {
		case isRead(sent) && !sent.Scripted && !checksOwnToken: // package trace already interprets scripts
			reads[sent.Host] += sent.Count
		case isRewrite(sent):
			rewrites[sent.Host] += sent.Count
		case sent.Renews():
			reads[sent.Host] -= sent.Count
		case mayChangeHolder(sent):
			reads[sent.Host] -= sent.Count
			rewrites[sent.Host] -= sent.Count
		}
	}
	return slices.DeleteFunc(hostsOf(commands), func(host string) bool {
		return max(reads[host], rewrites[host]) < repeatedly
	})
}

func (w Writer) hasPollingHosts(c Case) bool { return len(w.pollingHosts(c)) > 0 }

// missesPollingHosts reports whether polling hosts would go unseen, because the user typed only a part of the lock's
// key.
func (c explainedLock) missesPollingHosts() bool { return c.Run.Literal != nil && c.Lock.OnRedis() }

// possibleWaiters counts the polling hosts for the evidence, or is "" if there are none.
func (c explainedLock) possibleWaiters() text.Safe {
	hosts := len(c.pollingHosts(c.Case))
	return onlyIf(hosts > 0, "possibly ("+words.Plural(hosts, "host keeps", "hosts keep")+" polling the key)")
}
