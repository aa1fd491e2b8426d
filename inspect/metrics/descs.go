package metrics

import "github.com/prometheus/client_golang/prometheus"

const (
	namespace  = "dlock"
	labelGroup = "group"
	labelNode  = "node"
)

// described are all metrics below, for Describe.
var described []*prometheus.Desc

func desc(name, help string, labels ...string) *prometheus.Desc {
	d := prometheus.NewDesc(namespace+"_"+name, help, labels, nil)
	described = append(described, d)
	return d
}

// The names, labels and meanings of the metrics are part of what dlock promises.
var (
	descBlind     = desc("snapshot_blind", "1 if locks that are held may be missing from the counts: too few nodes answer, or the first scan is not over.")
	descComplete  = desc("snapshot_complete", "1 if all nodes answered and were scanned to the end.")
	descLastLook  = desc("last_look_timestamp_seconds", "When the newest look at the nodes ended, of which all other metrics are.")
	descInterval  = desc("look_interval_seconds", "Time between two looks.")
	descAnswerAge = desc("oldest_answer_age_seconds", "How old the oldest answer about a lock is, where there are too many to ask about all in each look; else 0.")
	descPasses    = desc("scan_passes_total", "Complete scans of all nodes that answer.")
	descKeys      = desc("scan_keys", "Names that matched in the last scan, on the node that has most.")
	descPending   = desc("scan_pending_locks", "Locks that were found and not asked about yet, so that they are not counted.")

	descEvents       = desc("events_total", "What happened to locks and nodes, by kind, as far as it was seen; gap means that no samples were taken for a while.", "kind")
	descEventsMissed = desc("events_missed_total", "Events that came too fast to be counted by kind.")

	descTarget      = desc("target_info", "What the nodes are to one another: single, redlock, cluster or sentinel.", "topology")
	descNodes       = desc("nodes", "Configured nodes, and of a cluster the primaries that serve slots.")
	descNodesUp     = desc("nodes_up", "Nodes that answer.")
	descNodesNeeded = desc("nodes_needed", "Nodes that must answer for all locks to be seen and taken: the quorum, and of a cluster all.")

	descNodeInfo     = desc("node_info", "A node's address, state (up, down, denied, replica or pending), role, version and maxmemory-policy.", labelNode, "addr", "state", "role", "version", "eviction")
	descNodeUp       = desc("node_up", "1 if the node answered the last look.", labelNode)
	descNodeAnswer   = desc("node_last_answer_timestamp_seconds", "When the node answered last.", labelNode)
	descNodeRTT      = desc("node_round_trip_seconds", "Shortest round trip of the last look.", labelNode)
	descNodeOffset   = desc("node_clock_offset_seconds", "The node's clock minus that of the exporter.", labelNode)
	descNodeLocks    = desc("node_locks", "Lock keys on the node.", labelNode)
	descNodeReplicas = desc("node_replicas", "Replicas that are connected to the node.", labelNode)
	descNodeLag      = desc("node_replica_lag_seconds", "Since when the replica that is furthest behind has confirmed nothing.", labelNode)
	descNodeCommands = desc("node_look_commands", "Commands that the last look sent to the node.", labelNode)
	descNodeLook     = desc("node_look_seconds", "How long the last look at the node took on the wire.", labelNode)
	descNodeDenied   = desc("node_denied_commands", "Commands that the node does not permit the exporter's user, so that what they would tell is not known.", labelNode)

	descLocks      = desc("locks", "Locks by group of names and state: held, split, partial or unknown.", labelGroup, "state")
	descFlagged    = desc("locks_flagged", "Locks by group of names and flag: no-expiry, stuck, expiring, degraded or leftover.", labelGroup, "flag")
	descBlocking   = desc("locks_blocking", "Locks that are stuck while somebody is known to wait for them.", labelGroup)
	descSilent     = desc("locks_silent", "Locks whose holder has stopped renewing, or that are stuck without a renewal.", labelGroup)
	descWaiters    = desc("waiters", "Who waits for locks, where their library records it.", labelGroup)
	descOldestHold = desc("oldest_hold_seconds", "For how long the lock has been held at least that has been held longest.", labelGroup)
	descFindings   = desc("findings", "Findings by id, severity (high, medium or low), and whether they are about locks or nodes; dlock doctor tells them in full.", "id", "severity", "about")
)
