package judge

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/lockcore/testdata/seedtest"
)

// tokenForm makes the tokens of one application.
type tokenForm struct {
	name string
	draw func() string
	// mayBeName says that some or all of its tokens read as the name of a host or a process.
	mayBeName bool
}

// tokenForms begins with the UUID, with which the others are compared.
func tokenForms(r *rand.Rand) []tokenForm {
	const digits, lower = "0123456789", "abcdefghijklmnopqrstuvwxyz"
	base62 := digits + lower + strings.ToUpper(lower)
	of := func(alphabet string, n int) string {
		b := make([]byte, n)
		for i := range b {
			b[i] = alphabet[r.IntN(len(alphabet))]
		}
		return string(b)
	}
	hex := func(n int) string { return of(digits+"abcdef", n) }
	uuid := func() string { return hex(8) + "-" + hex(4) + "-4" + hex(3) + "-a" + hex(3) + "-" + hex(12) }
	return []tokenForm{
		{"UUID", uuid, false},
		{"UUID without dashes", func() string { return strings.ReplaceAll(uuid(), "-", "") }, false},
		{"hex 16", func() string { return hex(16) }, false},
		{"hex 20", func() string { return hex(20) }, false},
		{"hex 40", func() string { return hex(40) }, false},
		{"base64", func() string { return base64.StdEncoding.EncodeToString([]byte(of(base62, 16))) }, true},
		{"base62 of 12", func() string { return of(base62, 12) }, true},
		{"base36 of 11", func() string { return of(digits+lower, 11) }, true},
		{"ULID", func() string { return "01J" + of(digits+"ABCDEFGHJKMNPQRSTVWXYZ", 23) }, false},
		{"xid", func() string { return "9m4e2m" + of(digits+lower[:22], 14) }, false},
		{"ObjectId", func() string { return "6ab1f3c2" + hex(16) }, false},
		{"uniqid", func() string { return "6ab1f3c2" + hex(6) + "." + of(digits, 8) }, false},
		{"int64", func() string { return fmt.Sprint(1<<62 + r.Int64N(1<<62)) }, false},
		{"fraction", func() string { return "0." + of(digits, 16) }, false},
		{"host:pid", func() string { return fmt.Sprint("run-2:", 1000+r.IntN(4_000_000)) }, true},
		{"host:pid:hex 8", func() string { return "run-2:16403:" + hex(8) }, true},
		{"host:pid:hex 16", func() string { return "run-2:16403:" + hex(16) }, true},
		{"host:pid:hex 32", func() string { return "run-2:16403:" + hex(32) }, false},
		{"host:pid:UUID", func() string { return "run-2:16403:" + uuid() }, false},
		{"host:pid:base62", func() string { return "run-2:16403:" + of(base62, 16) }, true},
		{"pod:UUID", func() string { return "payrun-7d9f8b6c5-x2k4q:" + uuid() }, false},
		{"pod/hex 20", func() string { return "payrun-7d9f8b6c5-x2k4q/" + hex(20) }, false},
		{"host-hex 12", func() string { return "run-2-" + hex(12) }, true},
		{"time-base36", func() string { return "1800000000123-" + of(digits+lower, 9) }, true},
		{"pid@host:hex 20", func() string { return "16403@run-2:" + hex(20) }, false},
		{"JSON", func() string { return fmt.Sprintf(`{"owner": "run-2", "token": %q}`, uuid()) }, false},
	}
}

const lifeTTL = 10 * time.Second

// lockLife is what happens to a lock, whatever its tokens are.
type lockLife struct {
	run   func(s *server, token func() string)
	limit time.Duration
	// want is the last status.
	want StatusName
	// needsRandom says that polling cannot rule out another hold of a process that stores its name.
	needsRandom bool
}

func (s *server) releasedJobs(n int, token func() string) {
	for range n {
		value := token()
		s.attempt(1, value, lifeTTL)
		s.wait(4 * time.Second)
		s.release(1, value)
		s.wait(3 * time.Second)
	}
}

func (s *server) keepsRenewing(value string, d time.Duration) {
	s.attempt(1, value, lifeTTL)
	s.leads(value, d)
	s.wait(time.Second)
}

