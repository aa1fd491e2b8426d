package poll

import (
	"cmp"
	"context"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// purpose is the call that an inspection serves.
type purpose uint8

const (
	forLook   purpose = iota
	forGet            // reads given keys and lists each, lock or not; does not scan
	forWatch          // polls until it is canceled; ended locks stay listed for a while
	forStream         // each key is found once, by one server, and classified once
)

// inspection is one Look, Get, Watch or Stream. One goroutine calls its methods; that goroutine starts others for
// requests and receives their reports. Nothing needs cleaning up when the context ends: a request in flight shares no
// mutable state, and ends within its server's timeout.
type inspection struct {
	table
	inspector   *Inspector
	purpose     purpose
	match       []string
	followed    []string       // globs of the lock groups found outside match; replaced, never modified
	narrowed    bool           // a glob was removed from match, so some known keys may no longer match
	history     *judge.History // guarded by the table's mutex
	leaders     *judge.LeaderCheck
	tooManyKeys bool // a server has more keys than Config.LookMost
	rechecks    int  // how often recheck has paused before rereading keys on which the nodes disagree
	replies     chan reply
	shown       []*judge.Lock // the locks of the last snapshot
	nodeLocks   nodeLocks
	migrations  map[int]migration // by slot
	doubts      map[*knownKey]doubt
	scanContext context.Context // ends only the scans; nil without Config.ReadAfterCancel
}

func newInspection(i *Inspector, p purpose) *inspection {
	in := &inspection{
		inspector:  i,
		purpose:    p,
		match:      i.globs(),
		history:    i.newHistory(),
		replies:    make(chan reply),
		migrations: make(map[int]migration),
		doubts:     make(map[*knownKey]doubt),
	}
	in.leaders = judge.NewLeaderCheck(i.config.Statements, i.config.Match, judge.MemoryOrNone(i.config.Memory).Leaders)
	in.known = make(map[string]*knownKey)
	in.maxKeys = i.config.MaxKeys
	in.related = newRelatedKeys()
	in.scheduler = fullScheduler{in}
	in.noServer = []*member{{status: judge.NodeStatus{
		Name:  "no server",
		State: judge.NodeDown,
		Since: i.now(),
		Error: "no cluster node serves this key's slot",
	}}}
	in.adopt(i.deployment.Layout())
	in.history.Sought = in.listsIfPossible
	return in
}

// job describes one request to a member. It becomes a [store.Request].
type job struct {
	keys                    []*knownKey
	rotated                 []*knownKey          // further keys to read, whose turn in the rotation has come
	forceRead               func(*knownKey) bool // selects keys whose value is read even if it seems unchanged; nil is none
	companionsDue           func(*knownKey) bool // selects keys whose companions are read; nil is all
	inBackground, isSettled func(*knownKey) bool // select keys no user sees, and keys only a write can change; may be nil
	budget                  float64              // the share of the server's time that is left for the scan
	find                    *store.Find          // the scan's budget and limit; nil for no scan
	presumedNames           []string             // key names to read as if the scan had found them
	feed                    store.Feed           // if not nil, the job reads from feed instead of the server
	betweenPolls            bool                 // runs between two polls, and does not count towards their cost
	facts, plain, retry     bool                 // also read the facts; read only TTLs and values; retry rejected commands
}

func everyKey(*knownKey) bool { return true }

// reply is the result of a job.
type reply struct {
	store.Report
	from         *member
	betweenPolls bool
	slots        *slotCheck // which hash slots have moved away; nil unless the job has completed a shard's scan
}

// startPoll gets a job for each member from the scheduler, lets amend change it, and launches it. It skips a member
// that is busy, or that has failed and whose time for a retry has not come.
func (in *inspection) startPoll(ctx context.Context, amend func(*member, *job)) {
	now := in.inspector.now()
	for n, j := range in.scheduler.next(now) {
		if m := in.members[n]; !m.waits(now) {
			j.facts = true
			amend(m, &j)
			in.launch(ctx, m, j)
		}
	}
}

// launch starts a job on a member that is not busy.
func (in *inspection) launch(ctx context.Context, m *member, j job) {
	if m.busy {
		return
	}
	m.busy = true
	m.launched = in.inspector.now()
	m.firstLaunched = cmp.Or(m.firstLaunched, m.launched)
	q := in.prepareRequest(m, j)
	var check *slotCheck
	if j.find != nil || j.feed != nil {
		check = in.newSlotCheck(m, m.launched)
	}

	go func() {
		r := reply{from: m, betweenPolls: j.betweenPolls}
		if j.feed != nil {
			r.Report = j.feed.Next(ctx)
		} else {
			r.Report = in.request(ctx, m.server, q)
		}
		in.inspector.recordResult(ctx, m.server, r.Err)
		if check != nil && endsScan(q.Find, r.Progress) {
			r.slots = check
			if r.Err == nil {
				check.departed, _ = m.server.(shard).Departed(ctx, check.slots) // nil after an error
			}
		}
		select {
		case in.replies <- r:
		case <-ctx.Done():
		}
	}()
}

// prepareRequest turns a job into a request. The request reuses the memory of m.questionBuffer for its list of keys to
// read. If the job includes a scan, the scan resumes where the member's last job stopped.
func (in *inspection) prepareRequest(m *member, j job) store.Request {
	q := store.Request{
		Find:       j.find,
		Total:      len(in.known),
		Passed:     m.scanned.Began,
		PassedAll:  m.scanned.Unread == 0,
		Matched:    m.scanned.MatchBegan,
		Match:      in.match,
		Facts:      j.facts,
		Plain:      j.plain,
		Refresh:    j.retry,
		Retry:      j.retry || m.failures > 0,
		Answered:   m.failures == 0 && m.status.State != judge.NodePending,
		Discovered: in.inspector.config.Discover && !slices.Contains(in.match, "*"),
		Once:       in.purpose == forLook || in.purpose == forStream,
	}
	if j.feed == nil {
		full := in.questions(slices.Grow(m.questionBuffer, len(j.keys)+len(j.rotated)), m, j.keys, &j)
		q.About = in.questions(full, m, j.rotated, &j)
		m.questionBuffer = nil
		q.InTurn = len(q.About) - len(full)
	}
	if f := q.Find; f != nil {
		f.Match = in.match
		f.Last = m.scanned
		f.Anew = m.interrupted
		f.Sort = in.sorter(m, in.questionsForFound)
		f.Sort = withNames(f.Sort, j.presumedNames)
		f.Discover = in.inspector.config.Discover
		f.Followed = in.followed
		isAwaited := q.Once && (in.inspector.config.ForReader || in.inspector.config.Hurried)
		f.Survey = in.inspector.config.Survey && (!f.Discover || isAwaited)
		m.interrupted = false
	}
	return q
}

func endsScan(f *store.Find, p *store.Progress) bool {
	if p == nil {
		return false
	}
	return p.Over || f != nil && p.Passes > f.Last.Passes
}

// maxQuestionBuffer bounds the buffer of questions that a member reuses between jobs.
const maxQuestionBuffer = 20_000

func (in *inspection) applyReply(ctx context.Context, r reply) {
	m := r.from
	now := in.inspector.now()
	if !slices.Contains(in.members, m) {
		return // it is no longer part of the deployment
	}
	in.mu.Lock()
	defer in.mu.Unlock()

	m.busy = false
	m.facts = r.Facts
	m.recordJobEnd(now, r.Err)
	server := judge.ServerFacts{Answers: true, Facts: m.facts}
	m.status.QuarantineEnds = server.Resting(now)
	if r.Progress != nil {
		m.storeProgress(*r.Progress, r.Err)
	}
	if r.slots != nil {
		in.applySlotCheck(m, r.slots, now)
	}
	if r.Err != nil {
		if ctx.Err() == nil {
			in.failed(m, evidence.FailureOf(r.Err), now)
			in.scheduleOnOthers(r.Others)
		}
		return
	}

	in.tooManyKeys = in.tooManyKeys || r.GaveUp
	in.detectRestart(m, now)
	in.reportSurvivingWrites(m, r.Answers)
	in.history.Counted(m.status.Name, &m.facts)
	for n := range r.Answers {
		in.storeSample(m, &r.Answers[n])
	}
	if cap(m.questionBuffer) < cap(r.Answers) && cap(r.Answers) <= maxQuestionBuffer {
		m.questionBuffer = r.Answers[:0]
	}

	for _, key := range r.Others {
		in.mark(in.admit(key))
	}
	in.applyQueued(m)
	in.scheduler.reported(m, &r.Report)
	in.addRelated(r.Companions, now)
	in.succeeded(m, &r, now)
	if in.history.Replied(m.status.Name, m.firstLaunched, now) {
		in.markWithoutTTL(r.Answers)
	}
}

// storeProgress saves how far a member's scan has come. If the request has failed, the keys that it found are lost. The
// start times of the last complete scan then keep their old values, because a key that a complete scan has not
// delivered is taken to be absent.
func (m *member) storeProgress(p store.Progress, err error) {
	if err != nil {
		p.Began = m.scanned.Began
		p.MatchBegan = m.scanned.MatchBegan
		p.Unread = max(p.Unread, m.scanned.Unread)
	}
	m.scanned = p
}

// markWithoutTTL queues the keys without a TTL for classification. It is called when a node replies after a time
// without polls. In that time a new holder may have written the same value, and without a TTL the new sample would look
// just like the old one.
func (in *inspection) markWithoutTTL(answers []store.Question) {
	for n := range answers {
		if answers[n].Sample.Never {
			in.mark(in.known[answers[n].Key])
		}
	}
}

func (in *inspection) storeSample(m *member, a *store.Question) {
	k, _ := a.From.(*knownKey)
	if k == nil || k.dropped {
		// The table lacks the key: it is new, was dropped during the request, or its lock has ended. If the server
		// lacks it too, there is normally nothing to store. A Stream on Redlock is the exception: its scans report each
		// name only once, so the key must be kept now in case other nodes have it.
		_, voters := in.voters(a.Key)
		streamNeedsIt := in.purpose == forStream && len(voters) != 1
		if a.Sample.Presence == evidence.Absent && in.known[a.Key] == nil && !streamNeedsIt {
			return
		}
		k = in.admit(a.Key)
		if k == nil {
			return
		}
	}

	at := in.place(m, k.key)
	if at < 0 {
		return // another server has the key now
	}
	before, _ := k.sample(at)
	one := k.share(a.Sample, before)
	in.take(k, at, one)
	if one.Reading != before.Reading && one.Reading.Usable() && one.Reading.Recognised().Divided() {
		// This lock consists of several keys (parts). Add them all, since the scan cannot find a part that is free or
		// on an unreachable server.
		for _, part := range dialect.Parts(k.key) {
			in.addPart(k.key, part)
		}
	}
	in.scheduler.sampled(k, m, at, before)
}
