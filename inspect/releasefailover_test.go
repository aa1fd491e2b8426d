package inspect

import (
	"context"
	"net"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// formerPrimaryConn breaks at the first write after a failover.
type formerPrimaryConn struct {
	net.Conn
	failedOver func() bool
}

func (c formerPrimaryConn) Write(p []byte) (int, error) {
	if c.failedOver() {
		_ = c.Close()
	}
	return c.Conn.Write(p)
}

func TestATokenThatSurvivesAFailoverBehindOneAddressHasNotComeBack(t *testing.T) {
	t.Parallel()
	f := newFieldOf(t, lab.Config{Nodes: 2, Kind: lab.Process}, Config{})
	token := labtest.Token(1)
	f.set("lock:a", token, time.Hour, 1, 2)
	deleted := func() bool { return f.clients[0].Exists(t.Context(), "lock:a").Val() == 0 }
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		if deleted() {
			return new(net.Dialer).DialContext(ctx, network, f.lab.Nodes()[1].Addr())
		}
		conn, err := new(net.Dialer).DialContext(ctx, network, f.lab.Nodes()[0].Addr())
		if err != nil {
			return nil, err
		}
		return formerPrimaryConn{conn, deleted}, nil
	}
	f.Inspector = New(open(t, f.lab.URLs()[:1], node.Options{Dialer: dial}), Config{})
	r := f.Execute(t.Context(), f.plan("lock:a", token), false)
	if r.Outcome != OutNotReached || !r.FailedOver() || !r.RunIDChanged() {
		t.Errorf("%s: %+v", r.Outcome, r.Nodes)
	}
}

func TestAReleaseFollowsAPlannedFailoverOnlyWithItsChecks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, value string
		next        string // written on the new primary
		isLate      bool   // the address has not followed
		want        Outcome
	}{
		{name: "a unique token", value: labtest.Token(1), want: OutReleased},
		{name: "another holder", value: labtest.Token(1), next: labtest.Token(2), want: OutChanged},
		{name: "a value that needs its watch", value: "1", want: OutChanged},
		{name: "a late address", value: labtest.Token(1), isLate: true, want: OutRefused},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			e := labtest.StartEndpoint(t)
			e.Old.Set(ctx, "lock:a", c.value, 0)
			i := New(open(t, []string{e.URL}, node.Options{Dialer: e.Dial}), Config{})
			p := confirmedUnder(t, i, i.Guard(ctx, "lock:a"), "lock:a")

			e.SwapRoles(t)
			if !c.isLate {
				e.MoveAddress()
			}
			if c.next != "" {
				e.New.Set(ctx, "lock:a", c.next, 0)
			}
			r := i.Execute(ctx, p, false)
			isFree := e.New.Exists(ctx, "lock:a").Val() == 0
			if r.Outcome != c.want || isFree != (c.want == OutReleased) {
				t.Errorf("%s, free: %t, %+v", r.Outcome, isFree, r.Nodes)
			}
		})
	}
}