func lockLives() map[string]lockLife {
	const limit = 20 * time.Second
	hangs := func(s *server, token func() string) { s.keepsRenewing(token(), time.Minute) }
	return map[string]lockLife{
		"a hang past its limit": {limit: limit, want: StatusOverdue, run: hangs},
		"a leader":              {want: StatusHeld, run: hangs},
		"a hang among jobs": {want: StatusOverdue, run: func(s *server, token func() string) {
			s.releasedJobs(4, token)
			hangs(s, token)
		}},
		"a hang in the fourth hold of one ID": {want: StatusOverdue, run: func(s *server, token func() string) {
			id := token()
			s.releasedJobs(3, func() string { return id })
			s.keepsRenewing(id, time.Minute)
		}},
		"renewed jobs within their limit": {limit: limit, want: StatusHeld, run: func(s *server, token func() string) {
			for range 4 {
				value := token()
				s.keepsRenewing(value, 15*time.Second)
				s.release(1, value)
			}
			s.keepsRenewing(token(), 6*time.Second)
		}},
		"a dead holder": {limit: limit, want: StatusOverdue, run: func(s *server, token func() string) {
			s.attempt(1, token(), time.Hour)
			s.wait(time.Minute)
		}},
		"a hung holder is stopped": {limit: limit, want: StatusHeld, run: func(s *server, token func() string) {
			hangs(s, token)
			s.takeOver(lifeTTL)
		}},
		"a renewing holder crashes": {want: StatusTwoHolders, run: func(s *server, token func() string) {
			s.keepsRenewing(token(), 15*time.Second)
			s.takeOver(lifeTTL)
		}},
		"a job overruns": {want: StatusTwoHolders, needsRandom: true, run: func(s *server, token func() string) {
			s.releasedJobs(2, token)
			s.attempt(1, token(), lifeTTL)
			s.takeOver(lifeTTL)
		}},
		"polls are rarer than renewals": {limit: limit, want: StatusOverdue, needsRandom: true,
			run: func(s *server, token func() string) {
				value := token()
				s.keepsRenewing(value, 3*time.Second)
				for range 4 {
					s.polls = false
					s.leads(value, 12*time.Second)
					s.polls = true
					s.wait(tick)
				}
			}},
		"an earlier run saw the hang begin": {limit: limit, want: StatusOverdue, needsRandom: true,
			run: func(s *server, token func() string) {
				value := token()
				s.attempt(1, value, lifeTTL)
				s.restart(&fakeMemory{own: s.now.Add(-time.Hour), renewed: s.now, period: 3 * time.Second})
				s.leads(value, 6*time.Second)
			}},
	}
}

// restart begins another run of dlock, which knows only what the memory has.
func (s *server) restart(m Memory) {
	rules := s.track.Rules
	s.log = new(HoldLog)
	rules.Holds = s.log
	rules.Memory = m
	s.track = NewHistory(rules)
	s.lock = new(Track)
	clear(s.stage.last)
}

// verdicts returns the status, the age and the alert at each poll.
func (life lockLife) verdicts(t *testing.T, token func() string) (all []string, last StatusName) {
	s := newServer(t, true, false)
	if life.limit > 0 {
		s.track.Statements = limited(life.limit).Statements
	}
	s.waiter = func() {
		l := &s.last
		age := "no age"
		if !l.HeldSince.IsZero() {
			age = fmt.Sprint(s.now.Sub(l.HeldSince).Round(tick), ", at least: ", l.HeldIsMinimum)
		}
		all = append(all, fmt.Sprintf("%s; %s; alert: %t", l.Status(), age, l.Status().Problem()))
	}
	life.run(s, token)
	return all, s.last.Status().Name
}

func TestTheFormOfATokenDecidesNoVerdict(t *testing.T) {
	for name, life := range lockLives() {
		t.Run(name, func(t *testing.T) {
			forms := tokenForms(rand.New(rand.NewPCG(seedtest.Seed(t), 0)))
			want, last := life.verdicts(t, forms[0].draw)
			if last != life.want {
				t.Fatalf("with a UUID it ends as %s, want %s", last, life.want)
			}
			for _, form := range forms[1:] {
				if form.mayBeName && life.needsRandom {
					continue
				}
				got, _ := life.verdicts(t, form.draw)
				if !slices.Equal(got, want) {
					t.Errorf("%s: %s", form.name, firstDifferentPoll(got, want))
				}
			}
		})
	}
}

func firstDifferentPoll(got, want []string) string {
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return fmt.Sprintf("poll %d has %q, and with a UUID %q", i, got[i], want[i])
		}
	}
	return fmt.Sprintf("%d polls, and with a UUID %d", len(got), len(want))
}

func TestNoRandomTokenIsTakenForAConstant(t *testing.T) {
	for _, form := range tokenForms(rand.New(rand.NewPCG(seedtest.Seed(t), 0))) {
		for range 200 {
			token := form.draw()
			kind := text(token).ValueKind(token)
			if kind == dialect.ConstantValue || kind == dialect.HolderValue && !form.mayBeName {
				t.Errorf("%s: %q is of kind %d", form.name, token, kind)
			}
		}
	}
}

func TestABusyLockWithAConstantPassesNoLimit(t *testing.T) {
	for _, value := range []string{"1", "locked", `{"locked":true}`} {
		life := lockLife{limit: 20 * time.Second, run: func(s *server, _ func() string) {
			for range 30 {
				s.del(1)
				s.attempt(1, value, lifeTTL)
				s.wait(2 * time.Second)
			}
		}}
		_, last := life.verdicts(t, nil)
		if last != StatusHeld {
			t.Errorf("%s: %s", value, last)
		}
	}
}

