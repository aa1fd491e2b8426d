package e2e

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

// startExporter returns once the exporter is ready. It ends with the test, or with stop.
func startExporter(t *testing.T, env []string, args ...string) (address string, stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	first := make(clitest.FirstLine, 1)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		defer close(first)
		p := harness.NewProgram(env, strings.NewReader(""), first, t.Output())
		p.Main(ctx, append([]string{"export", "--listen", "127.0.0.1:0", "--interval", "100ms"}, args...))
	}()
	stop = func() {
		cancel()
		<-ended
	}
	t.Cleanup(stop)
	address = regexp.MustCompile(`http://[^/]+`).FindString(<-first)
	labtest.Eventually(t, "the exporter is ready", func() bool { return bodyOf(t, address+"/readyz") == "ok\n" })
	return address, stop
}

func bodyOf(t *testing.T, address string) string {
	t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Body.Close()
	body, _ := io.ReadAll(reply.Body) // a cut body fails the caller's comparison
	return string(body)
}

// laptopOf is another user of the same servers, with an empty state.
func laptopOf(s *harness.Site) *harness.Site {
	laptop := *s
	laptop.State = s.T.TempDir()
	return &laptop
}

// withOldLocks starts an exporter that alone knows that the keys are two hours old.
func withOldLocks(s *harness.Site, values map[string]string, ttl time.Duration, args ...string) (address string) {
	for key, value := range values {
		s.SetIdle(key, value, ttl)
	}
	address, _ = startExporter(s.T, s.Env(), args...)
	for key := range values {
		s.Do([]int{1}, "GET", key)
	}
	return address
}

func forwardTo(address string, change func(*url.URL)) http.Handler {
	to, _ := url.Parse(address) // startExporter has used it
	return &httputil.ReverseProxy{
		Transport: &http.Transport{DisableKeepAlives: true},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(to)
			change(r.Out.URL)
		},
	}
}

func serve(t *testing.T, handler http.Handler) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// withoutServerIDs is as an exporter of servers that do not identify themselves, behind a proxy that fails once.
func withoutServerIDs(t *testing.T, address string) string {
	var requests atomic.Int32
	return serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1)%2 == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		reply := bodyOf(t, address+r.URL.RequestURI())
		_, _ = io.WriteString(w, regexp.MustCompile(`"ids":\[.*?\]`).ReplaceAllString(reply, `"ids":null`))
	}))
}

func TestCommandsStartWithTheExportersAgesAndStatements(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	values := map[string]string{"lock:late": uuid.NewString(), "lock:one": "locked", "lock:allowed": uuid.NewString()}
	exporter := "--exporter=" + withOldLocks(s, values, 5*time.Hour, "--max-hold=lock:*=1h", "--max-hold=lock:allowed=none")

	harness.WantCode(t, laptopOf(s).Run("ls", "--fail-on", "overdue", "--max-hold=lock:*=1h"), exit.Incomplete)
	harness.WantPrinted(t, laptopOf(s).Run("ls", "--fail-on", "overdue", exporter), exit.Trouble, `found 2 locks .*\(lock:late, lock:one\)`)
	harness.WantCode(t, laptopOf(s).Run("ls", "--fail-on", "overdue", exporter, "--max-hold=lock:*=3h"), exit.OK)
	harness.WantPhrases(t, laptopOf(s).Run("get", "lock:one", exporter).Out, "its stated limit is 1h")
	e := laptopOf(s).Run("why", "*late", "--for", "1s", exporter)
	harness.WantPrinted(t, e, exit.Trouble, "dlock release lock:late")

	doctor := laptopOf(s).Run("doctor", "--watch", "0", exporter)
	harness.WantPhrases(t, doctor.Out, "the exporter is reachable and watches these servers")
	harness.WantJSON(t, "doctor", laptopOf(s).Run("doctor", "--watch", "0", "-o", "json", exporter).Out)

	var readers sync.WaitGroup
	for range 6 {
		readers.Go(func() { harness.WantCode(t, laptopOf(s).Run("ls", "--fail-on", "split", exporter), exit.OK) })
	}
	readers.Wait()
}

func TestTheExportersStuckAfterAppliesUnlessOneIsGiven(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	exporter := "--exporter=" + withOldLocks(s, map[string]string{"lock:a": uuid.NewString()}, 5*time.Hour, "--stuck-after=3h")
	harness.WantCode(t, laptopOf(s).Run("ls", "--fail-on", "stuck", exporter), exit.OK)
	harness.WantCode(t, laptopOf(s).Run("ls", "--fail-on", "stuck", exporter, "--stuck-after=10m"), exit.Trouble)
}

