package evidence

import "time"

// Topology is how the configured nodes relate to each other.
type Topology string

// The topologies. Single is one server; Redlock is several independent ones
// that vote; Cluster and Sentinel are deployments behind one URL.
const (
	Single   Topology = "single"
	Redlock  Topology = "redlock"
	Cluster  Topology = "cluster"
	Sentinel Topology = "sentinel"
)

// Facts are what a server reports about itself. A field that is missing or denied has its zero value.
type Facts struct {
	At    time.Time // of TIME, INFO and ROLE
	SetAt time.Time // of CONFIG

	Role    string // "master", "replica"
	Master  string // host:port that a replica follows
	Version string
	Clock   ClockReading
	Jump    time.Duration // the last step of its clock
	Jumped  time.Time     // when that was seen

	RunID     string
	Uptime    Maybe[time.Duration]
	Restarted time.Time // when the new run ID of a restart was first seen
	Replaced  time.Time // a time before the first reply with the last new run ID
	Cluster   bool
	ReplID    string
	Promoted  bool // a primary that was a replica
	Behind    bool // a replica whose link to its primary is down
	Loading   bool // it is loading its data, from disk or from its primary
	Replicas  Maybe[int]
	Lag       Maybe[time.Duration] // of the replica that is furthest behind
	Good      Maybe[int]           // replicas that count for min-replicas-to-write

	// FailedOver says that the last new run ID is that of a replica which took over the address.
	FailedOver bool
	ReplOffset Maybe[int64] // the bytes written under ReplID
	// The server has the writes under FormerReplID that precede the offset FormerReplEnd.
	FormerReplID  string
	FormerReplEnd int64

	Eviction         string
	MaxMemory        Maybe[int64] // from INFO, or else MaxMemorySetting
	MaxMemorySetting Maybe[int64] // from CONFIG GET; read only if INFO lacks it
	UsedMemory       Maybe[int64]
	Evicted          Maybe[int64]
	EvictedAt        time.Time    // when Evicted was last found to have risen
	Evictable        Maybe[int64] // the keys with a TTL, in all databases
	OOMErrors        Maybe[int64] // the commands that it has rejected for lack of memory
	OOMErrorsAt      time.Time    // when OOMErrors was last found to have risen
	Expired          Maybe[int64]
	ExpiredAt        time.Time // when Expired was first read, or last found to have changed
	Flushes          Maybe[Flushes]
	FlushedAfter     time.Time // the inspected database was last flushed between this reading
	FlushedBy        time.Time // and this one
	Paused           bool      // writes are paused; only Valkey reports that
	LoadedNoKeys     bool      // it has found no key in a snapshot since its start; only Redis 7 and later report that
	AOF              Maybe[bool]
	AOFSize          Maybe[int64]
	SaveFailed       bool
	AppendFailed     bool
	Save             Maybe[string]
	StopsOnSaveError Maybe[bool]
	PingMisconf      Maybe[bool] // it rejects PING with MISCONF; asked only if the settings leave that open
	MinReplicas      Maybe[int]
	Notifies         bool // it sends keyspace notifications
	NotifyFlags      Maybe[string]
	NoMonitor        bool       // it lacks or has rejected a command that a MONITOR sample needs
	NoConfig         bool       // it has no CONFIG command, as is usual on managed Redis
	OpenSlots        *OpenSlots // nil if unknown, or not in a cluster

	// Saving says that the server has a child process, as for BGSAVE, and so does not update idle times.
	// NotSavingAt is the last reading that showed none.
	Saving      bool
	NotSavingAt time.Time

	Databases *[]Database // those that have keys; nil if there is none or it is not known

	CachedScripts Maybe[int64] // 0 shows that no client of dlock has used this run

	Errors *ErrorCounts // of other clients, since the first reading; nil if no release or renewal may have failed

	Marker Marker
	Peers  *[]Peer // nil if none is known

	// For stores other than Redis: their own findings, or nil, and a clause after the server's name that
	// says why its list may lack locks ("is a standby").
	Remarks *[]Remark
	Lacks   string
}

// ErrorCounts has a server's error replies, for any key. It is immutable once it is shared.
type ErrorCounts struct {
	// ByCommand has those to the commands that can release or renew a lock, such as EVAL.
	ByCommand map[string]int64
	// ByCode has those to any command, by their first word, such as NOPERM. The words are raw bytes.
	ByCode map[string]int64
}

// Flushes counts the calls of FLUSHALL and FLUSHDB.
type Flushes struct{ All, DB int64 }

// Peer is a server behind a node: a replica of a Redis primary, or a member of etcd or ZooKeeper.
type Peer struct {
	Addr string      // raw bytes; "" for a member that is not in the URL
	Up   Maybe[bool] // unknown if it was not checked; a replica is up once it has the data
}