// Any write of a value that may repeat can be an acquisition, so a release may rely on no more than it could for 1.
func TestAReleaseProvesNoMoreOfARandomValueThanOfAConstant(t *testing.T) {
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	proofs := func(value string, seed uint64) (all []time.Duration) {
		writes := rand.New(rand.NewPCG(seed, 0))
		s := newServer(t, true, false)
		for range 12 {
			ttl := time.Duration(1+writes.IntN(20)) * time.Second // the expiry may move either way, or pass
			s.del(1)
			s.attempt(1, value, ttl)
			for range 1 + writes.IntN(12) {
				s.wait(tick)
				age := s.last.ProvenAge(s.now)
				all = append(all, age.AtLeast, age.EvenIfRenewed, age.SameValueFor, s.last.SeenUnrenewedFor(s.now))
			}
		}
		return all
	}
	for _, form := range tokenForms(r) {
		for range 3 {
			token := form.draw()
			if !text(token).Repeats(token) {
				continue
			}
			seed := r.Uint64()
			most := proofs("1", seed)
			for i, proven := range proofs(token, seed) {
				if proven > most[i] {
					t.Fatalf("%s: at poll %d, %v is proven of %q, and %v of 1", form.name, i/4, proven, token, most[i])
				}
			}
		}
	}
}

func TestAReleaseRestsOnNothingThatOnlyAnAlarmAssumes(t *testing.T) {
	renewedJobs := func(s *server, token func() string) {
		for range 4 {
			value := token()
			s.keepsRenewing(value, 9*time.Second)
			s.release(1, value)
			s.wait(time.Second)
		}
	}
	plainJobs := func(s *server, token func() string) { s.releasedJobs(4, token) }
	for name, c := range map[string]struct {
		jobs   func(*server, func() string)
		ttl    time.Duration
		spared []string
	}{
		"its group does not renew":   {plainJobs, time.Hour, nil},
		"its group renews":           {renewedJobs, time.Hour, []string{"hex 16"}},
		"it expires within a minute": {plainJobs, 100 * time.Second, []string{"hex 16"}},
	} {
		for _, form := range tokenForms(rand.New(rand.NewPCG(seedtest.Seed(t), 0))) {
			if !slices.Contains([]string{"UUID", "hex 16", "host:pid"}, form.name) {
				continue
			}
			s := newServer(t, true, false)
			c.jobs(s, form.draw)
			token := form.draw()
			s.attempt(1, token, c.ttl)
			for range 6 {
				s.wait(10 * time.Second)
				s.renew(1, token, c.ttl)
			}
			s.wait(50 * time.Second)

			isSpared := s.last.MayBeWithinLimit(s.log.Group("lock:x"), s.now)
			if !s.last.Overdue() || isSpared != slices.Contains(c.spared, form.name) {
				t.Errorf("%s, %s: %s, spared: %t", name, form.name, s.last.Status(), isSpared)
			}
		}
	}
}

func TestAThrottleThatStoresItsWorkersIDsRaisesNoAlarm(t *testing.T) {
	for _, ticksPerPoll := range []int{1, 3, 7, 11} {
		s := newServer(t, true, false)
		ticks := 0
		s.afterTick = func() {
			ticks++
			s.polls = ticks%ticksPerPoll == 0
		}
		for turn := range 8 {
			id := []string{"ee7cc5d0efebfea7", "91b0f3c27d4e5a68"}[turn%2]
			s.waiter = func() { s.attempt(1+turn%2, id, lifeTTL) }
			s.wait(time.Duration(3+turn%3) * lifeTTL)
			if s.overrun || s.last.Status().Problem() {
				t.Fatalf("with %d ticks per poll, in turn %d: %v", ticksPerPoll, turn, s.last.Findings)
			}
		}
	}
}

func TestADigestThatIsStoredAgainAfterItsExpiryCountsAsAConstant(t *testing.T) {
	verdict := func(value string, jobs int, pause time.Duration) string {
		s := newServer(t, true, false)
		s.jobs(jobs, "", lifeTTL)
		s.attempt(1, value, lifeTTL)
		s.wait(lifeTTL - tick + pause)
		s.waiter = func() { s.attempt(2, value, lifeTTL) }
		s.wait(2 * time.Second)
		return s.verdict()
	}
	for jobs, want := range map[int]string{1: "", 12: "overrun"} {
		for _, pause := range []time.Duration{0, 2 * time.Second} {
			for _, value := range []string{"1", "9e107d9d372bb682"} {
				got := verdict(value, jobs, pause)
				if got != want {
					t.Errorf("%s after %d jobs, free for %v: %q, want %q", value, jobs, pause, got, want)
				}
			}
		}
	}
}
