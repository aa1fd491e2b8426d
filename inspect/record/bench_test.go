package record

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"dlock/inspect"
)

// crowd is a busy deployment: so many locks on five nodes, all asked about each
// second, of which a share changes from look to look. The moments at which keys
// end tremble as they do when they are worked out from round trips.
type crowd struct {
	rand    *rand.Rand
	at      time.Time
	seq     uint64
	locks   []inspect.Lock
	events  []inspect.Event
	dropped uint64
	// As in a live inspection, histories have room for so many events in all.
	room   int
	recent []*inspect.Lock
}

const crowdNodes = 5

func newCrowd(locks int) *crowd {
	c := &crowd{rand: rand.New(rand.NewPCG(1, 2)), at: start, locks: make([]inspect.Lock, locks), room: 10 * locks}
	for i := range c.locks {
		l := &c.locks[i]
		l.ID.Key = fmt.Sprintf("lock:orders:customer:%06d", i)
		l.Resource = defaultResource(l.ID.Key)
		l.Library, l.Kind, l.Type, l.State = "dlock", "mutex", "string", inspect.Held
		l.Votes = inspect.Votes{Need: 3, Agree: 5, Of: 5}
		l.FullTTL = 30 * time.Second
		l.Idle = inspect.Known(time.Duration(0))
		c.grant(l)
	}
	for range 50 * locks / 100 { // it has been going on for a while
		c.at = c.at.Add(time.Second)
		c.live(100)
	}
	return c
}

func (c *crowd) token() string {
	return fmt.Sprintf("%08x-%04x-4%03x-8%03x-%012x %d worker-%d:4711", c.rand.Uint32(), c.rand.IntN(1<<16), c.rand.IntN(1<<12), c.rand.IntN(1<<12), c.rand.Int64N(1<<48), c.at.UnixMicro(), c.rand.IntN(200))
}

func (c *crowd) happens(l *inspect.Lock, kind inspect.EventKind, text string) {
	e := inspect.Event{At: c.at, Kind: kind, Key: l.ID.Key, Token: l.Owners[0].Token, Owner: l.Owners[0].Name, Text: text}
	if kind == inspect.HandedOver {
		e.Held, e.Waited = inspect.Known(time.Duration(c.rand.IntN(60_000))*time.Millisecond), inspect.Known(time.Duration(c.rand.IntN(60_000))*time.Millisecond)
	}
	if c.events = append(c.events, e); len(c.events) > 5000 {
		c.events, c.dropped = c.events[1:], c.dropped+1
	}
	before := len(l.History)
	l.History = append(l.History[max(0, before-31):], e)
	c.room += before - len(l.History)
	for c.recent = append(c.recent, l); c.room < 0; c.recent = c.recent[1:] {
		// Of those that changed least recently the history goes.
		if old := c.recent[0]; len(old.History) > 0 && old.History[len(old.History)-1].At.Before(c.at.Add(-time.Minute)) {
			c.room += len(old.History)
			old.History = nil
		}
	}
}

func (c *crowd) grant(l *inspect.Lock) {
	token := c.token()
	name := token[len(token)-14:]
	l.Owners = []inspect.Owner{{Token: token, Name: name, Host: name[:9], PID: 4711, Count: 1, Since: c.at, Votes: []string{"n1", "n2", "n3", "n4", "n5"}, Holds: true}}
	l.HeldSince, l.Renewals, l.LastRenewal, l.RenewalPeriod = c.at, 0, time.Time{}, 0
	l.Copies = make([]inspect.Copy, crowdNodes)
	for n := range l.Copies {
		l.Copies[n] = inspect.Copy{Node: fmt.Sprintf("n%d", n+1), Answer: inspect.AnswerHeld, Token: token, HasToken: true, Type: "string", ChangedAt: c.at, Change: inspect.Taken,
			Expiry: inspect.Expiry{At: c.at.Add(30*time.Second + time.Duration(c.rand.IntN(3000))*time.Microsecond)}}
	}
	c.happens(l, inspect.HandedOver, "from worker-17:4711")
}

// step is the next look, a second later; of one in so many locks something has
// changed, of a part of those the holder.
func (c *crowd) step(oneIn int) inspect.Snapshot {
	c.at = c.at.Add(time.Second)
	c.seq++
	c.live(oneIn)
	return c.look()
}

