package document

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// jsonLock is a lock in JSON. A member has three places, all in this file: this struct,
// the writer [jsonText.lock], which avoids encoding/json for speed, and the reader
// [jsonLock.lock]. lock_test.go fails if one is missing.
type jsonLock struct {
	Deployment string `json:"deployment,omitempty"`
	Key
	Resource      string         `json:"resource"`
	Library       string         `json:"library"`
	Kind          *string        `json:"kind"`
	Type          *string        `json:"type"`
	State         string         `json:"state"`
	Flags         []string       `json:"flags"`
	Doubt         *string        `json:"doubt"`
	Blocking      bool           `json:"blocking"`
	Silent        bool           `json:"silent"`
	Hot           bool           `json:"hot,omitempty"`
	WaitersLikely bool           `json:"waiters_likely,omitempty"`
	Lease         *jsonLease     `json:"lease"`
	Holder        *jsonHolder    `json:"holder"`
	Votes         jsonVotes      `json:"votes"`
	TTLMS         *int64         `json:"ttl_ms"`
	ValidMS       *int64         `json:"valid_ms"`
	HeldMS        *int64         `json:"held_ms"`
	HeldIsMinimum *bool          `json:"held_is_minimum"`
	Renewals      *int           `json:"renewals"`
	Fence         *int64         `json:"fence"`
	Waiters       *int           `json:"waiters"`
	IdleMS        *int64         `json:"idle_ms"`
	Nodes         []jsonLockNode `json:"nodes"`
	Findings      []Finding      `json:"findings"`

	// Owners are all tokens that nodes store, whether or not one has a
	// quorum; Holder is the first where that is a holder.
	Owners      []jsonOwner      `json:"owners"`
	Shared      bool             `json:"shared"`
	Candidates  []string         `json:"candidates"`
	Confidence  *string          `json:"confidence"`
	WaiterList  []jsonWaiter     `json:"waiter_list"`
	TraceResult *jsonTraceResult `json:"heard,omitempty"`
	Status      string           `json:"status"`
	Problem     bool             `json:"problem"`
	Muted       bool             `json:"muted,omitempty"`
	Overdue     bool             `json:"overdue,omitempty"`
	EstimatedMS *int64           `json:"held_estimate_ms,omitempty"`
	Refused     int              `json:"refused,omitempty"`
	AtOnce      bool             `json:"refused_at_once,omitempty"`
	Stated      *Statement       `json:"stated,omitempty"`
	CompanionOf *Key             `json:"companion_of"`
	Companions  []jsonCompanion  `json:"companions"`
	Store       *jsonStore       `json:"store,omitempty"`
}

type jsonLease struct {
	FullMS    *int64 `json:"full_ms"`
	RenewedMS *int64 `json:"renewed_ms"`
	PeriodMS  *int64 `json:"period_ms"`
}

type jsonHolder struct {
	token
	Owner *string    `json:"owner"`
	Host  *string    `json:"host"`
	PID   *int       `json:"pid"`
	Since *timestamp `json:"since"`
	Count *int       `json:"count"`
}

type jsonOwner struct {
	jsonHolder
	Thread *string    `json:"thread"`
	Mode   *string    `json:"mode"`
	Until  *timestamp `json:"until"`
	Holds  bool       `json:"holds"`
	TTLMS  *int64     `json:"ttl_ms"`
	Nodes  []string   `json:"nodes"`
}

type jsonWaiter struct {
	token
	Owner *string    `json:"owner"`
	Since *timestamp `json:"since"`
	Until *timestamp `json:"until"`
}

type jsonCompanion struct {
	Key
	Role string  `json:"role"`
	Type *string `json:"type"`
}

type jsonVotes struct {
	Need        int `json:"need"`
	Agree       int `json:"agree"`
	Of          int `json:"of"`
	Unreachable int `json:"unreachable"`
}

type jsonLockNode struct {
	Node  string `json:"node"`
	State string `json:"state"`
	token
	TTLMS *int64 `json:"ttl_ms"`
}

