package redis

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// maxClusterNodesBytes bounds what is parsed of a reply to CLUSTER NODES.
const maxClusterNodesBytes = 1 << 18

// clearInfo resets the facts that come only from INFO, so that a field missing from the next reply does not keep its
// old value.
func clearInfo(f *evidence.Facts) {
	f.Version = ""
	f.RunID = ""
	f.ReplID = ""
	f.Cluster = false

	f.ReplOffset = evidence.Maybe[int64]{}
	f.FormerReplID = ""
	f.FormerReplEnd = 0

	f.Loading = false
	f.Promoted = false
	f.Paused = false
	f.Saving = false
	f.Uptime = evidence.Maybe[time.Duration]{}
	f.Lag = evidence.Maybe[time.Duration]{}

	f.Replicas = evidence.Maybe[int]{}
	f.Good = evidence.Maybe[int]{}
	f.Peers = nil

	f.MaxMemory = evidence.Maybe[int64]{}
	f.UsedMemory = evidence.Maybe[int64]{}
	f.Evicted = evidence.Maybe[int64]{}
	f.Evictable = evidence.Maybe[int64]{}
	f.OOMErrors = evidence.Maybe[int64]{}
	f.AOFSize = evidence.Maybe[int64]{}
	f.Expired = evidence.Maybe[int64]{}
	f.CachedScripts = evidence.Maybe[int64]{}
	f.Databases = nil

	f.AOF = evidence.Maybe[bool]{}
	f.SaveFailed = false
	f.AppendFailed = false
}

// readInfo parses a reply to INFO. The text is untrusted, and malformed fields are ignored.
func readInfo(f *evidence.Facts, text string) {
	valkey := ""
	uncounted := int64(0)
	var past lineage
	var replicas []evidence.Peer
	var databases []evidence.Database
	counts := map[string]*evidence.Maybe[int64]{
		"maxmemory": &f.MaxMemory, "used_memory": &f.UsedMemory, "aof_current_size": &f.AOFSize,
		"evicted_keys": &f.Evicted, "expired_keys": &f.Expired, "master_repl_offset": &f.ReplOffset,
		"number_of_cached_scripts": &f.CachedScripts,
	}

	// INFO omits the line for an empty database or an error that never occurred. So if the section is present, a
	// missing line means a count of zero.
	f.Evictable.Known = strings.Contains(text, "# Keyspace")
	f.OOMErrors.Known = strings.Contains(text, "# Errorstats")

	for name, value := range node.InfoFields(text) {
		if count := counts[name]; count != nil {
			if n, ok := nonNegative(value); ok {
				*count = evidence.Known(n)
			}
			continue
		}
		switch name {
		case "valkey_version":
			valkey = value
		case "errorstat_OOM":
			f.OOMErrors = countIn(value, "count")
		case "mem_not_counted_for_evict":
			if n, ok := nonNegative(value); ok {
				uncounted = n
			}
		default:
			readInfoField(f, name, value)
			past.read(name, value)
			if db, ok := readDatabase(name, value); ok && len(databases) < maxDatabases {
				databases = append(databases, db)
				f.Databases = &databases
				withTTL := countIn(value, "expires")
				f.Evictable.Value += withTTL.Value
				f.Evictable.Known = f.Evictable.Known && withTTL.Known
			}
			if replica, lag, ok := readReplica(name, value); ok {
				replicas = append(replicas, replica)
				f.Peers = &replicas
				f.Lag = evidence.Known(max(lag, f.Lag.Value))
			}
		}
	}

	f.Promoted = f.Role == "master" && past.wasReplica()
	f.FormerReplID = past.inherited
	f.FormerReplEnd = past.forked
	if valkey != "" {
		f.Version = valkey
	}
	if f.UsedMemory.Known {
		f.UsedMemory.Value = max(0, f.UsedMemory.Value-uncounted)
	}
}

// countIn reads one count of a value such as keys=5,expires=2.
func countIn(value, name string) evidence.Maybe[int64] {
	for part := range strings.SplitSeq(value, ",") {
		number, isNamed := strings.CutPrefix(part, name+"=")
		n, ok := nonNegative(number)
		if isNamed && ok {
			return evidence.Known(n)
		}
	}
	return evidence.Maybe[int64]{}
}

// readInfoField parses one of the fields of INFO whose meaning does not depend on other fields.
func readInfoField(f *evidence.Facts, name, value string) {
	switch name {
	case "redis_version":
		f.Version = value
	case "run_id":
		f.RunID = value
	case "uptime_in_seconds":
		if n, ok := nonNegative(value); ok && n < int64(maxTTL/time.Second) {
			f.Uptime = evidence.Known(time.Duration(n) * time.Second)
		}
	case "cluster_enabled":
		f.Cluster = value == "1"
	case "master_replid":
		f.ReplID = value
	case "role":
		if f.Role == "" {
			f.Role = map[string]string{"master": "master", "slave": "replica", "replica": "replica"}[value]
		}
	case "loading", "async_loading":
		f.Loading = f.Loading || value == "1"
	case "rdb_bgsave_in_progress", "aof_rewrite_in_progress", "module_fork_in_progress":
		f.Saving = f.Saving || value == "1"
	case "master_link_status":
		f.Behind = f.Behind || value == "down"
	case "connected_slaves":
		if n, ok := nonNegative(value); ok && n < 1<<20 {
			f.Replicas = evidence.Known(int(n))
		}
	case "min_slaves_good_slaves":
		if n, ok := nonNegative(value); ok && n < 1<<20 {
			f.Good = evidence.Known(int(n))
		}
	case "maxmemory_policy":
		f.Eviction = value
	case "paused_actions":
		f.Paused = value == "write" || value == "all"
	case "aof_enabled":
		f.AOF = evidence.Known(value != "0")
	case "rdb_last_load_keys_loaded":
		f.LoadedNoKeys = value == "0"
	case "rdb_last_bgsave_status":
		f.SaveFailed = value == "err"
	case "aof_last_write_status":
		f.AppendFailed = value == "err"
	}
}

