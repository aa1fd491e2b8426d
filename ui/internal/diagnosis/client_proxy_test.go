package diagnosis

import (
	"fmt"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestASharedAddressMayBeAProxy(t *testing.T) {
	caveat := []string{"may be a proxy's", "idle connection", "the client at or behind"}
	none := []string{"the client at", "!proxy", "!behind"}
	for name, c := range map[string]struct {
		server, holder string
		waiters        []string
		want           []string
	}{
		"one address":     {"redis:6379", "10.0.0.9:1", []string{"10.0.0.9:2", "10.0.0.9:3"}, caveat},
		"a sidecar":       {"redis:6379", "127.0.0.1:1", []string{"127.0.0.1:2"}, caveat},
		"several hosts":   {"redis:6379", "10.0.0.9:1", []string{"10.0.0.9:2", "10.0.0.8:3"}, none},
		"no waiter":       {"redis:6379", "10.0.0.9:1", nil, none},
		"on this machine": {"localhost:6379", "[::1]:1", []string{"[::1]:2"}, none},
		"a unix socket":   {"/run/redis.sock", "unix socket", []string{"unix socket"}, none},
	} {
		t.Run(name, func(t *testing.T) {
			s := diagnosistest.New()
			s.Target.Nodes[0].Addr = c.server
			closed := inspect.Liveness{Disconnected: true}
			l := s.Add("lock:a", assessment{Status: blocking, Conclusion: inspect.SeemsAbandoned, Holder: closed})
			traceHolder(l, c.holder)
			l.Traced = new(inspect.Traced)
			for _, addr := range c.waiters {
				l.Traced.Waits = append(l.Traced.Waits, inspect.TracedWait{Addr: addr, Count: 1})
			}
			survey := surveyOf(s, 14*time.Second)
			wantIn(t, flat(survey.writer().Explain(*survey.Problems[0]).Steps...), c.want...)
			wantIn(t, fmt.Sprint(survey.writer().Explain(*survey.Problems[0]).Evidence), "may still be running")
		})
	}
}