// lock writes a lock as a [jsonLock] is written.
func (t *jsonText) lock(l *inspect.Lock, now time.Time) {
	t.b = append(t.b, '{')
	if t.deployment != "" {
		t.prose("deployment", t.deployment)
	}
	t.raw("key", "key_b64", l.ID.Key)
	resource, _ := Bytes(l.Resource)
	t.prose("resource", resource)
	t.prose("library", l.Library)
	t.proseOr("kind", l.Kind)
	t.proseOr("type", l.Type)
	t.prose("state", string(l.State))
	t.flags(l.Flags)
	t.truth("blocking", l.Blocking())
	t.truth("silent", l.Sign(now).Silent())
	t.truthIf("hot", l.Hot())
	t.truthIf("waiters_likely", l.LikelyAwaited())
	t.lease(l, now)

	// The holder is also the first owner. Its encoded identity, t.b[from:to], is used again there.
	var from, to int
	if len(l.Owners) > 0 && l.State != inspect.Split && l.State != inspect.Partial {
		t.begin("holder", '{')
		from, to = t.identity(l, &l.Owners[0])
		t.end('}')
	} else {
		t.null("holder") // a holder is who has a quorum, or may have one
	}
	t.votes(l.Votes)
	t.remaining("ttl_ms", l.Expiry, now)
	valid, known := l.Valid(now)
	t.numberOr("valid_ms", max(0, valid).Milliseconds(), known)
	if !l.HeldSince.IsZero() {
		t.number("held_ms", max(0, now.Sub(l.HeldSince)).Milliseconds())
		t.truth("held_is_minimum", l.HeldIsMinimum)
	} else {
		t.null("held_ms")
		t.null("held_is_minimum")
	}
	t.numberOr("renewals", int64(l.Renewals), l.Renewals != 0)
	t.numberOr("fence", l.Fence.Value, l.Fence.Known)
	t.numberOr("waiters", int64(l.Waiters.Value), l.Waiters.Known)
	t.numberOr("idle_ms", l.Idle.Value.Milliseconds(), l.Idle.Known)

	t.begin("nodes", '[')
	for n := range l.Copies {
		t.copy(l, &l.Copies[n], now)
	}
	t.end(']')
	t.findings(l.Findings)
	t.owners(l, t.b[from:to], now)

	t.truth("shared", l.Shared)
	t.list("candidates", l.Candidates)
	t.proseOr("confidence", confidence(l))
	t.waiters(l.WaiterList)
	if l.TraceResult != nil {
		t.traceResult(l)
	}

	status := l.Status()
	t.prose("status", status.String())
	t.truth("problem", status.Problem())
	t.truthIf("muted", l.Muted)
	t.truthIf("overdue", l.Overdue())
	if !l.EstimatedSince.IsZero() {
		t.number("held_estimate_ms", max(0, now.Sub(l.EstimatedSince)).Milliseconds())
	}
	if l.Refused > 0 {
		t.number("refused", int64(l.Refused))
	}
	t.truthIf("refused_at_once", l.RefusedAtOnce)
	t.stated(l.Stated)

	if l.Companion != nil && l.Companion.Of != "" {
		t.begin("companion_of", '{')
		t.raw("key", "key_b64", l.Companion.Of)
		t.end('}')
	} else {
		t.null("companion_of")
	}
	t.companions(l.Companions)
	if !l.OnRedis() {
		t.store(l)
	}
	t.end('}')
}

func (t *jsonText) flags(all []inspect.Flag) {
	t.begin("flags", '[')
	doubt := "" // a member of its own, since the schema's list of flags is closed
	for _, f := range all {
		if f == inspect.Perhaps || f == inspect.Data {
			doubt = string(f)
		} else {
			t.b = quote(comma(t.b), string(f))
		}
	}
	t.end(']')
	t.proseOr("doubt", doubt)
}

func (t *jsonText) votes(v inspect.Votes) {
	t.begin("votes", '{')
	t.number("need", int64(v.Need))
	t.number("agree", int64(v.Agree))
	t.number("of", int64(v.Of))
	t.number("unreachable", int64(v.Unreachable))
	t.end('}')
}

func (t *jsonText) findings(all []inspect.Finding) {
	t.begin("findings", '[')
	for n := range all {
		f := &all[n]
		t.item()
		t.prose("id", f.ID)
		t.prose("severity", string(f.Severity))
		t.prose("text", f.Text)
		t.prose("advice", f.Advice)
		t.findingFacts(f)
		t.end('}')
	}
	t.end(']')
}

// owners writes all tokens of a lock. firstIdentity is the identity of the first owner if that is already encoded.
func (t *jsonText) owners(l *inspect.Lock, firstIdentity []byte, now time.Time) {
	t.begin("owners", '[')
	for n := range l.Owners {
		o := &l.Owners[n]
		t.item()
		if n == 0 && len(firstIdentity) > 0 {
			t.b = append(t.b, firstIdentity...)
		} else {
			t.identity(l, o)
		}
		t.proseOr("thread", o.Thread)
		t.proseOr("mode", o.Mode)
		t.timestamp("until", o.Until)
		t.truth("holds", o.Holds)
		ends := o.Expiry
		if o.Holds && o.Loss.IsKnown() {
			ends = o.Loss // the time to live of its quorum
		}
		t.remaining("ttl_ms", ends, now)
		t.list("nodes", o.Votes)
		t.end('}')
	}
	t.end(']')
}