func nonNegative(value string) (n int64, ok bool) {
	n, err := strconv.ParseInt(value, 10, 64)
	return n, err == nil && n >= 0
}

// readFlushes parses a reply to INFO commandstats, which omits commands that were never called.
func readFlushes(reply any) evidence.Maybe[evidence.Flushes] {
	text, _ := reply.(string)
	calls := func(command string) int64 {
		_, rest, _ := strings.Cut(text, "cmdstat_"+command+":calls=")
		number, _, _ := strings.Cut(rest, ",")
		n, _ := readInt(number)
		return n
	}
	return evidence.Maybe[evidence.Flushes]{
		Value: evidence.Flushes{All: calls("flushall"), DB: calls("flushdb")},
		Known: strings.Contains(text, "cmdstat_"),
	}
}

// lineage is the replication history in INFO.
type lineage struct {
	inherited   string // the replication id under which the data was written before, "" for none
	neverSynced bool   // the server has received no byte from a primary; only Redis 7 and later report this
	forked      int64  // the replication offset at which the current replication ID has replaced the inherited ID
	backlog     int64  // the offset at which the backlog begins
}

func (l *lineage) read(name, value string) {
	switch name {
	case "master_replid2":
		if len(value) == 40 && strings.Trim(value, "0") != "" {
			l.inherited = value
		}
	case "total_net_repl_input_bytes":
		l.neverSynced = value == "0"
	case "second_repl_offset":
		l.forked, _ = readInt(value)
	case "repl_backlog_first_byte_offset":
		l.backlog, _ = readInt(value)
	}
}

// wasReplica reports whether a primary used to be a replica and was promoted, rather than restarted. A promoted server
// has an inherited replication ID, but from Redis 7 on, so does a primary that restarts from its own snapshot.
// A second sign is therefore required. Either INFO counts bytes received from a primary, or the replication backlog is
// older than the current replication ID. The backlog is needed because CONFIG RESETSTAT clears the count of bytes.
func (l *lineage) wasReplica() bool {
	hasOlderBacklog := 0 < l.backlog && l.backlog < l.forked
	return l.inherited != "" && (!l.neverSynced || hasOlderBacklog)
}

// readReplica parses a line such as slave0:ip=10.0.0.2,port=6379,state=online,offset=42,lag=1.
func readReplica(name, value string) (replica evidence.Peer, lag time.Duration, ok bool) {
	number, ok := strings.CutPrefix(name, "slave")
	if _, err := strconv.ParseUint(number, 10, 31); !ok || err != nil {
		return replica, 0, false
	}
	fields := make(map[string]string)
	for part := range strings.SplitSeq(value, ",") {
		field, text, _ := strings.Cut(part, "=")
		fields[field] = text
	}
	replica = evidence.Peer{
		Addr: net.JoinHostPort(fields["ip"], fields["port"]),
		Up:   evidence.Known(fields["state"] == "online"),
	}
	n, err := strconv.ParseInt(fields["lag"], 10, 64)
	return replica, time.Duration(n) * time.Second, err == nil && n >= 0 && n < int64(maxTTL/time.Second)
}

// readOpenSlots parses a reply to CLUSTER NODES. A server lists only its own migrations, in its
// "myself" line; without that line the result is nil.
func readOpenSlots(text string) *evidence.OpenSlots {
	text = text[:min(len(text), maxClusterNodesBytes)]
	var own *evidence.OpenSlots
	addrs := make(map[string]string)
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) < 8 {
			continue
		}
		id := words[0]
		addrs[id], _, _ = strings.Cut(words[1], "@")
		if own != nil || !slices.Contains(strings.Split(words[2], ","), "myself") {
			continue
		}
		own = &evidence.OpenSlots{ID: id}
		for _, word := range words[8:] {
			if m, ok := readSlotMove(word); ok && len(own.Moves) < node.SlotCount {
				own.Moves = append(own.Moves, m)
			}
		}
	}

	if own != nil {
		for i := range own.Moves {
			own.Moves[i].Addr = addrs[own.Moves[i].Peer]
		}
	}
	return own
}

// readSlotMove parses [slot->-id] or [slot-<-id].
func readSlotMove(word string) (m evidence.SlotMove, ok bool) {
	inner, ok1 := strings.CutPrefix(word, "[")
	inner, ok2 := strings.CutSuffix(inner, "]")
	slot, peer, leaves := strings.Cut(inner, "->-")
	if !leaves {
		slot, peer, _ = strings.Cut(inner, "-<-")
	}
	n, err := strconv.Atoi(slot)
	isBracketed := ok1 && ok2
	isSlot := err == nil && n >= 0 && n < node.SlotCount
	if !isBracketed || !isSlot || peer == "" {
		return evidence.SlotMove{}, false
	}
	return evidence.SlotMove{Slot: n, Leaves: leaves, Peer: peer}, true
}