// Started is the earliest time at which the server can have started: uptime has whole seconds.
func (f Facts) Started() time.Time { return f.At.Add(-f.Uptime.Value - time.Second) }

// TookOverFrom reports whether the server is a replica of the one that had its address before, and not that
// server after a restart. The address may move just before the promotion, or just after the old primary has
// become a replica.
func (f Facts) TookOverFrom(before *Facts) bool {
	sameData := before.ReplID != "" && (f.FormerReplID == before.ReplID || f.ReplID == before.ReplID)
	ranBesidePrimary := f.ranBeside(before) && before.Role == "master"
	return sameData && (f.Promoted || ranBesidePrimary)
}

// IsSiblingOf reports whether the address has moved from a replica to another running server with the same data, as
// behind a load balancer. That is neither a restart nor a failover.
func (f Facts) IsSiblingOf(before *Facts) bool {
	sameData := before.ReplID != "" && f.ReplID == before.ReplID
	isOtherServer := f.RunID != before.RunID && f.ranBeside(before)
	return sameData && isOtherServer && before.Role == "replica" && !f.Promoted
}

// ranBeside reports whether the server was already running when the facts before were read.
func (f Facts) ranBeside(before *Facts) bool {
	return f.Uptime.Known && f.At.Add(-f.Uptime.Value+time.Second).Before(before.At)
}

// Forgets reports whether persistence is known to be off.
func (f Facts) Forgets() bool {
	noAOF := f.AOF.Known && !f.AOF.Value
	noSnapshots := f.Save.Known && f.Save.Value == ""
	return noAOF && noSnapshots
}

// Partial says why a reachable server may lack some keys, "" if no fact suggests that.
func (f *Facts) Partial(t Topology) string {
	switch {
	case f.Lacks != "":
		return f.Lacks
	case f.Loading:
		return "is still loading its data, so keys may be missing"
	case f.Behind:
		return "is a replica whose link to its primary is down, so its data may be stale or missing"
	case f.Cluster && t != Cluster:
		return "is one shard of a cluster and has only some of the keys"
	default:
		return ""
	}
}

// Copies reports whether the server replicates the same data as the one at addr, which is then its
// primary or another replica of that.
func (f Facts) Copies(other Facts, addr string) bool {
	samePrimary := f.Master != "" && (f.Master == addr || f.Master == other.Master)
	sameHistory := f.ReplID != "" && f.ReplID == other.ReplID
	return f.Role == "replica" && (samePrimary || sameHistory)
}

// ClockReading compares a server's clock with the local one.
type ClockReading struct {
	Known  bool
	Server time.Time
	Ours   time.Time     // the middle of the round trip
	Slack  time.Duration // half of the round trip: the maximum error
}

// Offset is the server's wall clock minus ours.
func (c ClockReading) Offset() time.Duration { return c.Server.Sub(c.Ours.Round(0)) }

// Marker is a node's restart marker, by which dlock's clients detect that it has lost locks. Its
// fields are those of lockcore.Marker, and it is zero if unknown.
type Marker struct {
	There, Missing bool
	Until          time.Time
	Longest        time.Duration
	Run            string
	Witnessed      bool
	// Appeared is when the marker was found after it had been missing, zero if it never was.
	Appeared time.Time
	// Obstacle is why clients cannot shorten the quarantine, nil if they have stored no reason.
	Obstacle *Obstacle
}

// Obstacle has the fields of lockcore.Obstacle.
type Obstacle struct{ Keys []string }

// OpenSlots lists the slots that a cluster server is migrating or importing.
type OpenSlots struct {
	ID    string // the server's own
	Moves []SlotMove
}

// SlotMove is one side of a slot migration.
type SlotMove struct {
	Slot   int
	Leaves bool   // the server is migrating the slot; otherwise it is importing it
	Peer   string // id of the other server
	Addr   string // of the other server, "" if that is not known
}

// Scripting is whether a node's user may run scripts, which dlock's own locks need.
type Scripting int

const (
	ScriptsRun       Scripting = iota // or it is not known
	ScriptsMissing                    // the server lacks the commands
	ScriptsDenied                     // denied to a user who may write lock keys
	ScriptsUnneeded                   // denied to a user who may not write lock keys
	ScriptsUnsettled                  // denied to a user whose other permissions are unknown
)

// SaveBlocksWrites reports whether the server rejects writes because its last snapshot failed.
func (f *Facts) SaveBlocksWrites() Maybe[bool] {
	switch {
	case !f.SaveFailed:
		return Known(false)
	case f.StopsOnSaveError.Known && f.Save.Known:
		return Known(f.StopsOnSaveError.Value && f.Save.Value != "")
	}
	return f.PingMisconf
}

// ReachOtherShards is the advice for a shard whose cluster could not be opened from its address.
const ReachOtherShards = "to reach the other shards, use --via instead of a forwarded port, and allow CLUSTER SLOTS"