func (t *jsonText) waiters(all []dialect.Waiter) {
	t.begin("waiter_list", '[')
	for _, w := range all {
		t.item()
		t.raw("token", "token_b64", w.Token)
		t.proseOr("owner", w.Owner)
		t.timestamp("since", w.Since)
		t.timestamp("until", w.Until)
		t.end('}')
	}
	t.end(']')
}

func (t *jsonText) companions(all []inspect.Companion) {
	t.begin("companions", '[')
	for _, c := range all {
		t.item()
		t.raw("key", "key_b64", c.Key)
		t.prose("role", string(c.Role))
		t.proseOr("type", c.Type)
		t.end('}')
	}
	t.end(']')
}

// lease is what "silent" was judged by, so that a saved document is judged alike.
func (t *jsonText) lease(l *inspect.Lock, now time.Time) {
	renewed := !l.LastRenewal.IsZero()
	if !renewed && !l.Has(inspect.Stuck) {
		t.null("lease")
		return
	}
	t.begin("lease", '{')
	t.numberOr("full_ms", l.FullTTL.Milliseconds(), l.FullTTL >= time.Millisecond)
	t.numberOr("renewed_ms", max(0, now.Sub(l.LastRenewal)).Milliseconds(), renewed)
	t.numberOr("period_ms", l.RenewalPeriod.Milliseconds(), l.RenewalPeriod >= time.Millisecond)
	t.end('}')
}

// identity writes the members that identify a holder, and returns their byte range in the text.
func (t *jsonText) identity(l *inspect.Lock, o *inspect.Owner) (from, to int) {
	from = len(t.b)
	t.raw("token", "token_b64", l.ReleaseToken(o.Token))
	t.proseOr("owner", o.Called())
	t.proseOr("host", o.Host)
	t.numberOr("pid", int64(o.PID), o.PID != 0)
	t.timestamp("since", o.Since)
	t.numberOr("count", int64(o.Count), o.Count != 0)
	return from, len(t.b)
}

func (t *jsonText) copy(l *inspect.Lock, c *inspect.Copy, now time.Time) {
	t.item()
	t.prose("node", c.Node)
	t.prose("state", answerName(c.Answer))
	if c.HasToken {
		t.raw("token", "token_b64", l.ReleaseToken(c.Token))
	} else {
		t.null("token")
		t.null("token_b64")
	}
	if c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther {
		t.remaining("ttl_ms", c.Expiry, now)
	} else {
		t.null("ttl_ms")
	}
	t.end('}')
}

func (t *jsonText) remaining(name string, e inspect.Expiry, now time.Time) {
	left, known := e.Remaining(now)
	t.numberOr(name, left.Milliseconds(), known)
}

// confidence is how certain it is which library has written the lock, "" where none
// was recognised.
func confidence(l *inspect.Lock) string {
	if l.Library == "" || l.Library == dialect.Unknown {
		return ""
	}
	switch l.Confidence {
	case dialect.Likely:
		return "likely"
	case dialect.Certain:
		return "certain"
	}
	return "possible"
}

// answerName is a node's answer in the words of the JSON output. These are fewer: a
// node that was not asked yet counts as unreachable, and a replica, on which no
// lock can be taken, as denied.
func answerName(a inspect.Answer) string {
	switch a {
	case inspect.AnswerPending:
		a = inspect.AnswerUnreachable
	case inspect.AnswerReplica:
		a = inspect.AnswerDenied
	}
	return string(a)
}

