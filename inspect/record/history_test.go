package record

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
)

// start is when the histories of the tests begin.
var start = time.UnixMilli(1_773_489_871_400)

// world is a deployment that lives on at random, as a live inspection would show
// it. All its times are whole milliseconds.
type world struct {
	t     *rapid.T
	at    time.Time
	seq   uint64
	ring  int
	nodes []inspect.NodeStatus
	asked []time.Time
	locks map[string]*inspect.Lock

	events  []inspect.Event
	apart   []uint64 // the first of them, see Snapshot.EventsApart
	dropped uint64
	past    map[string][]inspect.Event
	nf      []inspect.NodeFinding
	scan    inspect.Progress
	// jitters is how many ms moments move by from look to look.
	jitters int
}

var pieces = []string{"orders", "lock:", "\x1b[2J", "\xff\xfe", "注文", "\"", "\\", "\n", "\u202e", "a b", "{x}", "[\"eA==\"]", "42"}

func someText() *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string {
		return strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 3).Draw(t, "text"), "")
	})
}

func newWorld(t *rapid.T, jitters int) *world {
	w := &world{t: t, at: start, ring: rapid.IntRange(1, 12).Draw(t, "ring"), locks: map[string]*inspect.Lock{}, past: map[string][]inspect.Event{}, jitters: jitters}
	for i := range rapid.IntRange(1, 5).Draw(t, "nodes") {
		w.nodes = append(w.nodes, inspect.NodeStatus{Name: fmt.Sprintf("n%d", i+1), Addr: someText().Draw(t, "addr"), State: inspect.NodeUp, Since: start, Role: "master", Version: "7.4.2"})
		w.asked = append(w.asked, start)
	}
	return w
}

func (w *world) n(most int) int      { return rapid.IntRange(0, most).Draw(w.t, "n") }
func (w *world) chance(one int) bool { return w.n(one-1) == 0 }
func (w *world) text() string        { return someText().Draw(w.t, "s") }
func (w *world) ago(most int) time.Time {
	return w.at.Add(-time.Duration(w.n(most)) * time.Millisecond)
}
func (w *world) answers(n int) bool { return w.nodes[n].State == inspect.NodeUp }
func (w *world) trembles() time.Duration {
	if w.jitters == 0 {
		return 0
	}
	return time.Duration(w.n(w.jitters)) * time.Millisecond
}

func (w *world) happens(e inspect.Event) {
	w.events = append(w.events, e)
	if oldest := len(w.apart); len(w.events)-oldest > w.ring {
		if w.chance(4) {
			w.apart = append(slices.Clone(w.apart), w.dropped+uint64(oldest))
		} else {
			w.events, w.dropped = slices.Delete(slices.Clone(w.events), oldest, oldest+1), w.dropped+1
		}
	}
	if len(w.apart) > 3 {
		w.events, w.apart, w.dropped = slices.Clone(w.events[1:]), w.apart[1:], w.dropped+1
	}
	if e.Key != "" {
		h := append(slices.Clone(w.past[e.Key]), e)
		w.past[e.Key] = h[max(0, len(h)-32):]
		if l, ok := w.locks[e.Key]; ok {
			l.History = w.past[e.Key]
		}
	}
}

// step lets some time go by in which something happens, and looks.
func (w *world) step() inspect.Snapshot {
	before := w.at
	w.at = w.at.Add(time.Duration(600+w.n(2000)) * time.Millisecond)
	w.seq++
	if w.chance(6) {
		n := w.n(len(w.nodes) - 1)
		st := &w.nodes[n]
		st.Since = w.at
		if st.State == inspect.NodeUp {
			st.State, st.Error, st.NextTry = inspect.NodeDown, w.text(), w.at.Add(time.Second)
			w.happens(inspect.Event{At: w.at, Kind: inspect.NodeFell, Node: st.Name, Text: st.Error})
		} else {
			st.State, st.Error, st.NextTry = inspect.NodeUp, "", time.Time{}
			w.happens(inspect.Event{At: w.at, Kind: inspect.NodeWentUp, Node: st.Name, Text: "answers again"})
		}
	}
	for n := range w.nodes {
		st := &w.nodes[n]
		if w.answers(n) {
			w.asked[n] = w.at.Add(-time.Duration(w.n(20)) * time.Millisecond)
			st.SampledAt, st.RTT = w.at, inspect.Known(time.Duration(w.n(3000))*time.Microsecond)
			st.Commands, st.LookTime = w.n(40), time.Duration(w.n(5000))*time.Microsecond
			st.Locks, st.ClockOffset = inspect.Known(len(w.locks)), inspect.Known(time.Duration(w.n(900)-450)*time.Microsecond)
		}
	}
	if w.chance(5) {
		w.nf = nil
		for range w.n(2) {
			w.nf = append(w.nf, inspect.NodeFinding{Finding: w.finding(), Nodes: []string{w.nodes[w.n(len(w.nodes)-1)].Name}})
		}
	}
	if w.chance(4) {
		w.scan = inspect.Progress{Match: []string{"lock:*", w.text()}, Keys: int64(w.n(1000)), Pending: w.n(3), Passes: w.n(9), Cut: w.chance(9), Oldest: w.ago(5000)}
	}
	for range w.n(3) {
		w.change(w.key())
	}
	everything := w.chance(2)
	for _, key := range slices.Sorted(maps.Keys(w.locks)) {
		l := w.locks[key]
		if l.State == inspect.Expired && w.at.Sub(l.GoneAt) > 3*time.Second {
			delete(w.locks, key)
			continue
		}
		if everything || w.chance(2) || l.Copies[0].SampledAt.IsZero() {
			w.look(l, before)
		} else {
			w.fallSilent(l)
		}
	}
	return w.snapshot()
}

