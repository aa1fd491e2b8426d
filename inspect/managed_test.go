package inspect

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func TestNotificationsTellHowAHoldEnded(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"Kgxe", "Egxe"} {
		t.Run(flags, func(t *testing.T) {
			t.Parallel()
			f := newFieldOf(t, lab.Config{Nodes: 1, Kind: lab.Process, Args: []string{
				"--notify-keyspace-events", flags, "--rename-command", "CONFIG", labtest.OperatorConfig, "--maxmemory-policy", "volatile-ttl",
			}}, Config{Interval: time.Minute})
			f.set("lock:released", "token-1", time.Hour, 1)
			f.set("lock:evicted", "token-2", 30*time.Minute, 1)
			w := f.watch()
			w.until("that notifications arrive", func(s Snapshot) bool {
				if s.Target.Nodes[0].Notices.Known {
					return true // with no read under way: a notification during a read may be about an earlier hold
				}
				f.set("lock:probe", "token-0", time.Hour, 1)
				f.del("lock:probe", 1)
				f.Refresh()
				return false
			})
			// Both keys go between two reads, so evicted_keys cannot tell them apart.
			f.exec(1, "eval", "return redis.call('del', KEYS[1])", 1, "lock:released")
			f.exec(1, labtest.OperatorConfig, "set", "maxmemory", "1")
			labtest.Eventually(t, "the eviction", func() bool { return f.clients[0].Exists(t.Context(), "lock:evicted").Val() == 0 })
			f.exec(1, labtest.OperatorConfig, "set", "maxmemory", "0")
			s := w.until("both ends", func(s Snapshot) bool {
				return hasEvent(s.Events, "lock:released", Released) && hasEvent(s.Events, "lock:evicted", Released)
			})
			for key, want := range map[string]bool{"lock:released": false, "lock:evicted": true} {
				if got := slices.ContainsFunc(s.Events, func(e Event) bool { return e.Key == key && e.PossiblyEvicted() }); got != want {
					t.Errorf("%s: evicted %v: %+v", key, got, s.Events)
				}
			}
			for _, e := range s.Events {
				if !e.PossiblyEvicted() {
					continue
				}
				status, _ := e.Status()
				fromText := Event{Kind: e.Kind, Text: e.Text}
				if status != (Status{Name: StatusLost}) || strings.Contains(e.Text, "possibly") || e.Why().Loss() != "evicted" || !fromText.CertainlyEvicted() {
					t.Errorf("the eviction is not confirmed: %v, %+v", status, e)
				}
			}
		})
	}
}

func TestAClusterEndpointIsNoFailover(t *testing.T) {
	t.Parallel()
	m := labtest.StartManaged(t, 2)
	s := watchOf(t, New(open(t, []string{m.URL}, node.Options{TLSConfig: m.TLS}), Config{Interval: MinInterval})).until("a few polls",
		func(s Snapshot) bool { return s.Seq > 2 })
	failedOver := slices.ContainsFunc(s.Events, func(e Event) bool { return strings.HasPrefix(e.Node, "n") })
	if s.Target.Topology != Cluster || len(s.Target.Nodes) != 2 || failedOver {
		t.Errorf("%+v, %+v", s.Target, s.Events)
	}
}
