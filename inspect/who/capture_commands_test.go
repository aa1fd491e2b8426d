package who

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect/evidence"
	"dlock/lockcore/testdata/seedtest"
)

// The law of this file: the clients' choice among equivalent commands decides no verdict.

// idiom has the commands of one way to use a lock. Those after a | are a script's. KEY, TOKEN, MS and SECONDS stand for
// the arguments, and AT for the expiry. refused is what a failed attempt sends, if that differs.
type idiom struct{ acquire, refused, renew, release string }

func equivalentIdioms() (all []idiom) {
	const script = "EVALSHA %s 1 KEY TOKEN | GET KEY | "
	usual := idiom{
		acquire: "SET KEY TOKEN NX PX MS",
		renew:   "EVALSHA renew 1 KEY TOKEN MS | GET KEY | PEXPIRE KEY MS",
		release: fmt.Sprintf(script, "release") + "DEL KEY",
	}
	for _, acquire := range [][2]string{
		{usual.acquire}, {"SET KEY TOKEN EX SECONDS NX"}, {"SET KEY TOKEN NX PXAT AT"}, {"SET KEY TOKEN NX GET PX MS"},
		{"SETNX KEY TOKEN; EXPIRE KEY SECONDS", "SETNX KEY TOKEN"},
		{"MSETNX KEY TOKEN; PEXPIREAT KEY AT", "MSETNX KEY TOKEN"},
		{"MULTI; SETNX KEY TOKEN; EXPIRE KEY SECONDS NX; EXEC"},
		{"EVALSHA acquire 1 KEY TOKEN MS | SETNX KEY TOKEN | PEXPIRE KEY MS NX"},
	} {
		all = append(all, idiom{acquire[0], acquire[1], usual.renew, usual.release})
	}
	for _, renew := range []string{
		"EXPIRE KEY SECONDS", "PEXPIREAT KEY AT", "PEXPIRE KEY MS XX", "PEXPIRE KEY MS GT", "GETEX KEY PX MS",
		"GETEX KEY PXAT AT", "SETEX KEY SECONDS TOKEN", "SET KEY TOKEN XX PX MS",
	} {
		checked := "EVALSHA renew 1 KEY TOKEN MS | GET KEY | " + renew
		all = append(all, idiom{usual.acquire, "", renew, usual.release}, idiom{usual.acquire, "", checked, usual.release})
	}
	for _, release := range []string{"DEL KEY", "UNLINK KEY", "GETDEL KEY", "EXPIRE KEY 0", "PEXPIRE KEY -1", "EXPIREAT KEY 1"} {
		checked := fmt.Sprintf(script, "release") + release
		all = append(all, idiom{usual.acquire, "", usual.renew, release}, idiom{usual.acquire, "", usual.renew, checked})
	}
	return all
}

// captureScene writes a capture. Its times are in seconds.
type captureScene struct {
	idiom
	random *rand.Rand
	calls  []sceneCall
}

type sceneCall struct {
	at    float64
	lines string
}

const sceneLength = 66

// sceneHold is what a client sends with each command.
type sceneHold struct {
	host       int
	key, token string
	ttl        int
}

func (s *captureScene) hold(host int, key string, ttl int) sceneHold {
	return sceneHold{host, key, fmt.Sprintf("%016x%016x", s.random.Uint64(), s.random.Uint64()), ttl}
}

func (s *captureScene) send(at float64, h sceneHold, commands string) {
	now := second(at)
	arguments := strings.NewReplacer(
		" KEY", " "+h.key, " TOKEN", " "+h.token, " MS", " "+strconv.Itoa(1000*h.ttl), " SECONDS", " "+strconv.Itoa(h.ttl),
		" AT", fmt.Sprint(" ", now.UnixMilli()+int64(1000*h.ttl)),
	)
	var lines strings.Builder
	for call := range strings.SplitSeq(arguments.Replace(commands), ";") {
		source := fmt.Sprintf("10.0.0.%d:5000", h.host)
		for command := range strings.SplitSeq(call, "|") {
			words := strings.Join(strings.Fields(command), `" "`)
			fmt.Fprintf(&lines, "%d.%06d [0 %s] \"%s\"\n", now.Unix(), now.Nanosecond()/1000, source, words)
			source = "lua"
		}
	}
	if at <= sceneLength {
		s.calls = append(s.calls, sceneCall{at, lines.String()})
	}
}

