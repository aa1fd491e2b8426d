package redis

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

const (
	// factsAge is how long the results of CONFIG are cached, and infoAge those of INFO, TIME and ROLE.
	factsAge = 30 * time.Second
	infoAge  = 5 * time.Second
)

// minClockJump is the smallest step of a server's clock that is reported.
const minClockJump = 100 * time.Millisecond

// clockJump returns how far a server's clock was stepped between two readings. It measures the step twice, against the
// local monotonic clock and against the local wall clock, and returns the smaller result. Either measurement alone
// could show a false step: the local wall clock may have been set, and the monotonic clock may stop during a suspend.
func clockJump(before, after evidence.ClockReading) (time.Duration, bool) {
	if !before.Known || !after.Known {
		return 0, false
	}
	elapsed := after.Ours.Sub(before.Ours) // monotonic
	byElapsed := after.Server.Sub(before.Server) - elapsed
	byWall := after.Offset() - before.Offset()
	if byElapsed > 0 != (byWall > 0) {
		return 0, false
	}
	jump := byWall
	if byElapsed.Abs() < byWall.Abs() {
		jump = byElapsed
	}
	// Allow for the measurement error, and for NTP, which slews by 0.5 ms per second.
	return jump, jump.Abs() > minClockJump+before.Slack+after.Slack+elapsed.Abs()/1000
}

// withMonotonic returns the instant t, which must be recent, as a time.Time that has a monotonic clock reading.
// clockJump needs that reading, but times from [store.Now] lack it after the machine has slept.
func withMonotonic(t time.Time) time.Time {
	now := time.Now()
	return now.Add(t.Sub(now))
}

// reconnected reports whether a connection was opened since the facts were read. If so, the server may
// have restarted and lost its keys.
func (srv *server) reconnected() bool {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	return srv.connectedAt.After(srv.facts.At)
}

// lastConnect is the start of the last round trip that opened a connection.
func (srv *server) lastConnect() time.Time {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	return srv.connectedAt
}

// refreshFacts reads the server's facts if they are old, or if it may have restarted.
func (srv *server) refreshFacts(ctx context.Context, c *cost) error {
	reconnected := srv.reconnected()
	f := srv.known()
	// The facts of a node in quarantine (which grants no locks after a restart) are read in each poll. Otherwise dlock
	// could still count the node as unavailable after its quarantine, and report a lost quorum when another node
	// restarts.
	hasOldMarker := f.Marker.Run != "" && f.RunID != "" && f.Marker.Run != f.RunID
	quarantined := !f.Marker.Until.IsZero() || hasOldMarker
	// The facts are also read in each poll while a replica's link is down, the server is loading, or writes are paused,
	// so that the end of that state is noticed at once.
	isImpaired := f.Behind || f.Loading || f.Paused
	isCurrent := !srv.settingsDue(f) && srv.Now().Sub(f.At) < infoAge && !reconnected
	if isCurrent && !isImpaired && !quarantined {
		return nil
	}
	return srv.readFacts(ctx, c)
}

func (srv *server) settingsDue(f evidence.Facts) bool {
	return f.SetAt.IsZero() || srv.Now().Sub(f.SetAt) >= factsAge
}

