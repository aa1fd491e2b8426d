package who

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// startMonitor does what redis-cli monitor does, and returns the function that ends it.
func startMonitor(t *testing.T, l *lab.Lab, voter int) (stop func()) {
	t.Helper()
	conn, err := net.Dial("tcp", labtest.Client(t, l.Nodes()[voter]).Options().Addr)
	mustSucceed(t, err)
	stop = func() { _ = conn.Close() }
	t.Cleanup(stop)
	_, err = conn.Write([]byte("MONITOR\r\n"))
	mustSucceed(t, err)
	_, err = bufio.NewReader(conn).ReadString('\n')
	mustSucceed(t, err)
	return stop
}

// startOtherTrace returns once a session that shares no turn with those of the Redlock samples one node.
func startOtherTrace(t *testing.T, l *lab.Lab, voter int) (stop func()) {
	t.Helper()
	other := openSession(t, node.Options{}, l.URLs()[voter])
	ctx, cancel := context.WithCancel(t.Context())
	sampled := make(chan struct{})
	signalSample := sync.OnceFunc(func() { close(sampled) })
	other.OnSample = func(string) { signalSample() }
	var running sync.WaitGroup
	running.Go(func() {
		defer signalSample()
		_, _ = other.Follow(ctx, Request{Any: true, Persistent: true, Force: true}, nil)
	})
	t.Cleanup(running.Wait)
	<-sampled
	return cancel
}

func TestTheTraceJoinsAnotherMonitorUntilThatEnds(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T, *lab.Lab, int) func(){
		"redis-cli": startMonitor,
		"dlock":     startOtherTrace,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := startServers(t, 3)
			stop := start(t, l, 1)
			s := openSession(t, node.Options{}, l.URLs()...)
			request := Request{Any: true, AllNodes: true}
			r := awaitReport(t, s, request, func(r Report) bool { return r.Voter == "n2" && slices.Contains(r.Skipped, "n3") })
			if fmt.Sprint(r.Monitored) != "[n2]" || !r.Reach.Nodes[2].Unchecked {
				t.Errorf("it has joined %v: %+v", r.Monitored, r.Reach)
			}
			wantRefusal(t, r.Reach.Nodes[2].Err, Risky, "MONITOR on n2")

			stop()
			r = awaitReport(t, s, request, func(r Report) bool { return r.Reach.Nodes[2].TracedFor > 0 })
			if slices.Contains(r.Skipped, "n3") {
				t.Errorf("it still reports %v as skipped", r.Skipped)
			}
		})
	}
}

func TestNoOtherNodeReplacesAMonitoredOneThatCannotBeSampled(t *testing.T) {
	t.Parallel()
	l := startServers(t, 3)
	mustSucceed(t, labtest.Client(t, l.Nodes()[0]).ConfigSet(t.Context(), "maxmemory", "6mb").Err())
	startMonitor(t, l, 0)
	s := openSession(t, node.Options{}, l.URLs()...)
	for _, list := range s.monitors.listAll(t.Context(), 0) { // a busy machine may make them late
		<-list.done
	}

	_, err := s.Sample(t.Context(), Request{Any: true}, nil)
	wantRefusal(t, err, Risky, "maxmemory")
	if !strings.Contains(fmt.Sprint(err), "another client runs MONITOR there") {
		t.Errorf("the error does not say why the other nodes were skipped: %v", err)
	}
	for _, n := range l.Nodes()[1:] {
		if strings.Contains(labtest.Client(t, n).Info(t.Context(), "commandstats").Val(), "cmdstat_monitor") {
			t.Error("a further node got MONITOR")
		}
	}
}

func TestMonitorsAreReadFromTheFlags(t *testing.T) {
	const others = "id=3 addr=10.0.0.1:1 fd=8 name=OP flags=N cmd=get\nid=4 addr=10.0.0.1:2 fd=9 name= flags=P cmd=subscribe\n"
	for list, want := range map[string]string{
		others: "[] false",
		others + "id=5 addr=10.0.0.2:1 fd=7 name= flags=O cmd=monitor\n": "[] true",
		others + "id=6 addr=10.0.0.2:1 fd=7 name= flags=OPb cmd=wait\n":  "[id=6 addr=10.0.0.2:1] false",
	} {
		if got := fmt.Sprint(parseMonitors(list)); got != want {
			t.Errorf("%s gives %s, want %s", list, got, want)
		}
	}
}

func TestWhichNodesMayBeSampled(t *testing.T) {
	own := func(id string) nodeMonitors { return nodeMonitors{samplers: []string{id}, own: 1} }
	other := func(id string, after time.Duration) nodeMonitors {
		return nodeMonitors{samplers: []string{id}, asked: epoch.Add(after)}
	}
	plain := nodeMonitors{hasPlain: true, asked: epoch}
	const all = ^nodeSet(0)
	for _, c := range []struct {
		name       string
		nodes      []nodeMonitors
		down, want nodeSet
	}{
		{"only its own sample", []nodeMonitors{own("a"), {}}, 0, all},
		{"another beside its own", []nodeMonitors{{samplers: []string{"a", "b"}, own: 1}, {}}, 0, only(0)},
		{"two monitored nodes", []nodeMonitors{{}, plain, plain}, 0, only(1) | only(2)},
		{"a monitored node that is down", []nodeMonitors{{}, plain}, only(1), all},
		{"the winner of a race", []nodeMonitors{own("a"), other("b", time.Second)}, 0, only(0)},
		{"its loser", []nodeMonitors{other("a", time.Second), own("b")}, 0, only(0)},
		{"a trace that does not move", []nodeMonitors{own("a"), other("b", raceTime)}, 0, only(1)},
		{"a plain monitor, which never does", []nodeMonitors{own("a"), plain}, 0, only(1)},
	} {
		m := monitors{of: c.nodes, started: epoch}
		if got, _ := m.allowed(c.down); got != c.want {
			t.Errorf("%s: %b, want %b", c.name, got, c.want)
		}
	}
}

func TestAStreamListsOnlySubscribersAndRespectsADenial(t *testing.T) {
	t.Parallel()
	l := startServers(t, 2, "--slowlog-log-slower-than", "0")
	allowing := labtest.Client(t, l.Nodes()[0])
	denying := labtest.Client(t, l.Nodes()[1])
	mustSucceed(t, denying.Do(t.Context(), "acl", "setuser", "default", "-client").Err())
	m := openSession(t, node.Options{}, l.URLs()...).monitors
	for range 3 {
		m.refresh(t.Context(), 0)
		m.running.Wait()
	}

	var lists []string
	for _, entry := range allowing.SlowLogGet(t.Context(), 100).Val() {
		command := strings.Join(entry.Args, " ")
		if strings.HasPrefix(command, "client list") {
			lists = append(lists, command)
		}
	}
	if fmt.Sprint(lists) != "[client list type pubsub client list type pubsub client list]" {
		t.Errorf("the newest first: %q", lists)
	}
	if !m.of[1].subscribers.next.IsZero() || m.listAll(t.Context(), only(0))[1] != nil {
		t.Error("a node that has denied CLIENT LIST gets it again")
	}
}
