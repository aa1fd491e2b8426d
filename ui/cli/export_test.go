package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
)

// exporting is a `dlock export` that runs.
type exporting struct {
	t      *testing.T
	url    string
	client *http.Client
	emit   chan inspect.Snapshot
	stop   func() harness.Result
}

func startExport(t *testing.T, args ...string) *exporting {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	x := &exporting{t: t, client: &http.Client{Transport: &http.Transport{}}, emit: make(chan inspect.Snapshot)}
	fake := &harness.FakeInspector{OnWatch: func(ctx context.Context, emit func(inspect.Snapshot)) error {
		for {
			select {
			case s := <-x.emit:
				emit(s)
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}}
	address, ended := make(firstLine, 1), make(chan harness.Result, 1)
	go func() {
		ended <- harness.Invocation{Args: append([]string{"export", "--listen", "127.0.0.1:0"}, args...), Fake: fake, Stdout: address, Ctx: ctx}.Run(t)
	}()
	x.stop = func() harness.Result {
		cancel()
		x.client.CloseIdleConnections()
		e := <-ended
		ended <- e
		return e
	}
	t.Cleanup(func() { x.stop() })
	select {
	case line := <-address:
		x.url = regexp.MustCompile(`^listening on (https?://\S+)/metrics\n$`).FindStringSubmatch(line)[1]
	case e := <-ended:
		ended <- e
		t.Fatalf("it ended: %+v", e)
	}
	return x
}

// see has the exporter take in a snapshot before see returns.
func (x *exporting) see(s inspect.Snapshot) {
	x.emit <- s
	x.emit <- s // taken only once the one before has been
}

func (x *exporting) get(path string, change ...func(*http.Request)) (int, string) {
	x.t.Helper()
	r, err := http.NewRequestWithContext(x.t.Context(), "GET", x.url+path, nil)
	if err != nil {
		x.t.Fatal(err)
	}
	for _, c := range change {
		c(r)
	}
	answer, err := x.client.Do(r)
	if err != nil {
		x.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		x.t.Fatal(err)
	}
	return answer.StatusCode, string(body)
}

func (x *exporting) want(path string, code int, words ...string) {
	x.t.Helper()
	got, body := x.get(path)
	if got != code {
		x.t.Errorf("%s: %d, want %d: %.300s", path, got, code, body)
	}
	for _, w := range words {
		if !strings.Contains(body, w) {
			x.t.Errorf("%s does not say %q: %.3000s", path, w, body)
		}
	}
}

func TestExport(t *testing.T) {
	x := startExport(t)
	x.want("/", 200, "/metrics", "/locks", "/healthz", "/readyz")
	x.want("/nothing", 404)
	x.want("/healthz", 200, "ok")
	x.want("/readyz", 503, "first refresh")
	x.want("/locks", 503, "first refresh")
	x.want("/metrics", 200, "dlock_snapshot_blind 1", "go_goroutines", "process_")

	s := harness.EveryKind()
	s.Target.Nodes[4].Error = "WRONGPASS hunter2"
	x.see(s)
	x.want("/readyz", 200, "ok")
	x.want("/metrics", 200, "\ndlock_snapshot_blind 0\n", "\ndlock_nodes_up 4\n", `dlock_node_up{node="n5"} 0`, `dlock_locks{group="orders:*",state="held"} 1`,
		`dlock_findings{about="lock",id="split",severity="high"} 1`)
	if _, body := x.get("/metrics"); strings.Contains(body, "hunter2") || strings.Contains(body, tokenA) {
		t.Error("a scrape tells what servers say, or tokens")
	}
	_, body := x.get("/locks")
	harness.WantDocument(t, body)
	checkPrintable(t, body)

	s.Target.Nodes = slices.Clone(s.Target.Nodes) // the exporter may still be reading the last snapshot
	for i := range 3 {
		s.Target.Nodes[i].State = inspect.NodeDown
	}
	x.see(s)
	x.want("/readyz", 503, "1 of 5 nodes are reachable, and 3 are needed")
	x.want("/healthz", 200)

	if code, _ := x.get("/metrics", func(r *http.Request) { r.Method = "POST" }); code != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", code)
	}
	e := x.stop()
	harness.WantCode(t, e, exit.OK)
	harness.WantPhrases(t, e.Err, `msg="node unreachable" node=n1`, `msg="quorum lost" voting=1 needed=3`)
	if len(e.ReadOnly) != 1 || !e.ReadOnly[0] {
		t.Error("the nodes were not opened read-only")
	}
}

// What is served under other names than this machine's own is not meant for who
// asks.
func TestExportIsNotRebound(t *testing.T) {
	named := func(host string) func(*http.Request) { return func(r *http.Request) { r.Host = host } }
	x := startExport(t)
	for host, want := range map[string]int{"localhost:9187": 200, "LOCALHOST": 200, "127.0.0.1": 200, "[::1]:80": 200, "evil.example": 403, "evil.example:9187": 403, "10.0.0.1": 403} {
		if code, _ := x.get("/metrics", named(host)); code != want {
			t.Errorf("%s: %d, want %d", host, code, want)
		}
	}
	if code, _ := startExport(t, "--allow-remote").get("/metrics", named("dlock.example")); code != 200 {
		t.Errorf("with --allow-remote: %d", code)
	}
}

func TestExportAsksForAPassword(t *testing.T) {
	file := filepath.Join(t.TempDir(), "auth")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, wrong := range []string{"", "\n", "hunter2", ":hunter2", "prom:", "prom:hunter2\nother:x"} {
		write(wrong)
		e := harness.Invocation{Args: []string{"export", "--listen", "127.0.0.1:0", "--web-auth", file}}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, "--web-auth")
		if strings.Contains(e.Err, "hunter2") {
			t.Errorf("%q is told: %s", wrong, e.Err)
		}
	}
	write("prom:hunter2:x\n")
	x := startExport(t, "--web-auth", file)
	for _, path := range []string{"/metrics", "/locks", "/", "/nothing"} {
		x.want(path, 401)
	}
	x.want("/healthz", 200)
	x.want("/readyz", 503)
	for credentials, want := range map[[2]string]int{
		{"prom", "hunter2:x"}: 200, {"prom", "hunter2"}: 401, {"", ""}: 401, {"other", "hunter2:x"}: 401,
	} {
		code, _ := x.get("/metrics", func(r *http.Request) { r.SetBasicAuth(credentials[0], credentials[1]) })
		if code != want {
			t.Errorf("%q: %d, want %d", credentials, code, want)
		}
	}
	harness.WantSilentStderr(t, x.stop())
}