func TestTheExportersAgeIsOnlyForTheSameHold(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	values := map[string]string{"lock:renewed": uuid.NewString(), "lock:token": uuid.NewString(), "lock:one": "locked"}
	reply := bodyOf(t, withOldLocks(s, values, time.Hour)+"/locks?form=evidence")
	s.Send("EXPIRE lock:renewed 7200;SET lock:one locked EX 7200;SET lock:token " + uuid.NewString() + " KEEPTTL")

	// The exporter's clock is wrong too.
	reply = regexp.MustCompile(`"at":"\d{4}`).ReplaceAllString(reply, `"at":"1999`)
	e := laptopOf(s).Run("ls", "--fail-on", "stuck", "--exporter", replying(t, reply))
	harness.WantPrinted(t, e, exit.Trouble, `found 1 lock stuck \(lock:renewed\)`)
}

func replying(t *testing.T, body string) string {
	return serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
}

func TestTheExportersKeysAreLocksUnderAnyName(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	values := map[string]string{"billing:42": uuid.NewString(), "nightly": "locked"}
	address := withOldLocks(s, values, 5*time.Hour, "billing:*", "nightly")
	for _, exporter := range []string{address, withoutServerIDs(t, address)} {
		// The second one is compared by its holds, since the laptop has another address.
		laptop := laptopOf(s)
		laptop.URLs = []string{harness.ForwardSlowly(t, s.URLs[0], 0)}
		e := laptop.Run("ls", "--fail-on", "stuck", "--exporter", exporter)
		harness.WantPrinted(t, e, exit.Trouble, `found 2 locks stuck \(billing:42, nightly\)`)
		e = laptop.Run("get", "billing:42", "nightly", "--exporter", exporter)
		harness.WantPrinted(t, e, exit.OK, `billing:42.*HELD.*nightly.*HELD`)
		harness.WantOnEitherStream(t, e, "!DATA", "!data", "!perhaps", "!the exporter")
	}
}

func TestAnExporterWithSeveralDeploymentsIsSearchedForTheseServers(t *testing.T) {
	t.Parallel()
	other := harness.NewSite(t, lab.Process, 1)
	s := harness.NewSite(t, lab.Process, 1)
	other.SetIdle("lock:other", uuid.NewString(), 5*time.Hour)
	s.SetIdle("lock:old", uuid.NewString(), 5*time.Hour)
	config := harness.WriteConfig(t, fmt.Sprintf("[profile.a]\nnodes = [%q]\nexporter = 'localhost:1'\n[profile.b]\nnodes = [%q]\n",
		other.URLs[0], s.URLs[0]))
	address, _ := startExporter(t, []string{"XDG_STATE_HOME=" + s.State}, "--config", config, "--profile", "a,b", "--timeout", "10s")
	labtest.Eventually(t, "both are scanned", func() bool {
		locks := bodyOf(t, address+"/locks")
		return strings.Contains(locks, "lock:old") && strings.Contains(locks, "lock:other")
	})
	s.Do([]int{1}, "GET", "lock:old")
	for _, exporter := range []string{address, withoutServerIDs(t, address)} {
		harness.WantPrinted(t, laptopOf(s).Run("ls", "--fail-on", "stuck", "--exporter", exporter), exit.Trouble, "lock:old")
	}
	for _, exporter := range []string{address + "?deployment=a", withoutServerIDs(t, address)} {
		e := harness.NewSite(t, lab.Process, 1).Run("ls", "--fail-on", "stuck", "--exporter", exporter)
		harness.WantPrinted(t, e, exit.Incomplete, "the exporter watches other servers")
	}
	harness.WantPrinted(t, laptopOf(s).Run("ls", "--db", "2", "--fail-on", "stuck", "--exporter", address),
		exit.Incomplete, "watches database 0, and not 2")
}