func (w *world) key() string { return fmt.Sprintf("lock:%d", w.n(9)) + w.text() }

func (w *world) finding() inspect.Finding {
	return inspect.Finding{ID: []string{"stuck", "split", "no-expiry"}[w.n(2)], Severity: inspect.High, Text: w.text(), Advice: w.text()}
}

// change takes, renews, hands over or releases a lock, or alters something else
// about it.
func (w *world) change(key string) {
	l, there := w.locks[key]
	if !there || l.State == inspect.Expired {
		l = &inspect.Lock{ID: inspect.ID{Key: key}, Resource: strings.TrimPrefix(key, "lock:"), Library: "dlock", Kind: "mutex", Type: "string", State: inspect.Held,
			HeldSince: w.at, Copies: make([]inspect.Copy, len(w.nodes)), Votes: inspect.Votes{Need: len(w.nodes)/2 + 1, Of: len(w.nodes)}, History: w.past[key]}
		if l.Resource == "" {
			l.Resource = key
		}
		w.locks[key] = l
		w.grant(l, inspect.Taken)
		return
	}
	switch w.n(9) {
	case 0:
		w.grant(l, inspect.HandedOver)
	case 1, 2, 3:
		ends := w.ends(time.Duration(1000+w.n(30000)) * time.Millisecond)
		l.Renewals, l.LastRenewal, l.RenewalPeriod = l.Renewals+1, w.at, time.Duration(w.n(90))*100*time.Millisecond
		for c := range l.Copies {
			if w.answers(c) {
				l.Copies[c].Expiry, l.Copies[c].ChangedAt, l.Copies[c].Change = ends, w.at, inspect.Renewed
			}
		}
		w.happens(inspect.Event{At: w.at, Kind: inspect.Renewed, Key: key, Token: l.Owners[0].Token, Owner: l.Owners[0].Name, Text: "30s left"})
	case 4:
		l.State, l.GoneAt, l.HeldSince, l.HeldIsMinimum = inspect.Expired, w.at, time.Time{}, false
		for c := range l.Copies {
			if w.answers(c) {
				l.Copies[c] = inspect.Copy{SampledAt: l.Copies[c].SampledAt, RTT: l.Copies[c].RTT, ChangedAt: w.at, Change: inspect.Released}
			}
		}
		w.happens(inspect.Event{At: w.at, Kind: inspect.Released, Key: key, Token: l.Owners[0].Token, Owner: w.text(), Perhaps: true})
	case 5:
		l.Findings = append(slices.Clone(l.Findings[:min(1, len(l.Findings))]), w.finding())
		l.Flags = []inspect.Flag{[]inspect.Flag{inspect.Stuck, inspect.NoExpiry, inspect.Leftover}[w.n(2)]}
	case 6:
		l.Waiters, l.WaitersAreProcesses = inspect.Known(w.n(5)), w.chance(2)
		l.WaiterList = []dialect.Waiter{{Token: w.text(), Owner: w.text(), Since: w.ago(9000)}}
		l.Fence = inspect.Known(int64(w.n(1000)))
	case 7:
		l.Library, l.Kind, l.Type, l.Shared = "redisson", dialect.ReadWrite, "hash", true
		l.Candidates, l.Confidence = []string{"redisson", w.text()}, dialect.Certain
		l.Habits = dialect.Habits{Renews: 10 * time.Second, Recreates: true, Consequence: w.text()}
		l.Companions = []inspect.Companion{{Key: w.text(), Of: key, Role: dialect.RoleFence, Type: "string"}}
		l.Companion = &inspect.Companion{Key: key, Of: w.text(), Role: dialect.RoleQueue}
		if w.chance(2) {
			l.Companion = nil
		}
	case 8:
		l.Idle = inspect.Known(time.Duration(w.n(60000)) * time.Millisecond)
		l.Stats = &inspect.Stats{Holds: w.n(9), Total: time.Minute, Longest: time.Second, Waits: w.n(3), WaitTotal: time.Second, LongestWait: time.Second}
		l.FullTTL, l.HeldIsMinimum = time.Duration(w.n(30000))*time.Millisecond, w.chance(2)
	case 9:
		// Somebody else has one node, and one tells several tokens.
		c := w.n(len(l.Copies) - 1)
		l.State = inspect.Split
		l.Copies[c].Token, l.Copies[c].HasToken = w.text(), w.chance(3)
		l.Copies[w.n(len(l.Copies)-1)].Tokens = []string{w.text(), l.Owners[0].Token}
		l.Copies[c].Type = w.text()
		w.happens(inspect.Event{At: w.at, Kind: inspect.WentSplit, Key: key, Node: w.nodes[c].Name, Text: w.text()})
	}
}

