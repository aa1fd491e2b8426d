package inspect

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func holdAndWatch(f *field, keys ...string) *watching {
	w := f.watch()
	for n, key := range keys {
		f.set(key, labtest.Token(n), time.Hour, 1)
		w.untilLock("held", key, func(l Lock) bool { return l.State == Held })
	}
	return w
}

func TestAReleaseAfterACleanRestartIsNoLoss(t *testing.T) {
	t.Parallel()
	f := newFieldOf(t, lab.Config{Nodes: 1, Kind: lab.Process, Args: []string{"--appendonly", "yes"}}, Config{Interval: MinInterval})
	w := holdAndWatch(f, "lock:leader", "lock:job")
	w.betweenPolls(func() {
		if err := f.lab.Nodes()[0].Restart(t.Context(), false); err != nil {
			t.Fatal(err)
		}
		labtest.Eventually(t, "the release", func() bool { return f.clients[0].Del(t.Context(), "lock:job").Val() == 1 })
	})
	s := w.until("the end", func(s Snapshot) bool { return hasEvent(s.Events, "lock:job", Released) })
	lost := slices.ContainsFunc(s.Events, func(e Event) bool { return e.Forgotten() })
	if lost || !strings.Contains(textOf(s.Events, "lock:job", Released), "probably released") {
		t.Errorf("%+v", s.Events)
	}
}

func TestAPlannedFailoverIsFirstReportedWithAllItsSurvivors(t *testing.T) {
	t.Parallel()
	const locks, pollsUntilSkipped = 30, 40
	e := labtest.StartEndpoint(t)
	for n := range locks {
		e.Old.Set(t.Context(), "lock:"+labtest.Token(n), labtest.Token(n), time.Hour)
	}
	ctx, stop := context.WithTimeout(t.Context(), 4*labtest.Patience)
	defer stop()
	var report string
	i := New(open(t, []string{e.URL}, node.Options{Dialer: e.Dial}), Config{Interval: MinInterval})
	_ = i.Watch(ctx, func(s Snapshot) {
		if s.Seq == pollsUntilSkipped {
			e.SwapRoles(t)
			e.MoveAddress()
		}
		for _, f := range s.Findings {
			if f.ID == "failover" {
				report = f.Text
				stop()
			}
		}
	})
	if !strings.Contains(report, "30 survived") {
		t.Errorf("the first report: %q", report)
	}
}

func TestAFailoverBehindOneAddressIsNoRestart(t *testing.T) {
	t.Parallel()
	f := newFieldOf(t, lab.Config{Nodes: 2, Kind: lab.Process, Args: []string{"--repl-diskless-sync-delay", "0"}}, Config{})
	ctx, primary, replica := t.Context(), f.clients[0], f.clients[1]
	host, port, _ := net.SplitHostPort(f.lab.Nodes()[0].Addr())
	f.exec(2, "replicaof", host, port)
	var behind atomic.Int32
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, f.lab.Nodes()[behind.Load()].Addr())
	}
	f.Inspector = New(open(t, f.lab.URLs()[:1], node.Options{Dialer: dial}), Config{Interval: MinInterval})
	labtest.Eventually(t, "replication", func() bool { return strings.Contains(replica.Info(ctx, "replication").Val(), "master_link_status:up") })
	w := holdAndWatch(f, "lock:leader")
	labtest.Eventually(t, "the copy", func() bool { return replica.Exists(ctx, "lock:leader").Val() == 1 })
	f.exec(2, "replicaof", "no", "one")
	f.set("lock:late", labtest.Token(9), time.Hour, 1)
	w.untilLock("held", "lock:late", func(l Lock) bool { return l.State == Held })
	w.betweenPolls(func() {
		behind.Store(1)
		primary.ClientKillByFilter(ctx, "type", "normal")
	})

	s := w.until("the end", func(s Snapshot) bool { return hasEvent(s.Events, "lock:late", Released) })
	lost := func(e Event) bool {
		return e.Key == "lock:late" && strings.HasPrefix(e.Why().Loss(), "possibly lost in a failover behind ")
	}
	if !slices.ContainsFunc(s.Events, lost) {
		t.Errorf("the lock that was not replicated: %+v", s.Events)
	}
	reported := slices.ContainsFunc(s.Findings, func(f NodeFinding) bool {
		return f.ID == "failover" && strings.Contains(f.Text, "1 survived, 1 vanished")
	})
	restarted := slices.ContainsFunc(s.Findings, func(f NodeFinding) bool { return f.Restart || f.Severity == High })
	if !reported || restarted || slices.ContainsFunc(s.Events, func(e Event) bool { return e.Restarted() }) {
		t.Errorf("%+v\n%+v", s.Findings, s.Events)
	}
}

func TestAnotherServerBehindABalancerIsNoRestart(t *testing.T) {
	t.Parallel()
	e := labtest.StartEndpoint(t)
	labtest.Eventually(t, "an uptime that proves an earlier start", func() bool {
		uptime := e.Old.InfoMap(t.Context(), "server").Item("Server", "uptime_in_seconds")
		return !slices.Contains([]string{"", "0", "1", "2"}, uptime)
	})
	var behind atomic.Value
	behind.Store(e.New.Options().Addr)
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, behind.Load().(string))
	}

	ctx, stop := context.WithTimeout(t.Context(), labtest.Patience)
	defer stop()
	var onPrimary *Snapshot
	i := New(open(t, []string{e.URL}, node.Options{Dialer: dial}), Config{Interval: MinInterval})
	_ = i.Watch(ctx, func(s Snapshot) {
		switch s.Target.Nodes[0].State {
		case NodeReplica:
			behind.Store(e.Old.Options().Addr)
			e.New.ClientKillByFilter(ctx, "type", "normal")
		case NodeUp:
			onPrimary = &s
			stop()
		}
	})
	if onPrimary == nil {
		t.Fatal("the primary was not reached")
	}
	hasFinding := slices.ContainsFunc(onPrimary.Findings, func(f NodeFinding) bool { return f.Restart })
	if hasFinding || slices.ContainsFunc(onPrimary.Events, func(e Event) bool { return e.Restarted() }) {
		t.Errorf("%+v\n%+v", onPrimary.Findings, onPrimary.Events)
	}
}