func (s *captureScene) repeat(from, to, period float64, h sceneHold, commands string) {
	for at := from + s.random.Float64()/10; at < to; at += period {
		s.send(at, h, commands)
	}
}

func (s *captureScene) wait(from, to float64, h sceneHold) {
	s.repeat(from, to, 0.5, h, cmp.Or(s.refused, s.acquire))
}

// briefHolds shows what is usual in the group.
func (s *captureScene) briefHolds(ttl int) {
	for n := range 20 {
		h := s.hold(1+n%3, fmt.Sprint("lock:order:", 100+n), ttl)
		start := 3*float64(n) + s.random.Float64()
		s.send(start, h, s.acquire)
		s.send(start+2, h, s.release)
	}
}

func (s *captureScene) text() string {
	s.send(sceneLength, sceneHold{host: 9}, "PING")
	slices.SortStableFunc(s.calls, func(a, b sceneCall) int { return cmp.Compare(a.at, b.at) })
	var text strings.Builder
	text.WriteString("OK\n")
	for _, call := range s.calls {
		text.WriteString(call.lines)
	}
	return text.String()
}

func reportOf(t *testing.T, capture string) Report {
	t.Helper()
	report, stats, err := FromCapture(strings.NewReader(capture), "capture", Request{Any: true, Retried: true})
	if err != nil || stats.Unreadable > 0 {
		t.Fatalf("%+v, %v", stats, err)
	}
	return report
}

// alarmsOf lists the keys and IDs of the findings of high severity.
func alarmsOf(r Report) string {
	var alarms []string
	for _, f := range r.Findings {
		if f.Severity == evidence.High {
			alarms = append(alarms, f.Key+" "+f.ID)
		}
	}
	return strings.Join(alarms, ", ")
}

const culprit = "lock:order:7"

func deadHolder(s *captureScene) {
	s.briefHolds(600)
	s.send(1, s.hold(4, culprit, 600), s.acquire)
	s.wait(2, sceneLength, s.hold(5, culprit, 600))
	s.wait(2.2, sceneLength, s.hold(6, culprit, 600))
}

func hungHolder(s *captureScene) {
	s.briefHolds(30)
	h := s.hold(4, culprit, 30)
	s.send(1, h, s.acquire)
	s.repeat(6, sceneLength, 5, h, s.renew)
}

// overrun has a late release. Unless that compares the token, it removes the next holder's lock.
func overrun(s *captureScene) {
	s.briefHolds(5)
	first := s.hold(4, culprit, 5)
	next := s.hold(5, culprit, 5)
	s.send(50, first, s.acquire)
	s.wait(51, 54.9, next)
	s.send(55.2, next, s.acquire)
	comparison, _, isChecked := strings.CutLast(s.release, "|")
	if isChecked {
		s.send(57, first, comparison)
	} else {
		s.send(57, first, s.release)
	}
	s.send(58.5, next, s.release)
}

// healthyJobs has a job that renews while another waits, and a leader in another group.
func healthyJobs(s *captureScene) {
	s.briefHolds(600)
	for start := 5.0; start < sceneLength; start += 20 {
		key := fmt.Sprint("lock:order:", 500+start)
		job := s.hold(4, key, 6)
		next := s.hold(5, key, 6)
		s.send(start, job, s.acquire)
		s.repeat(start+2, start+7, 2, job, s.renew)
		s.wait(start+1, start+7.9, next)
		s.send(start+8, job, s.release)
		s.send(start+8.2, next, s.acquire)
		s.send(start+10, next, s.release)
	}
	leader := s.hold(7, "lock:leader", 30)
	s.send(1, leader, s.acquire)
	s.repeat(6, sceneLength, 5, leader, s.renew)
	s.wait(2, sceneLength, s.hold(8, leader.key, 30))
}

