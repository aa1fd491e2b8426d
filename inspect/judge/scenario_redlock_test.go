package judge

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

// A simulation of plain Redlock clients, which neither renew nor restore their keys. It knows which clients rely on
// their tokens and whether a client would be refused, and compares that with the verdicts of an observer.

const plainTTL = 30 * time.Minute

type plainCopy struct {
	token   string
	written time.Time
}

type plainNode struct {
	started                time.Time
	isDown, isHung, isFull bool
	stored                 plainCopy
	waiting                string // the token of a SET in the socket of a hung node
}

func (n *plainNode) replies() bool { return !n.isDown && !n.isHung }
func (n *plainNode) grants() bool  { return n.replies() && !n.isFull && n.stored.token == "" }

type plainRedlock struct {
	rand    *rand.Rand
	now     time.Time
	hasAOF  bool // which is synced once a second
	nodes   []*plainNode
	running []string // the tokens of the clients that have had a quorum, and have not released
}

func (d *plainRedlock) quorum() int { return len(d.nodes)/2 + 1 }

// String has the start of each node's token, with ! if it is down, ? if it hangs and # if it is full.
func (d *plainRedlock) String() string {
	var b strings.Builder
	for _, n := range d.nodes {
		fault := " "
		switch {
		case n.isDown:
			fault = "!"
		case n.isHung:
			fault = "?"
		case n.isFull:
			fault = "#"
		}
		b.WriteString((n.stored.token + "--")[:2] + fault + " ")
	}
	return b.String()
}

func (d *plainRedlock) acquire() {
	token := fmt.Sprintf("%016x%016x", d.rand.Uint64(), d.rand.Uint64())
	votes := 0
	for _, n := range d.nodes {
		if n.grants() {
			n.stored = plainCopy{token, d.now}
			votes++
		} else if n.isHung && n.waiting == "" {
			n.waiting = token
		}
	}
	d.running = append(d.running, token)
	if votes < d.quorum() {
		d.release(token)
	}
}

func (d *plainRedlock) release(token string) {
	d.running = slices.DeleteFunc(d.running, func(t string) bool { return t == token })
	for _, n := range d.nodes {
		if n.replies() && n.stored.token == token {
			n.stored = plainCopy{}
		}
	}
}

func (d *plainRedlock) stop(n *plainNode) {
	isSynced := d.now.Sub(n.stored.written) >= time.Second || d.rand.IntN(2) == 0
	kept := n.stored
	if !d.hasAOF || !isSynced {
		kept = plainCopy{}
	}
	*n = plainNode{isDown: true, stored: kept}
}

func (d *plainRedlock) recover(n *plainNode) {
	if n.isDown {
		n.started = d.now
	}
	*n = plainNode{started: n.started, stored: n.stored, waiting: n.waiting}
	if n.waiting != "" && n.grants() {
		n.stored = plainCopy{n.waiting, d.now}
	}
	n.waiting = ""
}

func (d *plainRedlock) change() {
	faulty := slices.DeleteFunc(slices.Clone(d.nodes), func(n *plainNode) bool { return n.replies() && !n.isFull })
	n := d.nodes[d.rand.IntN(len(d.nodes))]
	switch choice := d.rand.IntN(20); {
	case choice < 7 && len(faulty) > 0:
		for _, i := range d.rand.Perm(len(faulty))[:1+d.rand.IntN(len(faulty))] {
			d.recover(faulty[i])
		}
	case choice < 15 && len(d.running) > 0:
		d.release(d.running[0])
	case choice < 15:
		d.acquire()
	case choice == 15: // a power cut
		d.acquire()
		for _, each := range d.nodes {
			d.stop(each)
		}
	case !n.replies():
	case choice == 16:
		d.stop(n)
	case choice == 17:
		n.isFull = true
	default:
		n.isHung = true
	}
}

// loneToken is the only token that the nodes store, if all of them reply.
func (d *plainRedlock) loneToken() string {
	tokens := make(map[string]bool)
	for _, n := range d.nodes {
		if !n.replies() {
			return ""
		}
		tokens[n.stored.token] = true
	}
	delete(tokens, "")
	if len(tokens) != 1 {
		return ""
	}
	return slices.Collect(maps.Keys(tokens))[0]
}

func (d *plainRedlock) wouldGrant() bool {
	return countFunc(d.nodes, (*plainNode).grants) >= d.quorum()
}

func (d *plainRedlock) votes(token string) int {
	return countFunc(d.nodes, func(n *plainNode) bool { return n.replies() && n.stored.token == token })
}

// plainObserver polls the nodes, and reports their outages as package poll does.
type plainObserver struct {
	*stage
	started []time.Time // of each node's process at its last reply
	failed  []bool

	// strayPolls counts, by token, the polls in a row that have called it a stray while all nodes replied, up to three.
	strayPolls map[string]int
	// bare has, by foreign token, the holders that it has left with a bare quorum, and when each was first polled.
	bare map[string]map[string]time.Time
}

