// Package who finds the clients that hold and wait for Redis locks of any library, from
// short MONITOR samples joined with CLIENT LIST.
// Its Go API is for dlock itself, and may change in any release.
//
// A [Session] schedules the samples (session.go), replays them (replay.go), and then reads the locks (evaluate.go).
// Meanwhile a [stream] takes the next samples on the same connection, within a byte budget and while the
// server passes the checks of guard.go. Package trace replays the commands, and adds the holds to
// the log that the inspector judges. [Polled] keeps the inspector's alarms, times samples for suspicious
// holds (sampletargets.go), and lists the findings of both (join.go, stuck.go). An [incidentLog] merges
// what they say about one hold into one [Incident] (incident.go). This package has no verdicts of its
// own.
//
// Keys, user names, client names and error texts are raw bytes from a server.
//
// Only a Sampler of package node can start a sample. On Redlock nodes, voters.go picks one node to trace for
// all locks, and reads the votes. turn.go keeps MONITOR to one node at a time, and monitors.go to the node on which
// another process runs it. route.go finds the nodes that clients
// skip, from their tokens (tokenlog.go) and connections (census.go), and tour.go moves the trace where those leave a
// question open. A poll can find a token before its sample
// has ended, so recent.go looks up its client in the output so far. The live view
// adds the results to its snapshots before those are recorded.
package who

