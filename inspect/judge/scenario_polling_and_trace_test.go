package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

const (
	releaseScript = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) end return 0"
	renewScript   = "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('pexpire',KEYS[1],ARGV[2]) end return 0"
	tick          = 500 * time.Millisecond
)

// server is one key of a Redis in simulated time, which is polled, traced or both.
type server struct {
	*stage
	log              *HoldLog
	replay           *trace.Replay // nil without a trace
	polls            bool
	value            string
	expiry, accessed time.Time
	monitor          strings.Builder // since the last sample
	sampled          time.Time
	// waiter, if not nil, is a client that acts at each tick.
	waiter func()
	// afterTick, if not nil, is called once a tick was sampled and polled.
	afterTick func()
	last      Lock
	// overrun says that polling has raised that alarm, and not withdrawn it.
	overrun bool
	// replaces, if not nil, returns the commands that clients send in place of one.
	replaces func(words []string) [][]string
}

func newServer(t *testing.T, polls, traces bool) *server {
	s := newIdleServer(t, polls, traces)
	s.wait(2 * tick)
	return s
}

// newIdleServer has not been polled or traced yet.
func newIdleServer(t *testing.T, polls, traces bool) *server {
	s := &server{log: new(HoldLog), polls: polls}
	s.stage = newStage(t, 1, Rules{Holds: s.log})
	s.now = time.Unix(1_800_000_000, 0)
	s.sampled = s.now
	if traces {
		s.replay = traceOfAllKeys(s.log)
	}
	return s
}

func traceOfAllKeys(log *HoldLog) *trace.Replay {
	return trace.New(trace.Config{
		Holds:  log,
		Follow: func(int, string) bool { return true },
		IsLock: func(string) bool { return true },
	})
}

func (s *server) stored() string {
	if !s.now.Before(s.expiry) {
		s.value = ""
	}
	return s.value
}

func (s *server) command(client string, words ...string) {
	s.now = s.now.Add(100 * time.Microsecond)
	s.accessed = s.now
	sent := [][]string{words}
	if s.replaces != nil {
		sent = s.replaces(words)
	}
	for _, words := range sent {
		s.monitor.WriteString(monitorLine(s.now, client, words...))
	}
}

func monitorLine(at time.Time, client string, words ...string) string {
	var line strings.Builder
	fmt.Fprintf(&line, "+%d.%06d [0 %s]", at.Unix(), at.Nanosecond()/1000, client)
	for _, word := range words {
		fmt.Fprintf(&line, " %q", word)
	}
	return line.String() + "\r\n"
}

func address(host int) string { return fmt.Sprintf("10.0.0.%d:5000", host) }

func inMillis(d time.Duration) string { return fmt.Sprint(d.Milliseconds()) }

func (s *server) attempt(host int, value string, ttl time.Duration) bool {
	s.command(address(host), "SET", "lock:x", value, "NX", "PX", inMillis(ttl))
	if s.stored() != "" {
		return false
	}
	s.value, s.expiry = value, s.now.Add(ttl)
	return true
}

func (s *server) del(host int) {
	s.command(address(host), "DEL", "lock:x")
	s.value = ""
}

func (s *server) release(host int, value string) {
	s.command(address(host), "EVAL", releaseScript, "1", "lock:x", value)
	s.command("lua", "get", "lock:x")
	if s.stored() == value {
		s.command("lua", "del", "lock:x")
		s.value = ""
	}
}

func (s *server) renew(host int, value string, ttl time.Duration) {
	s.command(address(host), "EVAL", renewScript, "1", "lock:x", value, inMillis(ttl))
	s.command("lua", "get", "lock:x")
	if s.stored() == value {
		s.command("lua", "pexpire", "lock:x", inMillis(ttl))
		s.expiry = s.now.Add(ttl)
	}
}

func (s *server) shorten(host int, ttl time.Duration) {
	s.command(address(host), "SET", "lock:x", s.value, "XX", "PX", inMillis(ttl))
	s.expiry = s.now.Add(ttl)
}

func (s *server) wait(d time.Duration) {
	for range d / tick {
		s.now = s.now.Add(tick)
		if s.waiter != nil {
			s.waiter()
		}
		s.sample()
		s.poll()
		if s.afterTick != nil {
			s.afterTick()
		}
	}
}

func (s *server) sample() {
	if s.replay == nil || !s.polls {
		return
	}
	if _, _, err := s.replay.ReadSample(strings.NewReader(s.monitor.String() + ":0\r\n")); err != nil {
		s.t.Fatal(err)
	}
	s.replay.EndSample(s.sampled, s.now, nil)
	s.now = s.now.Add(100 * time.Microsecond)
	read := trace.Reading{Key: "lock:x", From: s.now, To: s.now, Free: true}
	if s.stored() != "" {
		read.Free, read.TTL, read.Tokens = false, s.expiry.Sub(s.now), []string{s.value}
	}
	s.replay.Observe([]trace.Reading{read})
	s.replay.Continued, s.sampled = true, s.now
	s.monitor.Reset()
}