// ends is a moment that is either the same as another one or not close to it.
func (w *world) ends(after time.Duration) inspect.Expiry {
	return inspect.Expiry{At: w.at.Add(after).Truncate(100 * time.Millisecond)}
}

func (w *world) grant(l *inspect.Lock, how inspect.EventKind) {
	token := fmt.Sprintf("%d %s", w.n(1000), w.text())
	var why *inspect.Reason
	if how == inspect.HandedOver { // mostly from the holder that a reader expects
		why = &inspect.Reason{From: l.Owners[0].Name, FromToken: l.Owners[0].Token}
		if w.chance(4) {
			why.FromToken, why.Cause, why.LostOn = "other "+w.text(), judge.CauseLost, []string{w.text(), "n2"}
		}
	}
	l.Owners = []inspect.Owner{{Token: token, Name: w.text(), Host: w.text(), PID: w.n(9), Count: 1, Since: w.at}}
	if w.chance(4) {
		l.Owners = append(l.Owners, inspect.Owner{Token: token + "x", Name: w.text(), Thread: "7", Mode: "read", Count: w.n(3), Until: w.at})
	}
	l.HeldSince, l.Renewals, l.LastRenewal, l.FullTTL = w.at, 0, time.Time{}, 30*time.Second
	for c := range l.Copies {
		if w.answers(c) {
			at, rtt := l.Copies[c].SampledAt, l.Copies[c].RTT
			l.Copies[c] = inspect.Copy{Token: token, HasToken: true, Type: "string", Expiry: w.ends(30 * time.Second), ChangedAt: w.at, Change: inspect.Taken, SampledAt: at, RTT: rtt}
			if w.chance(9) {
				l.Copies[c].Expiry = inspect.Expiry{Never: true}
			}
		}
	}
	e := inspect.Event{At: w.at, Kind: how, Key: l.ID.Key, Token: token, Owner: l.Owners[0].Name, Reason: why}
	if why != nil {
		e.Text = why.Text(how)
	}
	w.happens(e)
}

// look asks all nodes about a lock.
func (w *world) look(l *inspect.Lock, before time.Time) {
	fresh := l.Copies[0].SampledAt.IsZero()
	for c := range l.Copies {
		if w.answers(c) {
			l.Copies[c].SampledAt, l.Copies[c].RTT = w.asked[c], 400*time.Microsecond
			if x := l.Copies[c].Expiry; !x.Never && !x.At.IsZero() {
				l.Copies[c].Expiry.At = x.At.Add(w.trembles())
			}
		}
	}
	w.fallSilent(l)
	if !fresh && l.Idle.Known {
		l.Idle.Value += w.at.Sub(before)
	}
	if w.chance(9) {
		l.Idle = inspect.Maybe[time.Duration]{}
	}
}