func (c *crowd) live(oneIn int) {
	for range len(c.locks) / oneIn {
		l := &c.locks[c.rand.IntN(len(c.locks))]
		if c.rand.IntN(4) == 0 {
			c.grant(l)
			continue
		}
		l.Copies = append([]inspect.Copy(nil), l.Copies...)
		for n := range l.Copies {
			l.Copies[n].Expiry.At = c.at.Add(30*time.Second + time.Duration(c.rand.IntN(3000))*time.Microsecond)
			l.Copies[n].ChangedAt, l.Copies[n].Change = c.at, inspect.Renewed
		}
		l.Renewals, l.LastRenewal = l.Renewals+1, c.at
		l.RenewalPeriod = 10*time.Second + time.Duration(c.rand.IntN(100)/l.Renewals)*time.Millisecond
		c.happens(l, inspect.Renewed, "for 30s")
	}
}

func (c *crowd) look() inspect.Snapshot {
	s := inspect.Snapshot{Seq: c.seq, At: c.at, Complete: true, Interval: time.Second, Events: c.events[:len(c.events):len(c.events)], EventsDropped: c.dropped,
		Target: inspect.Target{Topology: inspect.Redlock, Quorum: 3}, Scan: inspect.Progress{Match: []string{"lock:*"}, Keys: int64(len(c.locks)), Passes: int(c.seq)}}
	for n := range crowdNodes {
		s.Target.Nodes = append(s.Target.Nodes, inspect.NodeStatus{Name: fmt.Sprintf("n%d", n+1), Addr: fmt.Sprintf("redis-%d:6379", n+1), State: inspect.NodeUp, Since: start, Role: "master", Version: "7.4.2",
			SampledAt: c.at, RTT: inspect.Known(time.Duration(300+c.rand.IntN(200)) * time.Microsecond), ClockOffset: inspect.Known(time.Duration(c.rand.IntN(900)) * time.Microsecond),
			Locks: inspect.Known(len(c.locks)), Commands: 26, LookTime: time.Duration(40+c.rand.IntN(9)) * time.Millisecond})
	}
	s.Locks = refs(slices.Clone(c.locks)...)
	room := make([]inspect.Copy, crowdNodes*len(s.Locks))
	for i := range s.Locks {
		l := s.Locks[i]
		mine := room[i*crowdNodes : (i+1)*crowdNodes : (i+1)*crowdNodes]
		copy(mine, l.Copies)
		l.Copies = mine
		var worst, last inspect.Expiry
		for n := range mine {
			mine[n].SampledAt, mine[n].RTT = c.at.Add(-time.Duration(c.rand.IntN(60))*time.Millisecond), 400*time.Microsecond
			mine[n].Expiry.At = mine[n].Expiry.At.Add(time.Duration(c.rand.IntN(2000)-1000) * time.Microsecond)
			if n == 2 {
				worst = mine[n].Expiry
			}
			last = mine[n].Expiry
		}
		l.Owners = append([]inspect.Owner(nil), l.Owners...)
		l.Owners[0].Loss, l.Owners[0].Expiry, l.Expiry = worst, last, worst
		if !l.LastRenewal.IsZero() {
			l.Idle.Value = c.at.Sub(l.LastRenewal)
		} else {
			l.Idle.Value = c.at.Sub(l.HeldSince)
		}
	}
	return s
}

func BenchmarkWrite(b *testing.B) {
	for _, oneIn := range []int{100, 1 << 30} {
		b.Run(fmt.Sprintf("changed=1in%d", oneIn), func(b *testing.B) {
			c := newCrowd(10_000)
			w, err := Create(filepath.Join(b.TempDir(), "r.jsonl"), 1<<40, "test")
			if err != nil {
				b.Fatal(err)
			}
			defer w.Close()
			if err := w.Add(c.step(oneIn)); err != nil {
				b.Fatal(err)
			}
			first := w.size
			b.ReportAllocs()
			b.ResetTimer()
			for range b.N {
				b.StopTimer()
				s := c.step(oneIn)
				b.StartTimer()
				if err := w.Add(s); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(w.size-first)/float64(b.N), "B/look")
		})
	}
}