func (s *server) poll() {
	if !s.polls {
		return
	}
	answer := free
	if s.stored() != "" {
		answer = func(now time.Time) evidence.Sample {
			one := has(s.value, s.expiry.Sub(now))(now)
			one.IdleAsked, one.Touched, one.Idle = true, one.Asked, uint32(now.Sub(s.accessed).Seconds())
			return one
		}
	}
	var kinds []EventKind
	s.last, kinds = s.after(0, answer)
	events := s.track.eventLog.events
	for _, e := range events[len(events)-len(kinds):] {
		withdrawn := e.Kind == AlarmEnded && e.Why().Cause == 0
		s.overrun = e.Retaken() || s.overrun && !withdrawn
	}
}

// verdict is "overrun", "stuck" or "".
func (s *server) verdict() string {
	_, stuck := s.last.StuckFinding()
	if !s.polls {
		s.command(address(99), "PING")
		if _, err := s.replay.ReadCapture(strings.NewReader(strings.ReplaceAll(s.monitor.String(), "+1", "1"))); err != nil {
			s.t.Fatal(err)
		}
		stuck = len(StuckInCapture(s.log, s.now)) > 0
	}
	if s.replay != nil {
		bugs, _ := s.replay.Findings()
		s.overrun = s.overrun || slices.ContainsFunc(bugs, func(f trace.Finding) bool { return f.Severity == evidence.High })
	}
	switch {
	case stuck:
		return "stuck"
	case s.overrun:
		return "overrun"
	}
	return ""
}

// jobs runs n holds of a few seconds, which are released in time. An empty value stands for a unique token.
func (s *server) jobs(n int, value string, ttl time.Duration) {
	for i := range n {
		host, token := 1+i%3, uuid.NewString()
		if value != "" {
			token = value
		}
		s.attempt(host, token, ttl)
		s.wait(3*time.Second + time.Duration(i%2)*tick)
		if value != "" {
			s.del(host)
		} else {
			s.release(host, token)
		}
		s.wait(time.Second)
	}
}

// periods lets a key expire n times, and has a client set it again each time.
func (s *server) periods(n int, value func() string) {
	for i := range n {
		s.attempt(4+i%3, value(), 10*time.Second)
		s.wait(11 * time.Second)
	}
}

// tries makes another client try to acquire the lock at an interval.
func (s *server) tries(every, ttl time.Duration) {
	next := s.now
	s.waiter = func() {
		if !s.now.Before(next) {
			next = s.now.Add(every - tick/2)
			s.attempt(7, uuid.NewString(), ttl)
		}
	}
}

func (s *server) leads(token string, d time.Duration) {
	for range d / (3 * time.Second) {
		s.wait(3 * time.Second)
		s.renew(1, token, 10*time.Second)
	}
}

// terms has n leaders in a row, each of which releases the lock.
func (s *server) terms(n int, d time.Duration) {
	for range n {
		token := uuid.NewString()
		s.attempt(1, token, 10*time.Second)
		s.leads(token, d)
		s.release(1, token)
	}
}

// cronRun has three hosts start one job, a gap apart. Each that acquires the lock sends DEL after its work.
func (s *server) cronRun(value func() string, ttl, work, gap time.Duration) {
	var holds [3]bool
	ttl += tick / 2 // an expiry at a tick would fall between two samples
	for elapsed := time.Duration(0); elapsed <= 2*gap+work+ttl; elapsed += tick {
		for i := range holds {
			start := time.Duration(i) * gap
			if elapsed == start {
				holds[i] = s.attempt(1+i, value(), ttl)
			}
			if elapsed == start+work && holds[i] {
				s.del(1 + i)
			}
		}
		s.wait(tick)
	}
}

// throttles has three hosts keep setting a flag, which some hosts clear now and then.
func (s *server) throttles(clearers ...int) {
	for i := range 90 {
		s.attempt(1+i%3, "1", 7*time.Second)
		s.wait(time.Second)
		if i%20 == 12 {
			s.del(clearers[i/20%len(clearers)])
		}
		s.wait(time.Second)
	}
}

func constant() string { return "1" }

// idiom is a healthy use of a lock, or a bug.
type idiom struct {
	run  func(*server)
	want string
	// traceOnly says that the evidence is in commands that leave no change for polling to see.
	traceOnly bool
	// isFoundHeld says that the lock has foundToken from the start.
	isFoundHeld bool
	// needsHistory says that only its earlier holds show whether the last one is stuck.
	needsHistory bool
}