// forEachIdiom plays a scene with each set of commands, and with several draws of its tokens and times.
func forEachIdiom(t *testing.T, play func(*captureScene), check func(idiom, Report)) {
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for _, commands := range slices.Repeat(equivalentIdioms(), labtest.Size(1, 5)) {
		s := &captureScene{idiom: commands, random: random}
		play(s)
		check(commands, reportOf(t, s.text()))
	}
}

func TestTheChoiceOfCommandsDecidesNoVerdict(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		play func(*captureScene)
		want []string // one of these
	}{
		"a dead holder": {deadHolder, []string{culprit + " blocking"}},
		"a hung holder": {hungHolder, []string{culprit + " overdue"}},
		"an overrun":    {overrun, []string{culprit + " overrun", culprit + " overrun, " + culprit + " foreign-release"}},
		"healthy jobs":  {healthyJobs, []string{""}},
	} {
		t.Run(name, func(t *testing.T) {
			forEachIdiom(t, c.play, func(commands idiom, r Report) {
				if !slices.Contains(c.want, alarmsOf(r)) {
					t.Errorf("%+v: %q", commands, alarmsOf(r))
				}
			})
		})
	}
}

// dataKeys has keys that any host extends or removes, with commands that compare nothing.
func dataKeys(s *captureScene) {
	_, renew, _ := strings.CutLast("|"+s.renew, "|")
	_, release, _ := strings.CutLast("|"+s.release, "|")
	for n := range 4 {
		start := float64(n) + s.random.Float64()
		for _, kind := range []struct{ prefix, value, use string }{
			{"session:", "", renew},
			{"cache:page:", `{\"id\":7,\"title\":\"home\"}`, "GET KEY;" + renew},
			{"hits:", "0", "INCR KEY;" + renew},
		} {
			h := s.hold(1, fmt.Sprint(kind.prefix, n), 600)
			h.token = cmp.Or(kind.value, h.token)
			s.send(start, h, s.acquire)
			end := start + 3 + float64(n%2)*sceneLength
			for h.host = 1; h.host <= 3; h.host++ {
				s.repeat(start+0.3*float64(h.host), end, 10, h, kind.use)
			}
			s.send(end+0.1, h, release)
		}
	}
}

func TestNoCommandMakesALockOfData(t *testing.T) {
	t.Parallel()
	forEachIdiom(t, dataKeys, func(commands idiom, r Report) {
		if len(r.Findings)+len(r.Locks) > 0 {
			t.Errorf("%+v: %d locks, %+v", commands, len(r.Locks), r.Findings)
		}
	})
}

func TestAnyHostMayRedeemAOneTimeToken(t *testing.T) {
	t.Parallel()
	for _, redeem := range []string{"GETDEL KEY", "EVALSHA redeem 1 KEY | GETDEL KEY"} {
		s := &captureScene{random: rand.New(rand.NewPCG(seedtest.Seed(t), 0))}
		for n := range 20 {
			h := s.hold(1+n%2, "handoff:7", 60)
			start := 3 * float64(n)
			s.send(start, h, "SET KEY TOKEN NX EX SECONDS")
			for _, host := range []int{2 - n%2, h.host} { // the link is opened twice
				start++
				s.send(start, sceneHold{host: host, key: h.key}, redeem)
			}
		}
		r := reportOf(t, s.text())
		if len(r.Findings) > 0 {
			t.Errorf("%s: %+v", redeem, r.Findings)
		}
	}
}

// The user logs in again after each logout, which is no series of refused attempts.
func TestASessionThatIsCreatedAgainAfterGETDELIsNoLock(t *testing.T) {
	t.Parallel()
	for _, use := range []string{"GET KEY", "GET KEY; EXPIRE KEY SECONDS", "GETEX KEY EX SECONDS"} {
		s := &captureScene{random: rand.New(rand.NewPCG(seedtest.Seed(t), 0))}
		for n := range 4 {
			h := s.hold(1+n%2, "visit:7", 600)
			start := 10 * float64(n)
			s.send(start, h, "SET KEY TOKEN NX EX SECONDS")
			for request := range 4 {
				h.host = 1 + request%2
				s.send(start+1+float64(request), h, use)
			}
			s.send(start+6, h, "GETDEL KEY")
		}
		r := reportOf(t, s.text())
		if len(r.Findings) > 0 {
			t.Errorf("%s: %s", use, alarmsOf(r))
		}
	}
}