func TestAnExporterThatCannotBeUsedGetsOneLine(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:a " + uuid.NewString() + " EX 3000")
	address, stop := startExporter(t, s.Env(), "--max-hold=lock:a=1h", "--leader=lock:leader")
	good := bodyOf(t, address+"/locks?form=evidence")
	full := bodyOf(t, address+"/locks")
	stop()
	changed := func(from, to string) string {
		return replying(t, regexp.MustCompile(from).ReplaceAllString(good, to))
	}
	silent := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	const invalid = "not dlock's /locks"

	for _, c := range []struct{ exporter, cause string }{
		{serve(t, silent), "does not reply in time"},
		{serve(t, http.RedirectHandler(replying(t, good), http.StatusFound)), "HTTP 302"},
		{replying(t, "<html>\x1b[2J"), invalid},
		{replying(t, good[:len(good)-20]), "ended its reply early"},
		{replying(t, `{"x":"`+strings.Repeat("a", 20<<20)), "more than dlock reads"},
		{changed(`"schema":1`, `"schema":2`), "later version"},
		{changed(`"watched_ms":\d+,`, ""), "upgrade it"},
		{replying(t, full), "upgrade it"},
		{changed(`"max_hold_ms":\d+`, `"max_hold_ms":9223372036854775807`), invalid},
		{changed(`"max_hold_ms":\d+`, `"max_hold_ms":-1`), invalid},
		{changed(`"missing_ms":\d+`, `"missing_ms":9223372036854775807`), invalid},
		{changed(`"statements":\[`, `$0`+strings.Repeat(`{"glob":"a","leaders":1},`, inspect.MaxStatements)), invalid},
		{changed(`"glob":"lock:a"`, `"glob":"`+strings.Repeat("a*", 30)+`"`), "too many stars"},
		{changed(`"age_ms":\d+`, `"age_ms":3600000`), "stopped polling"},
		{changed(`"state":"up"`, `"state":"down"`), "cannot read its nodes"},
	} {
		e := laptopOf(s).Run("ls", "--fail-on", "split", "--exporter", c.exporter)
		harness.WantCode(t, e, exit.Incomplete)
		harness.WantSentence(t, e, "the exporter ", c.cause)
		harness.WantPhrases(t, e.Out, "lock:a")
	}

	broken := "--exporter=" + replying(t, "")
	harness.WantCode(t, laptopOf(s).Run("ls", broken), exit.OK)
	harness.WantCode(t, laptopOf(s).Run("get", "lock:a", broken), exit.OK)
	e := laptopOf(s).Run("why", "lock:a", "--for", "1s", broken)
	harness.WantCode(t, e, exit.Incomplete)
	harness.WantSentence(t, e, invalid)
	harness.WantPhrases(t, laptopOf(s).Run("doctor", "--watch", "0", broken).Out, invalid)

	// An unknown kind of statement is skipped, a glob is escaped, and an age is bounded.
	odd := strings.Replace(good, `"statements":[`, `"statements":[{"glob":"lock:a","new":1},{"glob":"\u001b[2J","leaders":1},`, 1)
	odd = regexp.MustCompile(`"holder":`).ReplaceAllString(regexp.MustCompile(`,"held_ms":\d+`).ReplaceAllString(odd, ""),
		`"held_ms":9223372036854775807,"holder":`)
	e = laptopOf(s).Run("ls", "--fail-on", "overdue", "--exporter", replying(t, odd))
	harness.WantPrinted(t, e, exit.Trouble, `overdue \(lock:a\)`)
	harness.WantUnsaid(t, e, "\x1b")
}

func TestAnExportersTLSAndPassword(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:new " + uuid.NewString() + " EX 3000") // why suggests a longer run, or a release once it is older
	address := withOldLocks(s, map[string]string{"lock:old": uuid.NewString()}, 5*time.Hour,
		"--web-auth", harness.WriteConfig(t, "ops:secret-word\n"))
	front := httptest.NewUnstartedServer(forwardTo(address, func(*url.URL) {}))
	front.Config.ErrorLog = log.New(io.Discard, "", 0)
	front.StartTLS()
	defer front.Close()
	ca := "--cacert=" + harness.WriteFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw})))
	as := func(login string) string { return "--exporter=https://" + login + front.Listener.Addr().String() }
	check := func(args ...string) harness.Result {
		return laptopOf(s).Run(append([]string{"ls", "--fail-on", "stuck"}, args...)...)
	}

	harness.WantPrinted(t, check(as("ops:secret-word@"), ca), exit.Trouble, "lock:old")
	harness.WantPrinted(t, check(as("ops:secret-word@")), exit.Incomplete, "--cacert")
	harness.WantPrinted(t, check(as("ops:secret-wrong@"), ca), exit.Incomplete, "rejects the user name or the password")
	harness.WantPrinted(t, check(as(""), ca), exit.Incomplete, "DLOCK_EXPORTER_PASSWORD")
	harness.WantPrinted(t, check(as("ops:secret-/word@")), exit.Usage, "percent-encode")
	config := harness.WriteConfig(t, fmt.Sprintf("[profile.p]\nexporter_password_file = %q\n", harness.WriteConfig(t, "secret-word\n")))
	harness.WantPrinted(t, check(as("ops@"), ca, "--config", config, "--profile", "p"), exit.Trouble, "lock:old")

	harness.WantPrinted(t, s.Run("config", as("ops:secret-word@")), exit.OK, "https://ops@127")
	harness.WantPrinted(t, s.Run("config", as("secret-word@")), exit.OK, "https://127")
	e := laptopOf(s).Run("why", "lock:new", "--for", "1s", as("ops:secret-word@"), ca)
	harness.WantPrinted(t, e, exit.OK, "dlock (why|release) lock:new .*--exporter '?https://ops@127")
}