import (
	"net"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// Certainty grades a claim about a client. The values are the words for the screen.
type Certainty string

// The grades.
const (
	Certain Certainty = "certain"
	Likely  Certainty = "likely"
)

// ConfidenceWord names the grade of a finding, on screen and in JSON.
func ConfidenceWord(c trace.Confidence) string {
	return map[trace.Confidence]string{
		trace.Suspected: "suspected",
		trace.Likely:    "likely",
		trace.Confirmed: "confirmed",
	}[c]
}

// Connection is the state of an address in the last CLIENT LIST. A closed connection does not
// prove that its process is gone: servers and pools close idle connections.
type Connection string

// The states of a connection.
const (
	Open      Connection = "open"
	Closed    Connection = "closed"
	Unchecked Connection = "unknown"
)

// Client is one connection as the server sees it. Behind a proxy the address is the proxy's.
type Client struct {
	Addr string // ip:port, or "unix socket"
	// User, Name and Library come from CLIENT LIST, and are empty if it does not have them.
	User, Name, Library string
	Connection          Connection
	// Connected is when the connection was opened, to the second and by this process's clock. Zero is unknown.
	Connected time.Time
}

// Host is the address without its port.
func (c Client) Host() string {
	if host, _, err := net.SplitHostPort(c.Addr); err == nil {
		return host
	}
	return c.Addr
}

// Evidence is the kind of command that identified a holder.
type Evidence string

// The kinds of evidence.
const (
	Acquired Evidence = "acquired"
	Renewed  Evidence = "renewed"
	// Tried is an attempt with the token that is stored now; the successful one was not sampled.
	Tried Evidence = "tried"
)

// Holder is the client behind a stored token.
type Holder struct {
	Client
	Certainty Certainty
	Evidence  Evidence
	At        time.Time // of the evidence, by this process's clock
	TokenHash string    // see [trace.TokenHash]

	isKept bool // see [Lock.keepHolder]
}

// Waiter is a connection whose attempts failed and that has not acquired the lock since, or the
// latest of several that may be one client's.
type Waiter struct {
	Client
	// Certainty is Certain from the second failed attempt, and Likely before.
	Certainty Certainty
	// Count is a lower bound of the waiters that share the connection.
	Count, Attempts int
	// Connections is the number of connections that made the attempts.
	Connections int
	// Last is the latest attempt, by this process's clock.
	Last time.Time
	// IsHolder is [trace.Waiter.IsHolder].
	IsHolder bool

	first    time.Time // the first attempt, by the same clock
	retrying bool      // it has not missed its usual retries
}

// Acquirer is a host that acquired a lock during the samples.
type Acquirer struct {
	Host  string
	Count int
}

// Lock is the result of a session's samples for one lock.
type Lock struct {
	DB  int
	Key string
	// State is the lock as it was read after the last sample.
	State *inspect.Lock
	At    time.Time // when that was
	// Node names the server that was sampled, and TracedFor is the sampled time that the counts cover.
	Node      string
	TracedFor time.Duration

	// Holders has the holders of State that could be named. Only a shared lock has several.
	Holders []Holder
	// Waiters is sorted by the first attempt. Clients that sleep or retry rarely may be missing.
	Waiters []Waiter
	// Blocked has the addresses of clients that went to sleep before the samples, as this lock's
	// waiters would. The server does not report the key.
	Blocked []string

	Acquisitions, FailedAttempts   int
	Acquirers                      []Acquirer // the most frequent first
	DeletedByOthers, StrayReleases int        // see [trace.Lock]
	TriedPlainValue                bool       // see [trace.Lock.TriedPlainValue]
	jobQueue                       bool       // see [trace.Lock.JobQueue]
	// WithoutQuorum has the hosts whose attempts the traced node of a Redlock has granted, although they seem to reach no
	// quorum. Those count as failed, and not as acquisitions.
	WithoutQuorum []Acquirer
	// Holds has the latest ones, oldest first, with times by this process's clock.
	Holds []trace.Hold
	// Hold covers the holds whose start was sampled, and Wait the waits after a failed attempt.
	Hold, Wait trace.Times
	// Waited is the total of all waits. Unlike Wait, it leaves out the time between samples.
	Waited time.Duration
	// Group has the statistics of the lock's group, or is nil.
	Group *inspect.Group

	server        string            // the address of Node
	unique        bool              // no other client writes the stored token
	outweighsName bool              // see [trace.Lock.OutweighsName]
	checksToken   bool              // see [trace.Lock.ChecksToken]
	triedTokens   dialect.TokenForm // see [trace.Lock.TriedTokens]
	continuous    bool              // see [server.isContinuous]
	takenOver     time.Time         // see [inspect.Traced]
}

// Running returns the hold that has not ended, if one is known.
func (l Lock) Running() (h trace.Hold, found bool) {
	if n := len(l.Holds); n > 0 && l.Holds[n-1].Ending == trace.StillHeld {
		return l.Holds[n-1], true
	}
	return h, false
}

// Waiting returns lower bounds of the number of certain waiters, and of all.
func (l Lock) Waiting() (certain, all int) {
	for _, w := range l.Waiters {
		all += w.Count
		if w.Certainty == Certain {
			certain += w.Count
		}
	}
	return certain, all
}

// Rate is the acquisitions per second of sampled time.
func (l Lock) Rate() float64 {
	if l.TracedFor <= 0 {
		return 0
	}
	return float64(l.Acquisitions) / l.TracedFor.Seconds()
}

// AverageWaiters is the mean number of waiters during the sampled time.
func (l Lock) AverageWaiters() float64 {
	if l.TracedFor <= 0 {
		return 0
	}
	return l.Waited.Seconds() / l.TracedFor.Seconds()
}

// Server is what sampling one server has yielded so far.
type Server struct {
	// Shard says that it is sampled as part of its cluster, and LoneShard that the others were not found.
	Shard, LoneShard bool
	// Replaced says that other servers have its locks now, as after a failover. Their errors count instead of its own.
	Replaced bool
	// FirstSlot identifies a shard, whichever server is its primary. It is zero outside a Cluster.
	FirstSlot int

	Name, Addr string
	Samples    int
	TracedFor  time.Duration // the sampled time
	Commands   int
	Bytes      int64
	// Throttled says that the sampled traffic exceeded the byte budget, which shortened or delayed a sample.
	Throttled bool
	// Err is why the last sample failed, often a [*Refusal]. ClientsErr is why CLIENT LIST did.
	Err, ClientsErr error
	// ReadErr is the server's rejection of a command that reads expiries.
	ReadErr error
	// Stall is the last time that a sample has blocked the server, or zero.
	Stall Stall

	continuous bool // see [server.isContinuous]
}

// Report is the result of all samples of a session.
type Report struct {
	// Began is the start of the session's first sample, and At the end of its last.
	Began, At time.Time
	Servers   []Server
	// Voter names the node of a Redlock that is traced now. Reach is zero without [Request.AllNodes].
	Voter string
	Reach Reach
	// Skipped names the nodes that were due to be sampled and never were, because other clients ran MONITOR on those of
	// Monitored.
	Skipped, Monitored []string
	// Locks is sorted by [Lock.AverageWaiters], the highest first.
	Locks []Lock
	// Findings is sorted as by [trace.Replay.Findings], and has times by this process's clock.
	Findings []trace.Finding
	// Incidents has those behind the findings, and the withdrawn ones, in the order in which they were
	// found. A session's own reports have none. DroppedIncidents counts the older ones that were left
	// out to bound memory.
	Incidents        []*Incident
	DroppedIncidents int
	// Commands has those on the key [Request.Counted].
	Commands []trace.CommandCount
	// RetriedIn has the other databases in which clients keep trying to acquire a key.
	RetriedIn []int
	// Truncated says that there were more locks than a session follows, and MoreFindings that some
	// bug was found on more locks than are listed.
	Truncated, MoreFindings bool
	// Err is why no server could be sampled at the last attempt.
	Err error
	// Polling is nil unless the report is the result of [Polled.Join].
	Polling *Polling
}

// Sampled reports whether any sample was taken.
func (r Report) Sampled() bool {
	return slices.ContainsFunc(r.Servers, func(s Server) bool { return s.Samples > 0 })
}

// CurrentServers leaves out those that were replaced.
func (r Report) CurrentServers() []Server {
	return slices.DeleteFunc(slices.Clone(r.Servers), func(s Server) bool { return s.Replaced })
}

// unusedLock is the result for a key that no sampled command has used.
func (r Report) unusedLock() Lock {
	l := Lock{At: r.At}
	for _, srv := range r.CurrentServers() {
		if srv.Shard && !srv.continuous { // one of several independent nodes is enough, but each shard has its own keys
			return Lock{At: r.At}
		}
		if srv.continuous && !l.continuous {
			l.Node = srv.Name
			l.server = srv.Addr
			l.TracedFor = srv.TracedFor
			l.continuous = true
		}
	}
	return l
}

// Lock finds a lock by its key.
func (r Report) Lock(key string) (Lock, bool) {
	if i := slices.IndexFunc(r.Locks, func(l Lock) bool { return l.Key == key }); i >= 0 {
		return r.Locks[i], true
	}
	return Lock{}, false
}

// Permissions are the ACL rules that sampling needs beyond those for inspecting.
const Permissions = "+monitor +subscribe &dlock:sample +wait +reset +client|list"

// Cause classifies a [Refusal].
type Cause int

// The causes.
const (
	Unsupported Cause = iota // the server cannot be sampled safely
	Denied                   // the user lacks [Permissions]
	Risky                    // the server is under pressure; [Request.Force] samples it anyway
	NoMonitor                // the server has no MONITOR, so no capture can be made either
	Unguarded                // the server lacks what a precaution needs, so only [Request.Force] ever samples it
)

// YieldsToForce reports whether [Request.Force] samples the server anyway.
func (c Cause) YieldsToForce() bool { return c == Risky || c == Unguarded }

// Refusal is why a server is not sampled. Trying again at once does not help.
type Refusal struct {
	Cause Cause
	// Reason is short enough for a message line. Detail is the rest of the sentence, from its comma on.
	Reason, Detail string
}

func (r *Refusal) Error() string { return r.Reason + r.Detail }
