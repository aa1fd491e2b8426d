package trace

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect/evidence"
)

const simulatedTTL = 2 * time.Second

// style is how a simulated library behaves.
type style struct {
	// scripted acquires with EXISTS and SET, freshTokens makes a token for each attempt, cleansUp
	// releases after failed attempts, and twice repeats each release.
	scripted, freshTokens, cleansUp, twice bool
	renews, plainDelete, givesUp           bool
	// Clients may share a host, and a pool of connections there.
	oneHost, pooled bool
	// work is the longest hold.
	work time.Duration
}

// simulation runs clients against one key, and knows the truth.
type simulation struct {
	style
	rand   *rand.Rand
	now    time.Duration
	stored string
	until  time.Duration
	events []event
	lines  []event
	// states has the key's state after each command.
	states []state

	// expired also counts the late holders that have not released by the end.
	acquisitions, late, expired, foreign int
}

type event struct {
	at   time.Duration
	run  func()
	text string
}

type state struct {
	at, until time.Duration
	stored    string
}

func (s *simulation) after(d time.Duration, run func()) {
	e := event{at: s.now + d + time.Duration(20+s.rand.IntN(900))*time.Microsecond, run: run}
	i, _ := slices.BinarySearchFunc(s.events, e, func(a, b event) int { return int(a.at - b.at) })
	s.events = slices.Insert(s.events, i, e)
}

func (s *simulation) random(d time.Duration) time.Duration {
	return time.Duration(s.rand.Int64N(int64(d))).Truncate(time.Microsecond)
}

func (s *simulation) send(client int, commands ...string) {
	host, port := 1+client, 5000+client
	if s.oneHost {
		host = 1
	}
	if s.pooled {
		port = 5000 + s.rand.IntN(3)
	}
	source, text, stamp := fmt.Sprintf("10.0.0.%d:%d", host, port), "", epoch.Add(s.now)
	for _, command := range commands {
		text += fmt.Sprintf("+%d.%06d [0 %s] \"%s\"\r\n", stamp.Unix(), stamp.Nanosecond()/1000, source, strings.ReplaceAll(command, " ", `" "`))
		source = "lua"
	}
	s.lines, s.states = append(s.lines, event{at: s.now, text: text}), append(s.states, state{s.now, s.until, s.stored})
}

// setTTL rounds as Redis does.
func (s *simulation) setTTL() {
	s.until = s.now.Truncate(time.Millisecond) + simulatedTTL + time.Millisecond
}

func (s *simulation) try(client int, token string, timeout int) {
	if token == "" || s.freshTokens {
		token = fmt.Sprintf("%016x%016x", s.rand.Uint64(), s.rand.Uint64())
	}
	won := s.stored == ""
	if won {
		s.stored = token
		s.setTTL()
		s.acquisitions++
	}
	switch call := "EVALSHA a 1 lock:k " + token + " 2000"; {
	case !s.scripted:
		s.send(client, "SET lock:k "+token+" NX PX 2000")
	case won:
		s.send(client, call, "exists lock:k", "set lock:k "+token+" PX 2000")
	default:
		s.send(client, call, "exists lock:k")
	}
	if won {
		s.work(client, token, s.random(s.style.work))
		return
	}
	if s.cleansUp {
		s.after(0, func() { s.unlock(client, token) })
	}
	if s.givesUp && timeout == 0 {
		s.rest(client)
	} else {
		s.after(50*time.Millisecond, func() { s.try(client, token, timeout-1) })
	}
}

func (s *simulation) work(client int, token string, left time.Duration) {
	if step := simulatedTTL / 3; s.renews && left > step {
		s.after(step, func() {
			s.setTTL()
			s.send(client, "EVALSHA e 1 lock:k "+token+" 2000", "get lock:k", "pexpire lock:k 2000")
			s.work(client, token, left-step)
		})
		return
	}
	s.after(left, func() {
		if s.stored != token {
			s.late++
		}
		if s.plainDelete {
			if s.stored != token && s.stored != "" {
				s.foreign++
			}
			s.stored = ""
			s.send(client, "DEL lock:k")
		} else {
			s.unlock(client, token)
			if s.twice {
				s.after(s.random(20*time.Millisecond), func() { s.unlock(client, token) })
			}
		}
		s.rest(client)
	})
}

func (s *simulation) unlock(client int, token string) {
	commands := []string{"EVALSHA r 1 lock:k " + token, "get lock:k"}
	if s.stored == token {
		s.stored, commands = "", append(commands, "del lock:k")
	}
	s.send(client, commands...)
}

func (s *simulation) rest(client int) {
	s.after(s.random(time.Second), func() { s.try(client, "", s.rand.IntN(20)) })
}

