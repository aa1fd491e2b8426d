package judge

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/timetext"
)

// This file has the findings about one Redis server: rejected writes, memory, persistence and version.

// writes adds findings for conditions that make a server reject writes, which reads alone would not reveal.
func (d DeploymentFacts) writes(s ServerFacts, one addOne) {
	f := s.Facts
	if f.Role == "replica" {
		return
	}
	if f.Paused {
		one(evidence.FindingPaused, High,
			"has paused writes (CLIENT PAUSE, a failover or a shutdown): clients that acquire, renew or release a lock there are blocked.",
			"Wait for the pause to end, or end a CLIENT PAUSE with CLIENT UNPAUSE.")
	}

	tooFewReplicas := f.Good.Value == 0
	if f.MinReplicas.Known {
		tooFewReplicas = f.Good.Value < f.MinReplicas.Value
	}
	if f.Good.Known && tooFewReplicas {
		need := "min-replicas-to-write requires"
		if f.MinReplicas.Known {
			need = fmt.Sprintf("the %d required by min-replicas-to-write", f.MinReplicas.Value)
		}
		one(evidence.FindingNoReplicas, High,
			fmt.Sprintf("rejects writes (NOREPLICAS): %d %s in sync, fewer than %s, so no lock can be acquired, "+
				"renewed or released there.", f.Good.Value, plural(f.Good.Value, "replica is", "replicas are"), need),
			"Restore the replicas, or lower min-replicas-to-write."+s.whereToSet())
	}

	const checkDisk = "Check its log; usually the disk is full or not writable."
	blocked := f.SaveBlocksWrites()
	switch {
	case blocked.Value || f.AppendFailed:
		what := "its last snapshot"
		if !blocked.Value {
			what = "its append-only file"
		}
		one(evidence.FindingMisconf, High,
			"rejects writes (MISCONF): "+what+" could not be written, so no lock can be acquired, renewed or released there.",
			checkDisk)
	case !blocked.Known:
		one(evidence.FindingMisconf, Medium,
			"may reject writes (MISCONF), as Redis does by default: its last snapshot could not be written.",
			checkDisk+" Allow PING or CONFIG GET so that dlock can confirm this.")
	}
}

// memory adds the findings about a server that is short of memory or may evict keys.
func (d DeploymentFacts) memory(s ServerFacts, one addOne) {
	f := s.Facts
	limited := f.MaxMemory.Known && f.MaxMemory.Value > 0
	full := limited && f.UsedMemory.Known && f.UsedMemory.Value >= f.MaxMemory.Value
	if full && f.Role != "replica" && cannotMakeRoom(f) {
		unless := ""
		if f.Eviction != "noeviction" {
			unless = " unless keys are evicted"
		}
		one(evidence.FindingOutOfMemory, High,
			fmt.Sprintf("uses %d of %d bytes and rejects writes that need more (OOM): no lock can be acquired there%s. "+
				"Held locks can still be released, and renewed by PEXPIRE but not by SET.",
				f.UsedMemory.Value, f.MaxMemory.Value, unless),
			"Free memory or raise maxmemory."+s.whereToSet())
	}

	if f.Eviction == "" || f.Eviction == "noeviction" {
		return
	}
	which := "any key"
	if strings.HasPrefix(f.Eviction, "volatile") {
		which = "keys with a TTL, including locks"
	}
	severity := High
	when := "when memory is full"
	if distant := distantEviction(f); distant != "" {
		severity = Low
		when = distant
	}
	text := fmt.Sprintf("evicts %s (%s) %s: a lock can be evicted before it expires.", which, clip(f.Eviction), when)
	if f.Evicted.Known && f.Evicted.Value > 0 {
		text += fmt.Sprintf(" It has evicted %d so far.", f.Evicted.Value)
	}
	one(evidence.FindingEviction, severity, text,
		"Set maxmemory-policy noeviction, or keep locks on a dedicated server."+s.whereToSet())
}

// cannotMakeRoom reports whether a full server rejects writes. A cache is full all the time, and evicts before each write.
func cannotMakeRoom(f evidence.Facts) bool {
	const errorsCountFor = 30 * time.Second
	if !strings.HasPrefix(f.Eviction, "volatile") {
		return f.Eviction == "noeviction"
	}
	hasNewErrors := !f.OOMErrorsAt.IsZero() && f.At.Sub(f.OOMErrorsAt) < errorsCountFor
	return hasNewErrors || f.Evictable == evidence.Known[int64](0)
}

// persistence adds the finding that a restart would lose the server's locks.
func (d DeploymentFacts) persistence(s ServerFacts, one addOne) {
	if s.Facts.Forgets() {
		severity := Low
		quarantine := "; otherwise it grants locks again immediately."
		if d.Topology == evidence.Redlock {
			severity = Medium
			quarantine = ". If all clients use dlock, it is enough to restart the next node only when dlock doctor --probe reports no quarantine."
		}
		one(evidence.FindingNoPersistence, severity,
			"has persistence disabled (no AOF or RDB): a restart loses its locks, which can result in two holders.",
			"Set appendonly yes, or keep the node offline for the longest TTL after each restart"+quarantine)
	}
}