// lock is the inverse of [jsonText.lock] for a document written at the given time.
func (j *jsonLock) lock(at time.Time) inspect.Lock {
	l := inspect.Lock{
		ID:            inspect.ID{Key: j.raw()},
		Resource:      j.Resource,
		Library:       j.Library,
		Kind:          valueOf(j.Kind),
		Type:          valueOf(j.Type),
		Candidates:    j.Candidates,
		Shared:        j.Shared,
		Muted:         j.Muted,
		State:         inspect.State(j.State),
		TraceResult:   j.TraceResult.traceResult(),
		Votes:         inspect.Votes(j.Votes),
		Renewals:      valueOf(j.Renewals),
		HeldIsMinimum: valueOf(j.HeldIsMinimum),
		Fence:         maybeOf(j.Fence, same[int64]),
		Waiters:       maybeOf(j.Waiters, same[int]),
		Idle:          maybeOf(j.IdleMS, ofMillis),
		Refused:       j.Refused,
		RefusedAtOnce: j.AtOnce,
		Stated:        j.Stated.statement(),
	}
	if j.EstimatedMS != nil {
		l.EstimatedSince = at.Add(-ofMillis(*j.EstimatedMS))
	}
	switch valueOf(j.Confidence) {
	case "likely":
		l.Confidence = dialect.Likely
	case "certain":
		l.Confidence = dialect.Certain
	}
	for _, f := range j.Flags {
		l.Flags = append(l.Flags, inspect.Flag(f))
	}
	if j.Doubt != nil {
		l.Flags = append(l.Flags, inspect.Flag(*j.Doubt))
	}

	noTTL := l.Has(inspect.NoExpiry)
	ends := func(ms *int64, there bool) inspect.Expiry {
		if ms == nil {
			return inspect.Expiry{Never: noTTL && there}
		}
		return inspect.Expiry{At: at.Add(ofMillis(*ms))}
	}
	l.Expiry = ends(j.TTLMS, true)
	lease := valueOf(j.Lease)
	l.FullTTL = ofMillis(valueOf(lease.FullMS))
	l.RenewalPeriod = ofMillis(valueOf(lease.PeriodMS))
	if lease.RenewedMS != nil {
		l.LastRenewal = at.Add(-ofMillis(*lease.RenewedMS))
	}
	if j.HeldMS != nil {
		l.HeldSince = at.Add(-ofMillis(*j.HeldMS))
	}

	for _, o := range j.Owners {
		l.Owners = append(l.Owners, o.owner(ends))
	}
	for _, n := range j.Nodes {
		c := inspect.Copy{
			Node:      n.Node,
			Answer:    inspect.Answer(n.State),
			HasToken:  n.Value != nil,
			Token:     n.raw(),
			SampledAt: at,
		}
		c.Expiry = ends(n.TTLMS, c.Answer == inspect.AnswerHeld || c.Answer == inspect.AnswerOther)
		l.Copies = append(l.Copies, c)
	}
	for _, f := range j.Findings {
		l.Findings = append(l.Findings, f.finding(at))
	}
	for _, w := range j.WaiterList {
		l.WaiterList = append(l.WaiterList, dialect.Waiter{
			Token: w.raw(),
			Owner: valueOf(w.Owner),
			Since: time.Time(valueOf(w.Since)),
			Until: time.Time(valueOf(w.Until)),
		})
	}
	for _, c := range j.Companions {
		l.Companions = append(l.Companions, inspect.Companion{
			Key:  c.raw(),
			Of:   l.ID.Key,
			Role: dialect.Role(c.Role),
			Type: valueOf(c.Type),
		})
	}
	if of := j.CompanionOf; of != nil {
		l.Companion = &inspect.Companion{Key: l.ID.Key, Of: of.raw(), Type: l.Type}
	}
	j.Store.addTo(&l)
	return l
}

func (j jsonOwner) owner(ends func(*int64, bool) inspect.Expiry) inspect.Owner {
	o := inspect.Owner{
		Token:  j.raw(),
		Name:   valueOf(j.Owner),
		Host:   valueOf(j.Host),
		PID:    valueOf(j.PID),
		Since:  time.Time(valueOf(j.Since)),
		Count:  valueOf(j.Count),
		Thread: valueOf(j.Thread),
		Mode:   valueOf(j.Mode),
		Until:  time.Time(valueOf(j.Until)),
		Holds:  j.Holds,
		Votes:  j.Nodes,
	}
	o.Expiry = ends(j.TTLMS, len(j.Nodes) > 0)
	if o.Holds {
		o.Loss = o.Expiry
	}
	return o
}

func (t *jsonText) findingFacts(f *inspect.Finding) {
	if f.At != 0 {
		t.timestamp("happened_at", f.At.Time())
	}
	if ms := f.Threshold.Milliseconds(); ms != 0 {
		t.number("threshold_ms", ms)
	}
	t.truthIf("growing", f.Growing)
	t.truthIf("restart", f.Restart)
	t.truthIf("data_loss", f.DataLoss)
	t.truthIf("possible_loss", f.PossibleLoss)
	t.truthIf("unconfirmed", f.Unconfirmed)
	t.truthIf("renewals_stopped", f.RenewalsStopped)
	t.truthIf("second_holder", f.SecondHolder)
	t.truthIf("stray", f.Stray)
	t.truthIf("excused", f.Excused)
	if f.ReportedSince != 0 {
		t.timestamp("reported_since", f.ReportedSince.Time())
	}
}
