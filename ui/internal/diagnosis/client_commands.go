package diagnosis

import (
	"slices"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file words the commands that a trace has seen on the named key.

// TracedCommands lists the traced commands on the named key, by host. It is "" without a named key or a trace, and if
// the verdict already says that there were none.
func (s *Survey) TracedCommands(v words.Voice) text.Safe {
	const mostHosts, mostKinds = 3, 3
	hasNothingToAdd := len(s.Commands) == 0 && (s.Traced == 0 || s.IsMissing())
	if s.Asked == nil || s.Literal != nil || hasNothingToAdd { // a trace counts commands only on the typed key
		return ""
	}
	var all text.Safe
	hosts := hostsOf(s.Commands)
	for _, host := range hosts[:min(len(hosts), mostHosts)] {
		sent := slices.DeleteFunc(slices.Clone(s.Commands), func(c trace.CommandCount) bool { return c.Host != host })
		var kinds text.Safe
		for _, c := range sent[:min(len(sent), mostKinds)] {
			remark := onlyIf(c.Scripted, " (script)") + onlyIf(c.IsEmptyCall(), " (ran nothing)")
			kinds = words.Join(", ", kinds, text.Count(c.Count)+" "+text.Clean(c.Name)+remark)
		}
		if len(sent) > mostKinds {
			kinds += " and others"
		}
		name := text.Clean(host)
		if host == "" {
			name = "unknown host"
		}
		all = words.Join("; ", all, name+": "+kinds)
	}
	switch {
	case len(hosts) == 0:
		all = "no command in " + text.Brief(s.Traced)
	case len(hosts) > mostHosts:
		all += "; and " + words.Plural(len(hosts)-mostHosts, "more host", "more hosts")
	}
	return onlyIf(s.Cause.Lock.ID.Key != s.Keys[0], "on "+v.Key(s.Keys[0])+", ") + all
}

func hostsOf(commands []trace.CommandCount) (hosts []string) {
	for _, c := range commands {
		hosts = append(hosts, c.Host)
	}
	return slices.Compact(hosts)
}

// renewingHosts counts the hosts that keep setting the TTL of the named key. It is 0 if the trace has seen only one
// such command in all, since that may have been a holder's last renewal.
func (r Run) renewingHosts() int {
	renewals := slices.DeleteFunc(slices.Clone(r.Commands), func(c trace.CommandCount) bool { return !c.Renews() })
	if len(renewals) == 1 && renewals[0].Count == 1 {
		return 0
	}
	return len(hostsOf(renewals))
}

// hasOnlyEmptyCalls reports whether each traced command on the named key is a script call that ran no command. That is
// how MONITOR shows the call of a script that the server does not have.
func (r Run) hasOnlyEmptyCalls() bool {
	isOther := func(c trace.CommandCount) bool { return !c.IsEmptyCall() }
	return len(r.Commands) > 0 && !slices.ContainsFunc(r.Commands, isOther)
}

// RecordMissing adds facts that polling does not collect about a missing named key: which other databases have the key,
// and whether waiters are queued for it. read is the result of [inspect.Inspector.Get] for the key.
func (s *Survey) RecordMissing(read inspect.Snapshot) {
	// Take read's list of databases only if it shows where the key is, since that list lacks the number of locks in
	// each database.
	if slices.ContainsFunc(read.Target.Databases, s.hasNamedKey) {
		s.Target.Databases = read.Target.Databases
		s.dropPairedDatabase()
	}
	s.RecordQueue(read)
	for _, l := range read.Locks {
		if l.Companion != nil { // the lock's queue key exists, which polling reports only after some seconds
			s.Asked.Lock = l
			s.Asked.missing = false
		}
	}
}

// withoutKey is the answer about a named key that was neither stored nor acquired.
func (c explainedLock) withoutKey() Answer {
	renewing := c.Run.renewingHosts()
	switch {
	case renewing > 0:
		return Answer{
			Sentence: c.key + " does not exist, but " +
				words.Plural(renewing, "host keeps", "hosts keep") + " renewing it.",
			Steps: []Step{{
				Kind: StepCheck,
				Advice: "If it is a lock, those clients work as its holders, and any other can acquire it. " +
					"Restart them, and make the code stop its work when a renewal finds no key.",
			}},
		}
	case c.Snapshot.Target.Store == dialect.ZooKeeper: // a free lock may leave its node behind
		return Answer{Sentence: c.key + " is not held: no client has a node at or under this path."}
	case stores.Of(c.Snapshot.Target.Store).SQL != 0:
		return Answer{Sentence: "No lock was seen with the key " + c.key +
			". A locked row or table is seen only while a client waits for it."}
	case c.Run.hasOnlyEmptyCalls():
		return Answer{
			Sentence: c.key + " does not exist. " + words.Plural(len(hostsOf(c.Run.Commands)), "host calls", "hosts call") +
				" a script with it, and no call was seen to run a command.",
			Steps: []Step{{
				Kind: StepCheck,
				Advice: "Search their logs for NOSCRIPT. A server loses its scripts in a restart or failover, " +
					"so the code must load them again after that error.",
			}},
		}
	case len(c.Run.Commands) > 0:
		return Answer{Sentence: c.key + " does not exist. Clients use it, but none was seen to acquire it" +
			c.butLittleTraced() + "."}
	case c.isLittleTraced():
		return Answer{Sentence: c.key + " does not exist now" + c.butLittleTraced() + ", so short holds may be missed."}
	}
	return Answer{Sentence: c.key + " does not exist, and no client was seen to use it."}
}