// restart adds the finding about a recent start of the server, and what that may have lost.
func (d DeploymentFacts) restart(s ServerFacts, one addOne, now time.Time) {
	f := s.Facts
	forgets := f.Forgets()
	at := f.At.Add(-f.Uptime.Value)
	ago := f.Uptime.Value
	seen := false
	longest := s.longest
	if !f.Restarted.IsZero() {
		at = f.Restarted
		if s.Lost.Known {
			longest = s.Lost.Value
		}
		ago = max(0, now.Sub(f.Restarted)) // the uptime is as old as the last INFO
		seen = ago < max(RestartShown, longest)
	}
	if !seen && (!f.Uptime.Known || ago >= max(RestartShown, longest)) {
		return
	}

	verb := "started"
	severity := Low
	result := ""
	lost := false
	possible := false
	if seen {
		verb = "restarted"
		severity = Medium
	}
	mayHaveHadLocks := s.Lost != evidence.Known[time.Duration](0)
	seenRecently := seen && ago < lossShown
	switch {
	case s.Forgot && !forgets && ago < max(lossShown, longest):
		severity = High
		result = " with data loss. Holders of the lost locks may still be running"
		lost = true
	case ago < longest:
		possible = true
		severity = Medium
		result = fmt.Sprintf(" and may have lost locks (TTLs are up to %s). Their holders may still be running",
			timetext.Bound(longest))
		if s.Lost.Known {
			result = " and may have lost locks. Their holders may still be running"
		}
		if forgets && seen { // otherwise it may be the server's first start
			severity = High
		}
	case forgets && seenRecently && mayHaveHadLocks:
		severity = High
		result = " with data loss: locks held at the time may have had two holders"
		lost = true
	}

	// The advice is true whether or not a loss is known, here or from the events of a lock.
	advice := "Check the jobs that held locks at the time: a job whose lock was lost may have run twice."
	if d.Topology == evidence.Redlock {
		advice = "After a restart with data loss, keep the node out of the quorum until the longest TTL has elapsed."
	}
	found := one(evidence.FindingRestarted, severity, verb+" "+humanAgo(ago)+result+".", advice)
	found.Undated = s.Name + " " + verb + result + "."
	found.At = happenedAt(at)
	found.Restart = seen || lost
	found.DataLoss = lost
	found.PossibleLoss = possible
}

// identity adds the findings about a server whose version or role does not fit its use.
func (d DeploymentFacts) identity(s ServerFacts, one addOne) {
	f := s.Facts
	if why := f.Partial(d.Topology); why != "" {
		id := evidence.FindingClusterShard
		advice := "Make the addresses that the cluster announces reachable, for example with --via, and allow CLUSTER SLOTS."
		switch {
		case f.Loading:
			id = evidence.FindingLoading
			advice = "Wait for it to finish loading, or check its log."
		case f.Behind:
			id = evidence.FindingOutOfStep
			advice = "Use the primary instead, or restore the link."
		case d.Topology == evidence.Redlock:
			advice = "If the nodes belong to one cluster, list them in one URL: redis+cluster://HOST1,HOST2."
		}
		one(id, High, why+".", advice)
	}
	switch {
	case olderThan(f.Version, 2, 8):
		one(evidence.FindingOldVersion, High, "runs version "+clip(f.Version)+", which does not support SCAN.",
			"Query keys by name, and upgrade the server to 6.0 or later.")
	case olderThan(f.Version, 5, 0):
		one(evidence.FindingOldVersion, Medium,
			"runs version "+clip(f.Version)+": dlock can inspect it, but its own locks do not work there.",
			"Upgrade the server to 6.0 or later.")
	case olderThan(f.Version, 6, 0):
		one(evidence.FindingOldVersion, Low, "runs version "+clip(f.Version)+", which dlock does not support.",
			"Upgrade the server to 6.0 or later.")
	}
}

// olderThan compares a version such as 7.0.15 with major.minor. It is false for a version of another form.
func olderThan(version string, major, minor int) bool {
	first, rest, _ := strings.Cut(version, ".")
	second, _, _ := strings.Cut(rest, ".")
	a, err1 := strconv.Atoi(first)
	b, err2 := strconv.Atoi(second)
	if err1 != nil || err2 != nil {
		return false
	}
	return a < major || a == major && b < minor
}

func refusalAdvice(word string) string {
	code, _, _ := strings.Cut(word, " ")
	switch code {
	case "LOADING":
		return "It is loading its data; wait for it to finish, or check its log."
	case "BUSY", "UNKILLABLE":
		return "A script is running too long; SCRIPT KILL or FUNCTION KILL stops one that has not written yet."
	case "CLUSTERDOWN":
		return "Too few cluster nodes are up, or some slots are not served; run redis-cli --cluster check HOST:PORT."
	case "MASTERDOWN":
		return "It is a replica that has lost its primary; use the primary instead."
	default:
		return "Check its log; clients get the same error."
	}
}

// ScriptingFindings returns the findings for nodes on which Lua scripts are missing or denied.
func ScriptingFindings(where map[evidence.Scripting][]string) []NodeFinding {
	var out []NodeFinding
	add := func(what evidence.Scripting, severity Severity, one, many, text, advice string) {
		if names := where[what]; len(names) > 0 {
			f := Finding{
				ID:       evidence.FindingNoScripts,
				Severity: severity,
				Text:     list(names) + " " + plural(len(names), one, many) + " " + text,
				Advice:   advice,
			}
			out = append(out, NodeFinding{f, names})
		}
	}
	add(evidence.ScriptsMissing, High, "lacks", "lack",
		"EVAL or EVALSHA: dlock and most libraries cannot lock or release there; a plain SET NX still works.",
		"Ask the provider to enable them, remove their rename-command lines from your own server, or keep locks on another server.")
	add(evidence.ScriptsDenied, High, "does", "do",
		"not permit this user to run scripts: as this user, dlock and most libraries cannot lock or release there.",
		"Grant the user EVAL and EVALSHA.")
	add(evidence.ScriptsUnsettled, Low, "does", "do",
		"not permit this user to run scripts: as this user, dlock and most libraries cannot lock or release there.",
		"That is fine for a read-only user; a user that acquires locks needs EVAL and EVALSHA.")
	return out
}