func simulate(seed uint64, overruns bool) *simulation {
	s := &simulation{rand: rand.New(rand.NewPCG(seed, 0))}
	for _, choice := range []*bool{&s.scripted, &s.freshTokens, &s.cleansUp, &s.twice, &s.renews, &s.plainDelete, &s.givesUp, &s.oneHost, &s.pooled} {
		*choice = s.rand.IntN(2) == 0
	}
	s.style.work = simulatedTTL * 3 / 4
	switch {
	case overruns:
		s.renews, s.style.work = false, 2*simulatedTTL
	case s.renews:
		s.style.work = 3 * simulatedTTL
	}
	for client := range 2 + s.rand.IntN(3) {
		s.rest(client)
	}
	for s.now < time.Minute {
		e := s.events[0]
		s.now, s.events = e.at, s.events[1:]
		if s.now >= s.until && s.stored != "" {
			s.stored = ""
			s.expired++
		}
		e.run()
	}
	return s
}

func (s *simulation) reading(when time.Duration, withToken bool) []Reading {
	r := Reading{Key: "lock:k", From: epoch.Add(when), To: epoch.Add(when), Free: true}
	if i, _ := slices.BinarySearchFunc(s.states, when+1, func(a state, t time.Duration) int { return int(a.at - t) }); i > 0 {
		if last := s.states[i-1]; last.stored != "" && last.until > when {
			r.Free, r.TTL = false, last.until-when
			if withToken {
				r.Tokens = []string{last.stored}
			}
		}
	}
	return []Reading{r}
}

// replay reads the commands as a capture if gap is 0, and else in samples of a second.
func (s *simulation) replay(t *testing.T, gap time.Duration) *Replay {
	r := New(Config{})
	between := func(from, to time.Duration) *strings.Reader {
		var b strings.Builder
		for _, l := range s.lines {
			if from <= l.at && l.at < to {
				b.WriteString(l.text)
			}
		}
		return strings.NewReader(b.String() + ":0\r\n")
	}
	if gap == 0 {
		if _, err := r.ReadCapture(between(0, time.Hour)); err != nil {
			t.Fatal(err)
		}
		return r
	}
	for from := time.Second; from+time.Second+gap < s.now; from += time.Second + gap {
		if _, _, err := r.ReadSample(between(from, from+time.Second)); err != nil {
			t.Fatal(err)
		}
		r.EndSample(epoch.Add(from), epoch.Add(from+time.Second), s.reading(from+2*time.Millisecond, false))
		r.Observe(s.reading(from+time.Second+5*time.Millisecond, true))
	}
	return r
}

var gaps = []time.Duration{0, 20 * time.Millisecond, 700 * time.Millisecond, 4 * time.Second}

func TestCorrectClientsGiveNoFinding(t *testing.T) {
	for seed := range labtest.Size[uint64](6, 40) {
		s := simulate(seed, false)
		for _, gap := range gaps {
			r := s.replay(t, gap)
			if all, _ := r.Findings(); len(all) > 0 {
				t.Errorf("seed %d, gaps of %s, %+v: %+v", seed, gap, s.style, all)
			}
			if got := r.Locks()[0].Acquisitions; got > s.acquisitions || gap == 0 && got < s.acquisitions-1 {
				t.Errorf("seed %d, gaps of %s, %+v: %d acquisitions of %d", seed, gap, s.style, got, s.acquisitions)
			}
		}
	}
}

func TestOverrunsAreFoundAndNotInvented(t *testing.T) {
	truth, reported := 0, make(map[time.Duration]int)
	for seed := range uint64(25) {
		s := simulate(seed, true)
		if !s.plainDelete {
			truth += s.late
		}
		for _, gap := range gaps {
			all, _ := s.replay(t, gap).Findings()
			for _, f := range all {
				switch {
				case f.ID == IDOverrun && f.Count <= s.expired:
					if !s.plainDelete {
						reported[gap] += min(f.Count, s.late)
					}
				case f.ID == evidence.FindingForeignRelease && s.foreign > 0, f.ID == evidence.FindingNearTTL:
				case f.ID == evidence.FindingDeadlock && f.Confidence == Suspected && s.oneHost && s.pooled:
				default:
					t.Errorf("seed %d, gaps of %s, %+v: %d late and %d foreign releases, but %+v", seed, gap, s.style, s.late, s.foreign, f)
				}
			}
			if gap == 0 && s.late > 3 && !s.oneHost && !slices.ContainsFunc(all, func(f Finding) bool { return f.Severity == "high" }) {
				t.Errorf("seed %d, %+v: none of %d late releases was found", seed, s.style, s.late)
			}
		}
	}
	if reported[0] < truth*97/100 || reported[gaps[1]] < truth*9/10 {
		t.Errorf("found %v of %d overruns", reported, truth)
	}
}