func TestNoReleaseByAgeRestsOnTheExportersWord(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	values := make(map[string]string)
	for n := range 8 {
		values[fmt.Sprint("lock:order:", n)] = uuid.NewString()
	}
	exporter := "--exporter=" + withOldLocks(s, values, 5*time.Hour, "--max-hold=lock:order:*=1h")
	laptop := laptopOf(s)

	e := laptop.Run("why", "*order:*", "--for", "2s", exporter)
	harness.WantPrinted(t, e, exit.Trouble, `is leaking.*dlock release --match 'lock:order:\*' --if-held-for 60m --watch\n`)
	harness.WantCode(t, laptop.Run("ls", exporter), exit.OK)
	harness.LiveOn(t, laptop, func(ctx context.Context, c tui.Config, source tui.Source) error {
		until, stop := harness.SnapshotsOf(t, ctx, source)
		defer stop()
		until("the exporter's ages", func(snap inspect.Snapshot) bool {
			for _, l := range snap.Locks {
				if l.ProvenAge(snap.At).AtLeast > time.Hour || l.ProvenOverdue(nil, snap.At) {
					t.Errorf("the age of %s counts as proven", l.ID.Key)
				}
			}
			return len(snap.Locks) == len(values) && snap.Locks[0].Overdue()
		})
		isComplete, isMissing := c.Exporter()
		read, err := source.Get(ctx, "lock:order:1")
		if err != nil || !isComplete || isMissing || read.At.Sub(read.Locks[0].HeldSince) > time.Hour {
			t.Errorf("complete %t, missing %t, and the dialog reads %+v: %v", isComplete, isMissing, read.Locks, err)
		}
		return nil
	}, exporter)

	e = laptop.Run("release", "--match", "lock:order:*", "--if-held-for", "1h", "--yes", exporter)
	harness.WantPrinted(t, e, exit.Incomplete,
		`left out 8 locks.*its age is not proven.*dlock release --match 'lock:order:\*' --if-held-for 1h --watch --yes`)
	for key := range values {
		if s.Stored(1, key) == "" {
			t.Errorf("%s was released", key)
		}
	}
	harness.WantCode(t, laptop.Run("ls", "--fail-on", "stuck,problem", "--stuck-after", "1h"), exit.OK)
	files, _ := os.ReadDir(filepath.Join(laptop.State, "dlock"))
	isDerived := func(f os.DirEntry) bool { return regexp.MustCompile(`^(groups|verdicts)\.`).MatchString(f.Name()) }
	if len(files) == 0 || slices.ContainsFunc(files, isDerived) {
		t.Errorf("saved: %v", files)
	}
}

func TestACommandTakesTheExportersUsualHoldTimes(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	address, _ := startExporter(t, s.Env())
	for n := range 3 {
		key := fmt.Sprint("lock:order:", n)
		s.Send("SET " + key + " " + uuid.NewString() + " EX 3000")
		labtest.Eventually(t, "it is held", func() bool { return strings.Contains(bodyOf(t, address+"/locks?form=evidence"), key) })
		s.Send("DEL " + key)
	}
	labtest.Eventually(t, "three releases", func() bool {
		return strings.Contains(laptopOf(s).Run("ls", "--groups", "-o", "json", "--exporter", address).Out, `"released": 3`)
	})

	harness.LiveOn(t, laptopOf(s), func(ctx context.Context, _ tui.Config, source tui.Source) error {
		until, stop := harness.SnapshotsOf(t, ctx, source)
		defer stop()
		until("statistics on which no release rests", func(snap inspect.Snapshot) bool {
			g := snap.Groups.Of("lock:order:1")
			return g != nil && g.Reported
		})
		return nil
	}, "--exporter", address)
}