// readFacts reads the server's clock, role, INFO, restart marker and, if due, settings.
func (srv *server) readFacts(ctx context.Context, c *cost) error {
	before := srv.known()
	f := before
	settings := srv.settingsDue(before)
	b := srv.batch()
	var sent, received time.Time
	var answers []func()
	ask := func(command string, use func(reply any), args ...any) {
		if !srv.allowed(command) {
			return
		}
		cmd := b.ask(ctx, args...)
		answers = append(answers, func() {
			reply, err := cmd.Result()
			if err != nil && !errors.Is(err, redis.Nil) {
				srv.recordRejection(command, err)
				return
			}
			use(reply)
		})
	}

	f.Clock = evidence.ClockReading{}
	f.Role = ""
	f.Master = ""
	f.Behind = false
	ask("TIME", func(reply any) {
		if t, ok := readTime(reply); ok {
			half := received.Sub(sent) / 2
			f.Clock = evidence.ClockReading{Known: true, Server: t, Ours: withMonotonic(sent.Add(half)), Slack: half}
		}
	}, "time")
	ask("ROLE", func(reply any) { f.Role, f.Master, f.Behind = readRole(reply) }, "role")

	// The marker is the key by which package lockcore detects that a server has restarted. For Redlock nodes it is read
	// here. For a single server, completeFacts reads it, and only if the server may be in quarantine.
	f.Marker = (evidence.Marker{})
	if srv.of.topology == evidence.Redlock {
		key := lockcore.NodeKey(srv.Prefix)
		read := func(reply any) { f.Marker = readMarker(reply) }
		if srv.allowed("GETRANGE") {
			ask("GETRANGE", read, "getrange", key, 0, maxCompanionValue)
		} else {
			ask("GET", read, "get", key)
		}
	}

	clearInfo(&f)
	var info string
	ask("INFO", func(reply any) {
		info, _ = reply.(string)
		readInfo(&f, info)
	}, "info")
	f.Flushes.Known = false
	if srv.allowed("INFO") { // a proxy may reject only this section
		stats := b.ask(ctx, "info", "commandstats")
		answers = append(answers, func() {
			f.Flushes = readFlushes(stats.Val())
			f.Errors = srv.errorsOfOthers(f.RunID, info, stats)
		})
	}

	if settings {
		clearSettings(&f)
		if srv.of.topology == evidence.Cluster {
			ask("CLUSTER", func(reply any) {
				text, _ := reply.(string)
				f.OpenSlots = readOpenSlots(text)
			}, "cluster", "nodes")
		}
		for _, name := range settingNames {
			ask("CONFIG", func(reply any) { readSetting(&f, name, reply) }, "config", "get", name)
		}
	}
	if before.At.IsZero() {
		commands := b.ask(ctx, "command", "info", "monitor", "wait", "reset")
		answers = append(answers, func() { f.NoMonitor = lacksACommand(commands) })
	}

	asked := time.Now()
	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		return err
	}
	for _, answer := range answers {
		answer()
	}
	if srv.node.FollowPrimary(ctx, f.Role, asked) {
		return srv.readFacts(ctx, c)
	}

	srv.completeFacts(ctx, c, &f, settings)
	if settings {
		f.SetAt = received
	}
	dateChanges(&before, &f, srv.node.DB(), received)

	srv.mu.Lock()
	defer srv.mu.Unlock()
	if before.RunID != "" && f.RunID != "" && before.RunID != f.RunID {
		f.Replaced = received
		f.FailedOver = f.TookOverFrom(&before)
		if !f.FailedOver && !f.IsSiblingOf(&before) {
			f.Restarted = received
		}
		if srv.connectedAt.After(before.At) {
			f.Replaced = srv.connectedAt
		}
	}
	srv.facts = f
	return nil
}

// settingNames are the settings that [readSetting] parses.
var settingNames = []string{
	"maxmemory-policy", "save", "stop-writes-on-bgsave-error", "min-replicas-to-write", "notify-keyspace-events",
}

// clearSettings resets the facts that are read only together with the server's settings (CONFIG GET), and so less often
// than INFO.
func clearSettings(f *evidence.Facts) {
	f.Eviction = ""
	f.Notifies = false
	f.NotifyFlags = evidence.Maybe[string]{}
	f.Save = evidence.Maybe[string]{}
	f.StopsOnSaveError = evidence.Maybe[bool]{}
	f.MinReplicas = evidence.Maybe[int]{}
	f.MaxMemorySetting = evidence.Maybe[int64]{}
	f.OpenSlots = nil
}

