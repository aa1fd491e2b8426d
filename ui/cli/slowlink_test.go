package cli

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// delayingWriter is a link that delivers each write after a delay.
type delayingWriter struct {
	io.Writer
	delay time.Duration
}

func (w delayingWriter) Write(b []byte) (int, error) {
	time.Sleep(w.delay)
	return w.Writer.Write(b)
}

// forwardSlowly returns the URL of a forwarded port, through which a round trip to the server takes rtt.
func forwardSlowly(t testing.TB, url string, rtt time.Duration) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", strings.TrimPrefix(url, "redis://"))
		if err != nil {
			return
		}
		defer server.Close()
		go func() { _, _ = io.Copy(client, server) }()
		_, _ = io.Copy(delayingWriter{server, rtt}, client)
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(client)
		}
	}()
	return "redis://" + listener.Addr().String()
}

func TestTheDefaultTimeoutsAllowForASlowLink(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	s := newSite(t, lab.Embedded, 1)
	env := []string{"DLOCK_NODES=" + forwardSlowly(t, s.urls[0], 310*time.Millisecond), "DLOCK_AUDIT=none"}
	for _, step := range []struct {
		args string
		code int
		says string
	}{
		{"acquire job --ttl 1h --owner laptop", exit.OK, "laptop"},
		{"ls", exit.OK, "lock:job"},
		{"acquire other --timeout 50ms", exit.NoNode, "raise --timeout"},
		{"acquire other --timeout 100ms --ttl 100ms", exit.NoNode, "raise --ttl"},
	} {
		var out, errs strings.Builder
		code := Main(t.Context(), strings.Fields(step.args), env, strings.NewReader(""), &out, &errs)
		if code != step.code || !strings.Contains(out.String()+errs.String(), step.says) {
			t.Errorf("%s exits with %d: %s%s", step.args, code, &out, &errs)
		}
	}
}