func TestASavedListShowsNoReleasedLockAsExpired(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:a " + uuid.NewString() + " EX 3000")
	held := s.Run("ls", "-o", "json").Out
	endedAs := func(status string) string {
		ended := strings.Replace(held, `"state": "held"`, `"state": "expired"`, 1)
		return harness.WriteFile(t, strings.Replace(ended, `"status": "held"`, `"status": "`+status+`"`, 1))
	}
	onTerminal := harness.Terminals{Out: true}
	harness.WantOnEitherStream(t, s.RunOn(onTerminal, "ls", "--from", endedAs("released")), "!lock:a")
	harness.WantPhrases(t, s.RunOn(onTerminal, "ls", "--from", endedAs("expired")).Out, "lock:a")
	harness.WantOnEitherStream(t, s.Run("ls", "--from", endedAs("released")), "!lock:a")
}

func TestTheLiveViewShowsTheExportersProblemsBeforeItScans(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:healthy " + uuid.NewString() + " EX 3000")
	s.Send("SET mail:leader " + uuid.NewString() + " EX 3000")
	address := withOldLocks(s, map[string]string{"billing:7": uuid.NewString()}, 5*time.Hour,
		"--max-hold=billing:*=1h", "--leader=mail:leader")
	harness.LiveOn(t, laptopOf(s), func(ctx context.Context, _ tui.Config, source tui.Source) error {
		ctx, stop := context.WithTimeout(ctx, labtest.Patience)
		defer stop()
		var first inspect.Snapshot
		_ = source.Watch(ctx, func(snap inspect.Snapshot) {
			if first.Locks == nil && len(snap.Statements) > 0 && len(snap.Locks) > 0 {
				first = snap
				stop()
			}
		})
		if len(first.Locks) != 2 || first.Locks[0].Overdue() == first.Locks[1].Overdue() {
			t.Errorf("the first snapshot has %+v, want the overdue lock and the leader", first.Locks)
		}
		if len(first.Leaders) != 1 || first.Leaders[0].IsMissing() {
			t.Errorf("the first snapshot has the leaders %+v", first.Leaders)
		}
		return nil
	}, "--exporter", address)
}

func TestTheLiveViewDoesNotWaitForTheExporter(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:a " + uuid.NewString() + " EX 3000")
	shown := make(chan struct{})
	address := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-shown:
			w.WriteHeader(http.StatusBadGateway)
		case <-r.Context().Done():
		}
	}))
	harness.LiveOn(t, s, func(ctx context.Context, c tui.Config, source tui.Source) error {
		until, stop := harness.SnapshotsOf(t, ctx, source)
		defer stop()
		until("the lock", func(snap inspect.Snapshot) bool { return len(snap.Locks) == 1 })
		close(shown)
		harness.WantPhrases(t, <-c.Notices, "the exporter ")
		isComplete, isMissing := c.Exporter()
		if isComplete || !isMissing {
			t.Errorf("complete %t, missing %t", isComplete, isMissing)
		}
		return nil
	}, "--exporter", address)
}

func TestAMissingLeaderOutlastsTheExportersRestart(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:frozen " + uuid.NewString() + " EX 3000")
	stated := []string{"--leader=lock:dead", "--leader=lock:frozen"}
	_, stop := startExporter(t, s.Env(), stated...)
	stop()
	files, _ := filepath.Glob(filepath.Join(s.State, "dlock", "leaders.*"))
	if len(files) != 1 {
		t.Fatalf("saved: %q", files)
	}

	restartAfter := func(pause time.Duration) harness.Result {
		at := time.Now().Add(-pause)
		expiry := time.Now().Add(s.Database(0).PTTL(t.Context(), "lock:frozen").Val())
		saved, _ := json.Marshal(agecache.SeenLeaders{At: at, Leaders: []inspect.Leadership{
			{Glob: "lock:dead", Stated: 1, MissingSince: at.Add(-90 * time.Minute)},
			{Glob: "lock:frozen", Stated: 1, MissingSince: at.Add(-90 * time.Minute), Lapsed: []inspect.LapsedLeader{{Key: "lock:frozen", Expiry: expiry}}},
		}})
		if err := os.WriteFile(files[0], saved, 0o600); err != nil {
			t.Fatal(err)
		}
		address, stop := startExporter(t, s.Env(), stated...)
		defer stop()
		return laptopOf(s).Run("ls", "--fail-on", "problem", "--exporter", address)
	}
	e := restartAfter(time.Second)
	harness.WantCode(t, e, exit.Trouble)
	harness.WantOnEitherStream(t, e, "lock:dead has had no leader for 1h", "lock:frozen has had no leader for 1h")
	harness.WantCode(t, restartAfter(2*time.Minute), exit.OK)
}
