package lockcore_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/lockcore"
)

func TestHolderReadsWhateverIsStored(t *testing.T) {
	t.Parallel()
	const token = "6f1c1e1e-0d3c-4c1a-9a57-2f6a2f0c9b11/1796118050123456/web-3:4711"
	huge := strings.Repeat("x", 1<<20)
	onEach(t, 3, func(t *testing.T, d *deployment) {
		l := d.locker()
		d.do([]int{0, 1}, "SET", "lock:ours", token, "EX", 3600)
		d.do([]int{0, 2}, "SET", "lock:huge", huge)
		d.do([]int{0, 2}, "SET", "lock:empty", "")
		d.do([]int{1, 2}, "HSET", "lock:hash", "a", 1)
		d.do([]int{0}, "MSET", "lock:split", "a", "lock:minority", "a")
		d.do([]int{1}, "SET", "lock:split", "b")
		for name, want := range map[string]lockcore.Holding{
			"free": {}, "minority": {}, "split": {Split: true},
			"ours":  {Held: true, Value: token, Owner: "web-3:4711", Remaining: time.Hour},
			"huge":  {Held: true, Value: huge[:4096], Remaining: -time.Millisecond},
			"empty": {Held: true, Remaining: -time.Millisecond},
			"hash":  {Held: true, Type: "hash", Remaining: -time.Millisecond},
		} {
			got, err := l.Holder(background, name)
			if got.Remaining > 0 {
				got.Remaining = got.Remaining.Round(time.Hour)
			}
			if err != nil || got != want {
				t.Errorf("%s: %+.80v, %v", name, got, err)
			}
		}
		_ = l.Close()
		if keys := d.nodes[2].Client().Keys(background, "*").Val(); len(keys) != 3 {
			t.Errorf("Holder has written: %q", keys)
		}
		if _, err := l.Holder(background, "free"); !errors.Is(err, lockcore.ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	})
}

func TestHolderGoesByQuorum(t *testing.T) {
	t.Parallel()
	// A node has the lock, is free, is emptied, is in quarantine, is dead or stands still.
	for nodes, want := range map[string]string{
		"hhd": "held", "hhs": "held", "hff": "free", "ffs": "free",
		"hfd": "split", "hfs": "split", "hfe": "split", "hfq": "split",
		"hdd": "no quorum", "fss": "no quorum", "hee": "no quorum", "fqq": "no quorum",
	} {
		playScene(t, nil, func(s *scene) {
			s.is("the work", s.process().Do(background, "a", noWork, lockcore.WithMinHold(time.Hour)), nil)
			for i, n := range s.nodes {
				switch nodes[i] {
				case 'f':
					n.redis.Del("lock:a")
				case 'e':
					n.redis.FlushAll()
				case 'q':
					n.redis.FlushAll()
					s.is("the marker", n.redis.Set("lock:node", fmt.Sprint(time.Now().UnixMilli(), " 9000 ")), nil)
				case 'd':
					n.site.crash()
				case 's':
					n.site.hung.close()
					defer n.site.hung.open()
				}
			}
			h, err := s.process().Holder(background, "a")
			if h.Held != (want == "held") || h.Split != (want == "split") || errors.Is(err, lockcore.ErrNoQuorum) != (want == "no quorum") {
				t.Errorf("%s: %+v, %v; want %s", nodes, h, err, want)
			}
		})
	}
}

func TestHolderDoesNotBelieveTheFastestNode(t *testing.T) {
	for want, mutation := range lockcore.Outcomes(t, "first answer", false, true) {
		playScene(t, mutation, func(s *scene) {
			l := s.process()
			s.clients[0].links[0].latency = time.Microsecond
			s.is("a leftover", s.nodes[0].redis.Set("lock:a", "leftover"), nil)
			if h, err := l.Holder(background, "a"); err != nil || h.Held != want {
				t.Errorf("%+v, %v; want held: %v", h, err, want)
			}
		})
	}
}