// completeFacts sends the queries that depend on the first replies. settings says that the first round trip included
// CONFIG GET.
func (srv *server) completeFacts(ctx context.Context, c *cost, f *evidence.Facts, settings bool) {
	if settings && !f.MaxMemory.Known && f.Eviction != "" {
		f.MaxMemorySetting = srv.readMaxMemory(ctx, c)
	}
	f.MaxMemory = cmp.Or(f.MaxMemory, f.MaxMemorySetting)
	if !f.Marker.Until.IsZero() {
		obstacle := srv.readOwnKey(ctx, c, lockcore.ObstacleKey(srv.Prefix))
		f.Marker.Obstacle = (*evidence.Obstacle)(lockcore.ParseObstacle(obstacle))
	}
	if srv.mayBeQuarantinedAlone(f) {
		// The marker is the key in which package lockcore records a quarantine: the time after a restart in which the
		// server grants no locks. It is reported only if it is from the server's current process and the quarantine has
		// not ended. An older marker does not show whether the next client will start a new quarantine.
		m := readMarker(srv.readOwnKey(ctx, c, lockcore.SingleMarkerKey(srv.Prefix)))
		if m.Run == f.RunID && f.Clock.Known && m.Until.After(f.Clock.Server) {
			f.Marker = m
		}
	}
	f.PingMisconf = evidence.Maybe[bool]{}
	if !f.SaveBlocksWrites().Known {
		f.PingMisconf = srv.pingMisconf(ctx, c)
	}
}

// quarantinedUptime is the uptime from which a single server is assumed to be out of quarantine. It exceeds the longest
// quarantine, with a margin for the time that clients need to reconnect after the restart.
const quarantinedUptime = 2 * time.Minute

// mayBeQuarantinedAlone reports whether a server without Redlock peers may be in quarantine, after a restart or a
// promotion. It is false for most servers, which saves the round trip that reads the marker.
func (srv *server) mayBeQuarantinedAlone(f *evidence.Facts) bool {
	isAlone := srv.of.topology == evidence.Single || srv.of.topology == evidence.Sentinel
	isYoung := f.Uptime.Known && f.Uptime.Value < quarantinedUptime
	mayRead := srv.allowed("GETRANGE") || srv.allowed("GET")
	isUnused := f.CachedScripts.Known && f.CachedScripts.Value == 0
	return isAlone && mayRead && !isUnused && (isYoung || f.Promoted)
}

// dateChanges sets f.At to received. It also compares f with the previous facts, and stores in f when an eviction,
// flush, clock jump or similar event was noticed.
func dateChanges(before, f *evidence.Facts, db int, received time.Time) {
	f.At = received
	f.Marker.Appeared = before.Marker.Appeared
	if !f.Saving {
		f.NotSavingAt = received
	}
	if before.Marker.Missing && f.Marker.There {
		f.Marker.Appeared = received
	}
	// The address may now lead to another replica of the same primary. That replica's counters and clock cannot be
	// compared with the previous ones.
	isSibling := f.IsSiblingOf(before)
	countsEvictions := before.Evicted.Known && f.Evicted.Known && !isSibling
	if countsEvictions && f.Evicted.Value != before.Evicted.Value && f.Evicted.Value > 0 {
		// Any change counts: a count that has dropped but is above 0 means that keys were evicted after CONFIG
		// RESETSTAT.
		f.EvictedAt = received
	}
	countsErrors := before.OOMErrors.Known && f.OOMErrors.Known && !isSibling
	if countsErrors && f.OOMErrors.Value > before.OOMErrors.Value {
		f.OOMErrorsAt = received
	}
	if flushedBetween(before, f, db) {
		f.FlushedAfter = before.At
		f.FlushedBy = received
	}
	if f.Expired != before.Expired || f.RunID != before.RunID || f.Role != before.Role {
		f.ExpiredAt = received
	}
	if jump, ok := clockJump(before.Clock, f.Clock); ok && !isSibling {
		f.Jump = jump
		f.Jumped = received
	}
}

// lacksACommand reports whether the reply to COMMAND INFO shows a missing command. A rejection counts too, since the
// managed services that remove COMMAND also remove MONITOR.
func lacksACommand(info *redis.Cmd) bool {
	commands, err := info.Slice()
	return slices.Contains(commands, nil) || node.Classify(err) == node.Refused
}