func (o *plainObserver) poll(d *plainRedlock) Lock {
	replies := make([]says, len(d.nodes))
	for i, n := range d.nodes {
		name := o.nodes[i].Name
		if !n.replies() {
			if !o.failed[i] {
				o.track.Add(Event{At: d.now, Kind: NodeFell, Node: name})
			}
			o.failed[i] = true
			continue
		}
		hasRestarted := !o.started[i].Equal(n.started)
		if hasRestarted {
			o.track.Away(name, n.started)
		} else if o.failed[i] {
			o.track.RanOn(name)
		}
		if o.failed[i] {
			o.track.Add(NodeBack(name, "reachable again", hasRestarted, d.now))
		}
		o.started[i] = n.started
		o.failed[i] = false

		f := evidence.Facts{At: d.now, AOF: evidence.Known(d.hasAOF), Save: evidence.Known("")}
		f.Uptime = evidence.Known(d.now.Sub(n.started).Truncate(time.Second))
		if n.isFull {
			isFull(&f)
		}
		o.track.Counted(name, &f)
		replies[i] = free
		if n.stored.token != "" {
			replies[i] = storedUntil(n.stored.token, n.stored.written.Add(plainTTL))
		}
	}
	l, _ := o.after(d.now.Sub(o.now), replies...)
	return l
}

// checkStray returns the law that a verdict breaks, or "".
func (o *plainObserver) checkStray(d *plainRedlock, l *Lock) string {
	status := l.Status().Name
	isReliedOn := func(c Copy) bool { return c.Answer != AnswerUnreachable && slices.Contains(d.running, c.Token) }
	if status == StatusStray && slices.ContainsFunc(l.Copies, isReliedOn) {
		return "a client relies on a stray"
	}
	if status == StatusStray && !d.wouldGrant() {
		return "a stray keeps clients out"
	}

	token := d.loneToken()
	switch {
	case o.strayPolls[token] == 3:
		if status == StatusPartial && d.wouldGrant() {
			return "a node has lost what it was seen not to have"
		}
	case token != "" && status == StatusStray:
		o.strayPolls[token]++
	default:
		delete(o.strayPolls, token)
	}
	return ""
}

// checkStale reports whether a copy is stale, and returns the law that a verdict breaks, or "".
func (o *plainObserver) checkStale(d *plainRedlock, l *Lock) (isStale bool, broken string) {
	replying := countFunc(d.nodes, (*plainNode).replies)
	holder := ""
	for _, n := range d.nodes {
		if n.stored.token != "" && d.votes(n.stored.token) >= d.quorum() { // late SETs can give an attempt a quorum too
			holder = n.stored.token
			delete(o.bare, holder)
		}
	}
	for _, n := range d.nodes {
		token := n.stored.token
		if token == "" || token == holder || !n.replies() {
			continue
		}
		others := replying - d.votes(token)
		if others > d.quorum() || o.bare[token] == nil {
			o.bare[token] = make(map[string]time.Time)
		}
		if others == d.quorum() && holder != "" && o.bare[token][holder].IsZero() {
			o.bare[token][holder] = d.now
		}
		times := slices.SortedFunc(maps.Values(o.bare[token]), time.Time.Compare)
		hasLasted := len(times) >= 3 && d.now.Sub(times[0]) >= 10*time.Second
		isStale = isStale || hasLasted
		if hasLasted && others == d.quorum() && !l.Status().Problem() {
			return true, "a stale copy is taken for a race"
		}
	}
	if l.hasStaleCopy() && !isStale {
		return false, "a harmless copy is called stale"
	}
	return isStale, ""
}

func TestTheVerdictOnCopiesAgreesWithWhatClientsDo(t *testing.T) {
	const seeds, changes, pollsPerChange = 1000, 30, 3
	seen := make(map[string]int)
	for seed := range uint64(seeds) {
		size := 3 + 2*int(seed%4/3)
		o := plainObserver{
			stage: newStage(t, size, Rules{}), started: make([]time.Time, size), failed: make([]bool, size),
			strayPolls: make(map[string]int), bare: make(map[string]map[string]time.Time),
		}
		d := &plainRedlock{rand: rand.New(rand.NewPCG(seed, 0)), now: o.now}
		d.hasAOF = d.rand.IntN(2) == 0
		for range size {
			d.nodes = append(d.nodes, &plainNode{started: d.now.Add(-48 * time.Hour)})
		}
		firstPoll := d.rand.IntN(changes/2) * d.rand.IntN(2) * pollsPerChange

		var scene []string
		for second := range changes * pollsPerChange {
			if second%pollsPerChange == 0 {
				d.change()
			}
			d.now = d.now.Add(time.Second)
			if second < firstPoll {
				continue
			}
			l := o.poll(d)
			isStale, broken := o.checkStale(d, &l)
			broken += o.checkStray(d, &l)
			scene = append(scene, fmt.Sprint(d, l.Status()))
			if broken != "" {
				t.Errorf("seed %d: %s:\n%s", seed, broken, strings.Join(slices.Compact(scene), "\n"))
				break
			}
			seen[string(l.Status().Name)]++
			if isStale {
				seen["stale "+string(l.State)]++
			}
		}
	}
	for _, want := range []string{"stray", "partial", "stale held", "stale expired"} {
		if seen[want] < 100 {
			t.Errorf("too few locks were %s: %v", want, seen)
		}
	}
}
