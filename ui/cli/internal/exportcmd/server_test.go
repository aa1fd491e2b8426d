package exportcmd

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/cmdutil"
)

// An exporter whose polls have stopped reports that, so that it can be restarted.
func TestExportHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newExporter(0, time.Now, []string{""}).all[0]
		healthy := func(want bool) {
			t.Helper()
			if err := e.healthy(); (err == nil) != want {
				t.Error(err)
			}
			if e.ready() == nil && !want {
				t.Error("ready and not healthy")
			}
		}
		healthy(true)
		time.Sleep(maxSnapshotAge + time.Second) // of the bubble's clock
		healthy(false)
		s := clitest.Snapshot(3, nil)
		s.At, s.Interval = time.Now(), time.Minute
		e.observe(s)
		healthy(true)
		if err := e.ready(); err != nil {
			t.Error(err)
		}
		time.Sleep(maxSnapshotAge + 3*time.Minute)
		healthy(true)
		time.Sleep(time.Second)
		healthy(false)
	})
}

// A client that asks for the locks and then stops reading does not keep them from
// others for long.
func TestExportToAReaderThatStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newExporter(0, time.Now, []string{""})
		locks := make([]inspect.Lock, 500) // more than is buffered on the way
		for n := range locks {
			locks[n] = clitest.Lock(fmt.Sprint("lock:", n), clitest.ExpiresIn(time.Minute), "t")
		}
		e.all[0].observe(clitest.Snapshot(1, locks))
		ours, theirs := net.Pipe()
		server := &http.Server{Handler: e.handler()}
		served := make(chan error, 1)
		go func() { served <- server.Serve(&oneConnection{conn: ours}) }()
		defer func() { theirs.Close(); server.Close(); <-served }()
		if _, err := io.WriteString(theirs, "GET /locks HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(theirs, make([]byte, 100)); err != nil {
			t.Fatal(err)
		}
		for _, want := range []int{http.StatusServiceUnavailable, http.StatusOK} {
			synctest.Wait()
			answer := httptest.NewRecorder()
			e.handler().ServeHTTP(answer, httptest.NewRequest("GET", "/locks", nil))
			if answer.Code != want {
				t.Errorf("the next reader gets %d, want %d", answer.Code, want)
			}
			time.Sleep(10 * time.Second)
		}
	})
}

// oneConnection is a listener that has one client.
type oneConnection struct {
	conn  net.Conn
	taken atomic.Bool
}

func (l *oneConnection) Accept() (net.Conn, error) {
	if l.taken.Swap(true) {
		return nil, net.ErrClosed
	}
	return l.conn, nil
}
func (l *oneConnection) Close() error   { return nil }
func (l *oneConnection) Addr() net.Addr { return l.conn.LocalAddr() }

func TestExportReady(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*inspect.Snapshot)
		want   string
	}{
		"whole":    {func(*inspect.Snapshot) {}, ""},
		"scanning": {func(s *inspect.Snapshot) { s.Scan.Passes = 0 }, "the scan is still running"},
		"cut":      {func(s *inspect.Snapshot) { s.Scan.Cut = true }, "stopped early"},
		"not asked yet": {func(s *inspect.Snapshot) {
			for n := range s.Target.Nodes {
				s.Target.Nodes[n].State = inspect.NodePending
			}
		}, "the first refresh has not finished yet"},
		"one not asked yet": {func(s *inspect.Snapshot) { s.Target.Nodes[0].State = inspect.NodePending }, ""},
		"one down":          {func(s *inspect.Snapshot) { s.Target.Nodes[0].State = inspect.NodeDown }, ""},
		"two down": {func(s *inspect.Snapshot) {
			s.Target.Nodes[0].State, s.Target.Nodes[1].State = inspect.NodeDown, inspect.NodeDenied
		}, "dlock can read 1 of 3 nodes, and 2 are needed"},
		"a shard": {func(s *inspect.Snapshot) {
			s.Target.Topology, s.Target.Nodes[0].State = inspect.Cluster, inspect.NodeDown
		}, "2 of 3 nodes are reachable, and 3 are needed"},
	} {
		s := clitest.Snapshot(3, nil)
		c.change(&s)
		e := newExporter(0, func() time.Time { return clitest.Now }, []string{""}).all[0]
		e.observe(s)
		if err := e.ready(); cmdutil.ErrorText(err) != c.want && (c.want == "" || !strings.Contains(cmdutil.ErrorText(err), c.want)) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