// mayHaveLost reports whether INFO must be read again now, to tell an eviction or a flush from a release. It is true if
// a key has disappeared or changed its value, on a server that can evict keys or that counts flushes.
// It is also true if the scan has found a new key. With an outdated count of flushes, a flush from before the key was
// created could later be taken for the reason why the key disappeared.
func (srv *server) mayHaveLost(answers []store.Question, scanned bool) bool {
	f := srv.known()
	evicts := f.Evicted.Known && f.Eviction != "noeviction" && f.MaxMemory.Value != 0
	return (evicts || f.Flushes.Known) && slices.ContainsFunc(answers, func(a store.Question) bool {
		found := scanned && !a.Known && a.Sample.Presence == evidence.Present
		wasReadAgain := a.Known && a.Sample.Asked != nil
		return found || wasReadAgain && !evidence.SameValue(a.Before, a.Sample)
	})
}

// flushedBetween reports whether database db was flushed between two readings of the facts. INFO counts FLUSHDB calls
// without saying which database they emptied. Such a call is attributed to db if db has lost most of its keys, or if db
// had very few keys and no other database has any.
func flushedBetween(before, after *evidence.Facts, db int) bool {
	const fewKeys = 10
	var keys [2]int64
	alone := true
	for i, f := range []*evidence.Facts{before, after} {
		for _, d := range *cmp.Or(f.Databases, new([]evidence.Database)) {
			alone = alone && d.Number == db
			if d.Number == db {
				keys[i] = d.Keys
			}
		}
	}
	lostMost := keys[0] >= fewKeys && keys[1] < keys[0]/2
	emptied := lostMost || keys[0] < fewKeys && alone
	counted := before.Flushes.Known && after.Flushes.Known && before.RunID == after.RunID
	was := before.Flushes.Value
	is := after.Flushes.Value
	flushed := is.All > was.All || is.DB > was.DB && emptied
	return counted && flushed
}

// mayHaveExpired reports whether a key was deleted or rewritten when its TTL was about to run out. The caller then
// reads INFO again, where expired_keys tells an expiry from a late release or renewal. The result is false if that
// counter has been changing anyway, since it then says nothing about this key.
func (srv *server) mayHaveExpired(answers []store.Question) bool {
	f := srv.known()
	for i := 0; f.Expired.Known && i < len(answers); i++ {
		before := &answers[i].Before
		after := &answers[i].Sample
		hadTTL := answers[i].Known && before.Presence == evidence.Present && !before.Never
		if !hadTTL || after.Asked == nil || !f.ExpiredAt.Before(before.Received()) {
			continue
		}
		wasExpiring := before.Expiry().At.Before(after.Received().Add(evidence.RenewalStep))
		if wasExpiring && !evidence.SameGrant(*before, *after) {
			return true
		}
	}
	return false
}

// failedOverSince reports whether dlock has noticed after time t that the server's address leads to a new primary.
func (srv *server) failedOverSince(t time.Time) bool {
	f := srv.known()
	return f.FailedOver && f.Replaced.After(t)
}

// known returns the server's facts as they were last read.
func (srv *server) known() evidence.Facts {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	return srv.facts
}

func readTime(reply any) (time.Time, bool) {
	parts, ok := reply.([]any)
	if !ok || len(parts) != 2 {
		return time.Time{}, false
	}
	seconds, ok1 := readInt(parts[0])
	micros, ok2 := readInt(parts[1])
	// Times after about the year 2262 are rejected, since they overflow as int64 nanoseconds.
	const year2262 = 9_200_000_000
	hasSeconds := ok1 && seconds >= 0 && seconds <= year2262
	hasMicros := ok2 && micros >= 0 && micros <= 999_999
	if !hasSeconds || !hasMicros {
		return time.Time{}, false
	}
	return time.Unix(seconds, micros*1000), true
}

// readRole parses the reply to ROLE. behind means that a replica's link to its primary is down.
func readRole(reply any) (role, master string, behind bool) {
	parts, ok := reply.([]any)
	if !ok || len(parts) == 0 {
		return "", "", false
	}
	switch parts[0] {
	case "master":
		return "master", "", false
	case "slave", "replica":
		if len(parts) >= 3 {
			host, ok1 := parts[1].(string)
			port, ok2 := readInt(parts[2])
			if ok1 && ok2 {
				master = net.JoinHostPort(host, strconv.FormatInt(port, 10))
			}
		}
		if len(parts) >= 4 {
			link, ok := parts[3].(string)
			behind = ok && link != "connected"
		}
		return "replica", master, behind
	default:
		return "", "", false
	}
}