func TestALeaseThatAnotherHostExtendsIsNotOverdue(t *testing.T) {
	t.Parallel()
	for _, extend := range []string{"EXPIRE KEY SECONDS", "EXPIRE KEY SECONDS XX", "GETEX KEY EX SECONDS"} {
		s := &captureScene{idiom: equivalentIdioms()[0], random: rand.New(rand.NewPCG(seedtest.Seed(t), 0))}
		s.renew = extend
		hungHolder(s)
		s.send(33, sceneHold{host: 5, key: culprit, ttl: 30}, extend)
		if strings.Contains(alarmsOf(reportOf(t, s.text())), "overdue") {
			t.Errorf("%s: overdue", extend)
		}
	}
}

func TestTheLinesThatScriptAddsChangeNoVerdict(t *testing.T) {
	t.Parallel()
	s := &captureScene{idiom: equivalentIdioms()[0], random: rand.New(rand.NewPCG(seedtest.Seed(t), 0))}
	deadHolder(s)
	capture := strings.ReplaceAll(s.text(), "\n", "\r\n")
	date := epoch.UTC().Format(time.DateTime)
	for _, frame := range [][2]string{
		{`Script started on DATE [TERM="xterm" TTY="/dev/pts/1" COLUMNS="80" LINES="24"]`, `Script done on DATE [COMMAND_EXIT_CODE="130"]`},
		{`Skript gestartet auf DATE [COMMAND="redis-cli monitor" TERM="xterm"]`, `Skript beendet auf DATE [COMMAND_EXIT_CODE="0"]`},
		{"Script started on DATE", "Script done on DATE"},
	} {
		first := strings.Replace(frame[0], "DATE", date, 1) + "\n"
		last := "^C\r\n\n" + strings.Replace(frame[1], "DATE", date, 1) + "\n"
		for _, saved := range []string{first + capture + last, first + capture + last + first + last} {
			if alarmsOf(reportOf(t, saved)) != culprit+" blocking" {
				t.Errorf("%q: %q", frame, alarmsOf(reportOf(t, saved)))
			}
		}
	}
}

// A worker that blocks at once never renews, and no other job of its queue need finish.
func TestAnExpiryIsAnOverrunIfItsLibraryAlwaysRenews(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	const start = "EVALSHA start 0 TOKEN | SET KEY TOKEN PX MS"
	const worker = "8743c9c0-0795-4907-87fd-6c719a6b458%d:%d"
	for range 20 {
		s := &captureScene{random: random}
		finished := random.IntN(3)
		for n := range finished {
			h := sceneHold{3, fmt.Sprint("bull:render:", 50+n, ":lock"), fmt.Sprintf(worker, 3, n), 30}
			s.send(float64(n), h, start)
			s.send(float64(n)+0.5, h, "EVALSHA finish 0 TOKEN | GET KEY | DEL KEY")
		}
		ttl := 4 + random.IntN(27)
		stalled := sceneHold{1, "bull:render:7:lock", fmt.Sprintf(worker, 1, 1), ttl}
		s.send(1, stalled, start)
		want := ""
		if random.IntN(4) > 0 { // otherwise the queue never runs the job again
			s.send(float64(2+ttl), sceneHold{2, stalled.key, fmt.Sprintf(worker, 2, 1), 60}, start)
			want = stalled.key + " overrun"
		}
		r := reportOf(t, s.text())
		if alarmsOf(r) != want || len(r.NeverReleased()) > 0 {
			t.Errorf("after %d finished jobs, with a TTL of %d s: %q, want %q", finished, ttl, alarmsOf(r), want)
		}
	}
}