const foundToken = "0b7c6f1b-e8aa-4c8e-9f0e-5d02c1f08a55"

func (c idiom) begin(s *server) {
	if c.isFoundHeld {
		s.value = foundToken
		s.accessed = s.now
		s.expiry = s.now.Add(10 * time.Second)
	}
	s.wait(2 * tick)
}

func idiomsAndBugs() map[string]idiom {
	const ttl = 10 * time.Second
	return map[string]idiom{
		"jobs":                      {run: func(s *server) { s.jobs(12, "", ttl) }},
		"jobs with a constant":      {run: func(s *server) { s.jobs(12, "1", ttl) }},
		"once per period, UUID":     {run: func(s *server) { s.periods(6, uuid.NewString) }},
		"once per period, constant": {run: func(s *server) { s.periods(6, constant) }},
		"a leader with a standby": {run: func(s *server) {
			token := uuid.NewString()
			s.attempt(1, token, ttl)
			s.tries(tick, ttl)
			s.leads(token, 3*time.Minute)
		}},
		"a leader after a rolling deploy": {isFoundHeld: true, run: func(s *server) {
			s.tries(tick, ttl)
			s.leads(foundToken, 9*time.Second)
			s.release(1, foundToken)
			s.terms(4, 9*time.Second)
			token := uuid.NewString()
			s.attempt(1, token, ttl)
			s.leads(token, 3*time.Minute)
		}},
		"a minimum hold time": {run: func(s *server) {
			for i := range 8 {
				s.attempt(1, fmt.Sprintf("ADDED:2027-01-15T08:00:%02d.000Z@app-1", i), time.Minute)
				s.wait(2 * time.Second)
				if i%2 == 0 {
					s.del(1)
				} else {
					s.shorten(1, 3*time.Second)
				}
				s.wait(4 * time.Second)
			}
		}},
		"jobs of a minute with a waiter": {needsHistory: true, run: func(s *server) {
			for range 4 {
				token := uuid.NewString()
				s.attempt(1, token, time.Hour)
				s.wait(time.Minute)
				s.release(1, token)
				s.wait(time.Second)
			}
			s.attempt(1, uuid.NewString(), time.Hour)
			s.tries(tick, time.Hour)
			s.wait(70 * time.Second)
		}},
		"a crash after one release": {want: "overrun", run: func(s *server) {
			s.jobs(1, "", ttl)
			s.periods(1, uuid.NewString)
			s.jobs(1, "", ttl)
		}},
		"a third crash": {want: "overrun", run: func(s *server) {
			s.periods(3, uuid.NewString)
			s.jobs(1, "", ttl)
		}},
		"a crash with a constant": {want: "overrun", run: func(s *server) {
			s.jobs(12, "1", ttl)
			s.periods(1, constant)
			s.jobs(1, "1", ttl)
		}},
		"a leader that dies": {want: "overrun", run: func(s *server) {
			token := uuid.NewString()
			s.attempt(1, token, ttl)
			s.leads(token, 15*time.Second)
			s.wait(11 * time.Second)
			s.attempt(2, uuid.NewString(), ttl)
			s.wait(2 * time.Second)
		}},
		"every run overruns": {want: "overrun", traceOnly: true, run: func(s *server) {
			previous := ""
			for i := range 4 {
				token := uuid.NewString()
				s.attempt(1+i%2, token, ttl)
				s.wait(2 * time.Second)
				if previous != "" {
					s.release(1+(i+1)%2, previous)
				}
				s.wait(9 * time.Second)
				previous = token
			}
		}},
		"a dead holder after some jobs": {want: "stuck", needsHistory: true, run: func(s *server) {
			s.jobs(3, "", time.Hour)
			s.attempt(1, uuid.NewString(), time.Hour)
			s.wait(50 * time.Second)
		}},
		"a dead holder whose lock expires soon": {run: func(s *server) {
			s.jobs(3, "", 80*time.Second)
			s.attempt(1, uuid.NewString(), 80*time.Second)
			s.wait(50 * time.Second)
		}},
		"a hung holder that renews": {want: "stuck", needsHistory: true, run: func(s *server) {
			s.jobs(3, "", ttl)
			token := uuid.NewString()
			s.attempt(1, token, ttl)
			s.leads(token, 51*time.Second)
		}},
		"a dead holder with a poller": {want: "stuck", run: func(s *server) {
			s.attempt(1, uuid.NewString(), time.Hour)
			s.tries(tick, time.Hour)
			s.wait(50 * time.Second)
		}},
		"a dead holder with a scheduler": {want: "stuck", traceOnly: true, run: func(s *server) {
			s.attempt(1, uuid.NewString(), time.Hour)
			s.tries(15*time.Second, time.Hour)
			s.wait(50 * time.Second)
		}},
		"a long job that no client waits for": {run: func(s *server) {
			s.attempt(1, uuid.NewString(), time.Hour)
			s.wait(3 * time.Minute)
		}},
		"three hosts overrun a constant": {want: "overrun", traceOnly: true, run: func(s *server) {
			s.cronRun(constant, ttl, 25*time.Second, 12*time.Second)
		}},
		"three hosts overrun a constant many times over": {want: "overrun", traceOnly: true, run: func(s *server) {
			s.cronRun(constant, time.Second, 8*time.Second, 2*time.Second)
		}},
		"three hosts overrun a token": {want: "overrun", run: func(s *server) {
			s.cronRun(uuid.NewString, ttl, 25*time.Second, 12*time.Second)
		}},
		"three hosts finish in time": {run: func(s *server) {
			for range 4 {
				s.cronRun(constant, ttl, 5*time.Second, 3*time.Second)
			}
		}},
		"a throttle that an admin clears": {run: func(s *server) { s.throttles(9) }},
		"a throttle that its hosts clear": {run: func(s *server) { s.throttles(1, 2, 3) }},
	}
}