// settingValue parses the reply to CONFIG GET of one name.
func settingValue(reply any, name string) (value string, ok bool) {
	switch parts := reply.(type) {
	case []any:
		if len(parts) == 2 {
			value, ok = parts[1].(string)
		}
	case map[any]any:
		value, ok = parts[name].(string)
	}
	return value, ok
}

func readSetting(f *evidence.Facts, name string, reply any) {
	value, ok := settingValue(reply, name)
	if !ok {
		return
	}
	switch name {
	case "maxmemory-policy":
		f.Eviction = value
	case "save":
		f.Save = evidence.Known(value)
	case "stop-writes-on-bgsave-error":
		f.StopsOnSaveError = evidence.Known(value == "yes")
	case "notify-keyspace-events":
		f.Notifies = strings.ContainsAny(value, "KE")
		f.NotifyFlags = evidence.Known(value)
	case "min-replicas-to-write":
		if n, err := strconv.Atoi(value); err == nil && n >= 0 {
			f.MinReplicas = evidence.Known(n)
		}
	}
}

// readInt parses an integer reply, or a string reply that holds one.
func readInt(reply any) (int64, bool) {
	switch v := reply.(type) {
	case int64:
		return v, true
	case string:
		n, err := strconv.ParseInt(v, 10, 64)
		return n, err == nil
	default:
		return 0, false
	}
}

// readMaxMemory reads the setting maxmemory. It has its own round trip, because most servers report it in INFO.
func (srv *server) readMaxMemory(ctx context.Context, c *cost) evidence.Maybe[int64] {
	if !srv.allowed("CONFIG") {
		return evidence.Maybe[int64]{}
	}
	b := srv.batch()
	cmd := b.ask(ctx, "config", "get", "maxmemory")
	if _, _, err := srv.send(ctx, c, b); err != nil {
		return evidence.Maybe[int64]{}
	}
	value, _ := settingValue(cmd.Val(), "maxmemory")
	if limit, ok := nonNegative(value); ok {
		return evidence.Known(limit)
	}
	return evidence.Maybe[int64]{}
}

// readOwnKey returns the text under one of the lock core's keys, or "" if that fails.
func (srv *server) readOwnKey(ctx context.Context, c *cost, key string) string {
	b := srv.batch()
	args := []any{"getrange", key, 0, dialect.MaxToken}
	if !srv.allowed("GETRANGE") {
		args = []any{"get", key}
	}
	cmd := b.ask(ctx, args...)
	if _, _, err := srv.send(ctx, c, b); err != nil {
		return ""
	}
	reply, _ := cmd.Result()
	text, _ := reply.(string)
	return text
}

// pingMisconf finds out without a write whether the server rejects writes with MISCONF: it then rejects PING
// too. PING has its own round trip, because that error would fail a whole batch.
func (srv *server) pingMisconf(ctx context.Context, c *cost) evidence.Maybe[bool] {
	if !srv.allowed("PING") {
		return evidence.Maybe[bool]{}
	}
	b := srv.batch()
	ping := b.ask(ctx, "ping")
	_, _, err := srv.send(ctx, c, b)
	switch {
	case redis.HasErrorPrefix(ping.Err(), "MISCONF"):
		return evidence.Known(true)
	case err == nil && ping.Err() == nil:
		return evidence.Known(false)
	}
	srv.recordRejection("PING", ping.Err())
	return evidence.Maybe[bool]{}
}

func readMarker(reply any) evidence.Marker {
	text, _ := reply.(string)
	m, ok := lockcore.ParseMarker(text)
	return evidence.Marker{
		There:     ok,
		Missing:   text == "",
		Until:     m.Until,
		Longest:   m.Longest,
		Run:       m.Run,
		Witnessed: m.Witnessed,
	}
}