// A certificate that is renewed is used from the next connection on, and a
// broken one is not.
func TestExportServesTLS(t *testing.T) {
	authority := labtest.NewAuthority(t)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority.PEM)
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	write := func(cert, key []byte) {
		for name, data := range map[string][]byte{certFile: cert, keyFile: key} {
			if err := os.WriteFile(name, data, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	cert, key := authority.Issue(t, "127.0.0.1", time.Hour)
	_, other := authority.Issue(t, "127.0.0.1", time.Hour)
	write(cert, other)
	e := harness.Invocation{Args: []string{"export", "--listen", "127.0.0.1:0", "--web-cert", certFile, "--web-key", keyFile}}.Run(t)
	harness.WantCode(t, e, exit.Usage)
	harness.WantSentence(t, e, "--web-cert and --web-key are not a valid key pair")

	write(cert, key)
	x := startExport(t, "--web-cert", certFile, "--web-key", keyFile)
	if !strings.HasPrefix(x.url, "https://") {
		t.Fatal(x.url)
	}
	shown := func() []byte {
		t.Helper()
		x.client.CloseIdleConnections()
		x.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
		answer, err := x.client.Get(x.url + "/healthz")
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		return answer.TLS.PeerCertificates[0].Raw
	}
	first := shown()
	write([]byte("half a fi"), key)
	if !bytes.Equal(shown(), first) {
		t.Error("a broken file is another certificate")
	}
	write(authority.Issue(t, "127.0.0.1", 2*time.Hour))
	if bytes.Equal(shown(), first) {
		t.Error("the renewed certificate is not used")
	}
}

func TestExportCannotListen(t *testing.T) {
	x := startExport(t)
	taken := strings.TrimPrefix(x.url, "http://")
	e := harness.Invocation{Args: []string{"export", "--listen", taken}}.Run(t)
	harness.WantCode(t, e, exit.Failure)
	harness.WantSentence(t, e, "cannot listen on "+taken, "--listen")
	if len(e.ReadOnly) != 1 {
		t.Errorf("opened %d times", len(e.ReadOnly))
	}
}

// served is a `dlock export` on nodes.
type served struct {
	*exporting
	end     func() (code int, stderr string)
	refresh func() // starts a poll at once
}

func exportNodes(t *testing.T, urls ...string) *served {
	t.Helper()
	return exportWith(t, "DLOCK_NODES="+strings.Join(urls, " "))
}

// lateScanWarning appears on a busy machine: short or repeated stalls count against the scan budget.
var lateScanWarning = regexp.MustCompile(`(?m)^dlock: new locks appear with a delay: .*\n`)

func exportWith(t *testing.T, env ...string) *served {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	address, code := make(firstLine, 1), make(chan int, 1)
	var errs bytes.Buffer
	x := &served{exporting: &exporting{t: t, client: &http.Client{Transport: &http.Transport{}}}}
	env = append([]string{"DLOCK_TIMEOUT=10s", "DLOCK_INTERVAL=100ms"}, env...)
	p := newProgram(env, strings.NewReader(""), address, &errs)
	connect := p.Connect
	p.Connect = func(f *cmdutil.Factory, readOnly bool) (*cmdutil.Connection, error) {
		c, err := connect(f, readOnly)
		if err == nil {
			x.refresh = c.Refresh
		}
		return c, err
	}
	go func() { code <- p.main(ctx, []string{"export", "--listen", "127.0.0.1:0"}) }()
	x.end = func() (int, string) {
		cancel()
		x.client.CloseIdleConnections()
		got := <-code
		code <- got
		return got, lateScanWarning.ReplaceAllString(errs.String(), "")
	}
	t.Cleanup(func() { x.end() })
	x.url = strings.TrimSuffix(strings.TrimPrefix(<-address, "listening on "), "/metrics\n")
	return x
}

// has reports whether there is a line that matches.
func (x *served) has(line string) bool {
	_, body := x.get("/metrics")
	return regexp.MustCompile("(?m)^" + line + "$").MatchString(body)
}

// await asks until there is a line that matches.
func (x *served) await(line string) {
	x.t.Helper()
	labtest.Eventually(x.t, line, func() bool { return x.has(line) })
}

// poll starts a poll, and awaits the next snapshot.
func (x *served) poll() {
	x.t.Helper()
	_, body := x.get("/metrics")
	last := regexp.MustCompile(`(?m)^dlock_last_look_timestamp_seconds .*`).FindString(body)
	x.refresh()
	labtest.Eventually(x.t, "another poll", func() bool { return !x.has(regexp.QuoteMeta(last)) })
}

// pollUntil polls until there is a line that matches.
func (x *served) pollUntil(line string) {
	x.t.Helper()
	labtest.Eventually(x.t, line, func() bool {
		x.poll()
		return x.has(line)
	})
}

// On nodes: what is taken and given back is counted, and a node that ends.
func TestExportOnNodes(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 3)
	// A hold is timed only if the polls around it are at most three intervals apart. So the interval is longer
	// than any delay of a busy machine, and the test starts each poll.
	x := exportWith(t, "DLOCK_NODES="+strings.Join(s.URLs, " "), "DLOCK_INTERVAL=1m")
	x.await("dlock_snapshot_blind 0")
	three := []int{1, 2, 3}
	for i := range 3 {
		s.Do(three, "SET", fmt.Sprintf("lock:order:%d", i), "token", "PX", 3_600_000)
	}
	x.pollUntil(`dlock_locks{group="order:\*",state="held"} 3`)
	x.await(`dlock_events_total{kind="taken"} 3`)
	s.Do(three, "DEL", "lock:order:1")
	x.pollUntil(`dlock_locks{group="order:\*",state="held"} 2`)

	// The token of a holder that waited tells since when.
	token := lockcore.Token{UUID: uuid.New(), Ticket: time.Now().Add(-3 * time.Second).UnixMicro(), Owner: "web-3:4711"}
	s.Do(three, "SET", "lock:order:9", token.String(), "PX", 3_600_000)
	x.pollUntil(`dlock_locks{group="order:\*",state="held"} 3`)
	x.poll() // a hold has a duration only if two polls saw it
	s.Do(three, "DEL", "lock:order:9")
	x.pollUntil(`dlock_locks{group="order:\*",state="held"} 2`)
	x.await(`dlock_wait_seconds_count{group="order:\*"} 1`)
	x.await(`dlock_wait_seconds_bucket{group="order:\*",le="1"} 0`)
	x.await(`dlock_hold_seconds_count{group="order:\*"} [1-9]\d*`)

	if err := s.Lab.Nodes()[2].Kill(); err != nil {
		t.Fatal(err)
	}
	x.pollUntil(`dlock_node_up{node="n3"} 0`)
	x.pollUntil(`dlock_locks_flagged{flag="degraded",group="order:\*"} 2`)
	x.want("/readyz", 200)
	t.Run("promtool", func(t *testing.T) {
		_, body := x.get("/metrics")
		labtest.Promtool(t, body, "check", "metrics")
	})
	code, stderr := x.end()
	if code != exit.OK || strings.Count(stderr, "\n") != 1 {
		t.Errorf("exit code %d, %s", code, stderr)
	}
	harness.WantPhrases(t, stderr, `msg="node unreachable" node=n3`)
}

// An exporter outlives its nodes: that they are not there is what it is for.
func TestExportWithoutNodes(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	n := s.Lab.Nodes()[0]
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	x := exportNodes(t, s.URLs...)
	x.await("dlock_nodes_up 0")
	x.await("dlock_snapshot_blind 1")
	x.want("/healthz", 200)
	x.want("/readyz", 503, "0 of 1 nodes are reachable")
	if _, body := x.get("/metrics"); strings.Contains(body, "\ndlock_locks{") {
		t.Error("locks are counted that nobody could see")
	}
	if err := n.Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	x.await("dlock_nodes_up 1")
	x.await("dlock_snapshot_blind 0")
	code, stderr := x.end()
	if code != exit.OK || strings.Count(stderr, "\n") != 2 {
		t.Errorf("exit code %d, %s", code, stderr)
	}
	harness.WantPhrases(t, stderr, `msg="node unreachable" node=n1`, `msg="node returned" node=n1`)
}

func TestExportLogsWhichLockWasLost(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "lock:order:42", "web-3:4711", "PX", 3_600_000)
	x := exportNodes(t, s.URLs...)
	x.await(`dlock_locks{group="order:\*",state="held"} 1`)
	n := s.Lab.Nodes()[0]
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	x.await("dlock_nodes_up 0")
	if err := n.Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	x.await(`dlock_locks_problem{group="order:\*",status="lost\??"} 1`)
	_, stderr := x.end()
	harness.WantPhrases(t, stderr, "level=WARN msg=problem key=lock:order:42 group=order:* status=lost", "previous_holder=web-3:4711")
}

func TestExportDeclaresNamedKeysAsLocks(t *testing.T) {
	e := startExport(t, "billing-run", "payroll:*", `job\[1\]`).stop()
	want := []string{"billing-run", `job\[1\]`}
	if !slices.Equal(e.Settings.Look.Locks, want) {
		t.Errorf("the declared locks are %q, want %q", e.Settings.Look.Locks, want)
	}
}

func TestExportMasksANamedKeyThatMayBeData(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	for _, c := range []struct {
		key, value string
		shown      bool
	}{
		{"billing-run", "9e384e87-1245-4ec8-aab2-f90743112fb5", false},
		{"db-password", "hunter-2", false},
		{"lock:cron", "9e384e87-1245-4ec8-aab2-f90743112fb5", true},
	} {
		s.Do([]int{1}, "SET", c.key, c.value)
		x := exportWith(t, append(s.Env(), "DLOCK_MATCH="+c.key)...)
		x.await(`dlock_locks\{.*state="held"\} 1`)
		_, body := x.get("/locks")
		if !strings.Contains(body, c.key) || strings.Contains(body, c.value) != c.shown {
			t.Errorf("%s: %s", c.key, body)
		}
	}
}