func TestPollingAndTracesGiveTheSameVerdict(t *testing.T) {
	for name, c := range idiomsAndBugs() {
		for source, uses := range map[string][2]bool{"polling": {true, false}, "a capture": {false, true}, "both": {true, true}} {
			s, want := newIdleServer(t, uses[0], uses[1]), c.want
			c.begin(s)
			if c.traceOnly && s.replay == nil {
				want = ""
			}
			c.run(s)
			if got := s.verdict(); got != want {
				t.Errorf("%s, by %s: %q, want %q; %v", name, source, got, want, s.last.Findings)
			}
		}
	}
}

func TestBothSourcesCountEachHoldOnce(t *testing.T) {
	s := newServer(t, true, true)
	s.jobs(9, "", 10*time.Second)
	s.periods(1, uuid.NewString)
	s.jobs(1, "", 10*time.Second)
	if g := s.log.Group("lock:x"); g.Endings != (Endings{Released: 10, Expired: 1}) {
		t.Errorf("%+v", g.Endings)
	}
	for _, h := range s.log.History("lock:x") {
		if h.Addr == "" || !h.Ended() {
			t.Errorf("%+v", h)
		}
	}
}

func TestTheAgeOfAnOlderHoldIsEstimatedFromTheWaitersTTL(t *testing.T) {
	for name, c := range map[string]struct {
		asked     []time.Duration
		estimated bool
	}{
		"one TTL":    {[]time.Duration{time.Hour, time.Hour, time.Hour}, true},
		"mixed TTLs": {[]time.Duration{time.Hour, 2 * time.Hour, time.Hour}, false},
	} {
		s := &server{log: new(HoldLog), polls: true, value: uuid.NewString()}
		s.stage = newStage(t, 1, Rules{Holds: s.log})
		s.sampled, s.accessed, s.expiry = s.now, s.now, s.now.Add(40*time.Minute)
		acquired := s.now.Add(-20 * time.Minute)
		s.replay = traceOfAllKeys(s.log)
		s.wait(tick)
		for _, ttl := range c.asked {
			s.wait(2 * time.Second)
			s.attempt(7, uuid.NewString(), ttl)
		}
		s.wait(time.Second)
		l := s.last
		exact := l.EstimatedSince.Sub(acquired).Abs() < time.Second
		if l.Refused != 3 || exact != c.estimated || l.Status().Problem() != c.estimated || l.HeldSince.Before(s.now.Add(-time.Minute)) {
			t.Errorf("%s: %v, %d refused, since %v, estimated %v", name, l.Status(), l.Refused, l.HeldSince, l.EstimatedSince)
		}
	}
}

func TestAnAlarmLastsUntilItsHoldEnds(t *testing.T) {
	s := newServer(t, true, false)
	s.attempt(1, uuid.NewString(), 3*time.Minute)
	s.tries(tick, 3*time.Minute)
	s.wait(46 * time.Second)
	for i := 0; s.now.Add(time.Second).Before(s.expiry); i++ {
		if s.last.Status() != (Status{StatusBlocking, true}) {
			t.Fatalf("%v before the expiry: %v", s.expiry.Sub(s.now), s.last.Status())
		}
		if i == 20 {
			s.tries(5*time.Second, 3*time.Minute) // the waiter backs off
		}
		s.wait(tick)
	}
	s.waiter = nil
	s.wait(3 * time.Second)
	var alarms []EventKind
	for _, e := range s.track.eventLog.events {
		if e.Kind == AlarmRaised || e.Kind == AlarmEnded {
			alarms = append(alarms, e.Kind)
		}
	}
	if !slices.Equal(alarms, []EventKind{AlarmRaised, AlarmEnded}) {
		t.Errorf("%v", alarms)
	}
}