// BenchmarkWriteShared measures a snapshot whose locks are those of the one before, as in a Watch of locks that
// do not change. In "reread", one lock is new in each snapshot, and has later read times.
func BenchmarkWriteShared(b *testing.B) {
	for _, name := range []string{"unchanged", "reread"} {
		b.Run(name, func(b *testing.B) {
			s := newCrowd(10_000).look()
			for _, l := range s.Locks {
				l.Idle = inspect.Maybe[time.Duration]{}
			}
			w, err := Create(filepath.Join(b.TempDir(), "r.jsonl"), 1<<40, "test")
			if err != nil {
				b.Fatal(err)
			}
			defer w.Close()
			add := func() {
				s.Seq++
				s.At = s.At.Add(time.Second)
				if name == "reread" {
					s.Locks = slices.Clone(s.Locks)
					s.Locks[0] = reread(s.Locks[0], s.At)
				}
				if err := w.Add(s); err != nil {
					b.Fatal(err)
				}
			}
			add() // the key frame
			add() // the first comparison
			b.ReportAllocs()
			for b.Loop() {
				add()
			}
		})
	}
}

// BenchmarkOnly selects every tenth lock, as dlock get --from does with keys from xargs.
func BenchmarkOnly(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var s inspect.Snapshot
			var keys []string
			for i := range n {
				key := fmt.Sprint("lock:order:", i)
				s.Locks = append(s.Locks, &inspect.Lock{ID: inspect.ID{Key: key}})
				if i%10 == 0 {
					keys = append(keys, key)
				}
			}
			for b.Loop() {
				if got := len(Only(s, keys).Locks); got != len(keys) {
					b.Fatalf("%d locks for %d keys", got, len(keys))
				}
			}
		})
	}
}

// BenchmarkHour measures how an hour of a busy deployment opens, and how long
// jumps in it take. DLOCK_HOUR names a file to keep it in. With -short it is a
// quarter of an hour.
func BenchmarkHour(b *testing.B) {
	looks := 3600
	if testing.Short() {
		looks = 900
	}
	name := os.Getenv("DLOCK_HOUR")
	if name == "" {
		name = filepath.Join(b.TempDir(), "hour.jsonl")
	}
	if _, err := os.Stat(name); err != nil {
		c := newCrowd(10_000)
		w, err := Create(name, 1<<40, "test")
		if err != nil {
			b.Fatal(err)
		}
		for range looks {
			if err := w.Add(c.step(100)); err != nil {
				b.Fatal(err)
			}
		}
		w.Close()
	}
	info, err := os.Stat(name)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("open", func(b *testing.B) {
		for range b.N {
			r, err := Open(name)
			if err != nil {
				b.Fatal(err)
			}
			if _, err := r.At(0); err != nil {
				b.Fatal(err)
			}
			r.Close()
		}
		b.ReportMetric(float64(info.Size())/float64(looks), "B/look")
	})
	r, err := Open(name)
	if err != nil {
		b.Fatal(err)
	}
	defer r.Close()
	// As dlock replay has it.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(24 * r.Largest()))
	// The longest way is to what stands just before a key frame.
	var ends []int
	for n := range r.lines {
		if n+1 == len(r.lines) || n > 0 && r.lines[n+1].key {
			ends = append(ends, n)
		}
	}
	b.Run("jump", func(b *testing.B) {
		var longest time.Duration
		for n := range b.N {
			began := time.Now()
			if _, err := r.At(ends[n%len(ends)]); err != nil {
				b.Fatal(err)
			}
			longest = max(longest, time.Since(began))
		}
		b.ReportMetric(float64(longest.Milliseconds()), "ms/longest")
	})
	b.Run("next", func(b *testing.B) {
		n := 0
		for range b.N {
			if n = (n + 1) % r.Len(); n == 0 {
				n = 1
			}
			if _, err := r.At(n); err != nil {
				b.Fatal(err)
			}
		}
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		b.ReportMetric(float64(m.HeapAlloc)/1e6, "MB/heap")
		b.ReportMetric(float64(m.Sys)/1e6, "MB/sys")
	})
}

// refs are locks as a snapshot has them.
func refs(locks ...inspect.Lock) []*inspect.Lock {
	out := make([]*inspect.Lock, len(locks))
	for i := range locks {
		out[i] = &locks[i]
	}
	return out
}