// fallSilent brings a lock's answers up to what its nodes are, and judges it.
func (w *world) fallSilent(l *inspect.Lock) {
	l.Votes.Unreachable, l.Votes.Agree = 0, 0
	for c := range l.Copies {
		one := &l.Copies[c]
		one.Node, one.Error = w.nodes[c].Name, w.nodes[c].Error
		switch {
		case !w.answers(c):
			one.Answer = inspect.AnswerUnreachable
			l.Votes.Unreachable++
		case one.SampledAt.IsZero():
			one.Answer = inspect.AnswerPending
		case !one.HasToken:
			one.Answer = inspect.AnswerFree
		case one.Stores(l.Owners[0].Token):
			one.Answer = inspect.AnswerHeld
			l.Votes.Agree++
		default:
			one.Answer = inspect.AnswerOther
		}
	}
	for n := range l.Owners {
		o := &l.Owners[n]
		o.Holds = n == 0 && l.Votes.Agree >= l.Votes.Need
		o.Votes, o.Expiry, o.Loss = nil, inspect.Expiry{}, inspect.Expiry{}
		for c := range l.Copies {
			if one := l.Copies[c]; (one.Answer == inspect.AnswerHeld || one.Answer == inspect.AnswerOther) && one.Stores(o.Token) {
				o.Votes = append(o.Votes, one.Node)
				if o.Expiry.Before(one.Expiry) {
					o.Expiry = one.Expiry
				}
				if !o.Loss.IsKnown() || one.Expiry.Before(o.Loss) {
					o.Loss = one.Expiry // no quorum's, for once
				}
			}
		}
	}
	l.Expiry = l.Owners[0].Expiry
}

func (w *world) snapshot() inspect.Snapshot {
	s := inspect.Snapshot{
		Seq: w.seq, At: w.at, Complete: w.chance(2), Interval: time.Second, Findings: w.nf, Scan: w.scan,
		Target: inspect.Target{Topology: inspect.Redlock, Quorum: len(w.nodes)/2 + 1, Nodes: slices.Clone(w.nodes)},
		Events: slices.Clone(w.events), EventsApart: w.apart, EventsDropped: w.dropped,
	}
	var list []*lock
	for _, l := range w.locks {
		one := &lock{Lock: *l}
		one.Copies, one.Owners = slices.Clone(l.Copies), slices.Clone(l.Owners)
		list = append(list, one)
	}
	inspect.SortLocks(list, func(l *lock) *inspect.Lock { return &l.Lock })
	for _, l := range list {
		s.Locks = append(s.Locks, &l.Lock)
	}
	return s
}

// difference says where two values differ, "" if nowhere. Slices that are empty
// and that are nil are alike, times are the same moment, and what is not
// recorded is passed over. Moments at which keys end, and durations, may differ by
// slack, those that tremble by nature always by a little.
func difference(a, b any, slack time.Duration) string {
	return differ(reflect.ValueOf(a), reflect.ValueOf(b), slack)
}

func differ(a, b reflect.Value, slack time.Duration) string {
	switch x := a.Interface().(type) {
	case time.Time:
		if y := b.Interface().(time.Time); !x.Equal(y) {
			return fmt.Sprintf(": %v, %v", x, y)
		}
		return ""
	case time.Duration:
		if y := b.Interface().(time.Duration); (x - y).Abs() > slack {
			return fmt.Sprintf(": %v, %v", x, y)
		}
		return ""
	case inspect.Expiry:
		y := b.Interface().(inspect.Expiry)
		if x.Never != y.Never || x.At.IsZero() != y.At.IsZero() || x.At.Sub(y.At).Abs() > slack {
			return fmt.Sprintf(": %v, %v", x, y)
		}
		return ""
	}
	switch a.Kind() {
	case reflect.Struct:
		for i := range a.NumField() {
			name := a.Type().Field(i).Name
			if !a.Type().Field(i).IsExported() || name == "Entry" || name == "Parts" || a.Field(i).Kind() == reflect.Map {
				continue
			}
			slack := slack
			if name == "Idle" || name == "RenewalPeriod" {
				slack = max(slack, jitter)
			}
			if d := differ(a.Field(i), b.Field(i), slack); d != "" {
				return "." + name + d
			}
		}
		return ""
	case reflect.Slice:
		if a.Len() != b.Len() {
			return fmt.Sprintf(": %d elements %v, %d elements %v", a.Len(), a, b.Len(), b)
		}
		for i := range a.Len() {
			if d := differ(a.Index(i), b.Index(i), slack); d != "" {
				return fmt.Sprintf("[%d]%s", i, d)
			}
		}
		return ""
	case reflect.Pointer:
		if a.IsNil() || b.IsNil() {
			if a.IsNil() != b.IsNil() {
				return ": one is nil"
			}
			return ""
		}
		return differ(a.Elem(), b.Elem(), slack)
	}
	if !a.Equal(b) {
		return fmt.Sprintf(": %#v, %#v", a, b)
	}
	return ""
}
