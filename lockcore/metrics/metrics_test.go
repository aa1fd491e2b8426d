package metrics_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/internal/testdeps"
	"dlock/lockcore/metrics"
	"dlock/lockcore/node"
	"dlock/lockcore/testdata/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

// value is one counter, or how many a histogram has counted.
func value(t *testing.T, c prometheus.Collector, name string, labels ...string) float64 {
	t.Helper()
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(c)
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	total := 0.0
	for _, f := range families {
		if f.GetName() != "dlock_client_"+name {
			continue
		}
		for _, m := range f.GetMetric() {
			var have []string
			for _, l := range m.GetLabel() {
				have = append(have, l.GetValue())
			}
			if len(labels) > 0 && strings.Join(have, " ") != strings.Join(labels, " ") {
				continue
			}
			if m.Histogram != nil {
				total += float64(m.Histogram.GetSampleCount())
			} else {
				total += m.Counter.GetValue()
			}
		}
	}
	return total
}

func want(t *testing.T, c prometheus.Collector, n float64, name string, labels ...string) {
	t.Helper()
	if got := value(t, c, name, labels...); got != n {
		t.Errorf("%s %q is %v, want %v", name, labels, got, n)
	}
}

func TestLockerIsCounted(t *testing.T) {
	l := labtest.Start(t, lab.Config{Nodes: 3})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	m := metrics.New(metrics.Options{})
	// The end of a lock is told in a goroutine of its own.
	told := make(chan struct{}, 8)
	o := m.Observer()
	count := o.Ended
	o.Ended = func(resource string, held time.Duration, cause error) {
		count(resource, held, cause)
		told <- struct{}{}
	}
	locker, err := lockcore.New(nodes, lockcore.WithNodeTimeout(5*time.Second), lockcore.WithWatchdog(false), lockcore.WithObserver(o))
	if err != nil {
		t.Fatal(err)
	}
	defer locker.Close()
	ctx := t.Context()

	one, err := locker.Acquire(ctx, "order:1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := locker.TryAcquire(ctx, "order:1"); !errors.Is(err, lockcore.ErrNotAcquired) {
		t.Fatal(err)
	}
	if err := one.Extend(ctx); err != nil {
		t.Fatal(err)
	}
	two, err := locker.Acquire(ctx, "order:2")
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range l.Nodes() {
		labtest.Client(t, n).Del(ctx, two.Key())
	}
	if err := two.Extend(ctx); !errors.Is(err, lockcore.ErrLost) {
		t.Fatal(err)
	}
	if err := one.Release(ctx); err != nil {
		t.Fatal(err)
	}
	<-told
	<-told

	want(t, m, 2, "acquisitions_total", "order:*", "acquired")
	want(t, m, 1, "acquisitions_total", "order:*", "not_acquired")
	want(t, m, 3, "attempts_total", "order:*")
	want(t, m, 2, "wait_seconds", "order:*")
	want(t, m, 1, "renewals_total", "order:*", "renewed")
	want(t, m, 1, "renewals_total", "order:*", "lost")
	want(t, m, 1, "renewal_seconds")
	want(t, m, 2, "hold_seconds", "order:*")
	want(t, m, 1, "losses_total", "order:*", "gone")
	want(t, m, 1, "losses_total")
}

// A hold that is shorter than the renewal period learns of its loss only from Release.
func TestLossThatOnlyReleaseFindsIsCounted(t *testing.T) {
	l := labtest.Start(t, lab.Config{Nodes: 1})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer node.CloseAll(nodes)
	m := metrics.New(metrics.Options{})
	// Observers are called in order, so this one runs after the metrics have counted.
	reported := make(chan struct{}, 2)
	after := lockcore.Observer{
		Ended:         func(string, time.Duration, error) { reported <- struct{}{} },
		ReleaseFailed: func(string, error) { reported <- struct{}{} },
	}
	locker, err := lockcore.New(nodes, lockcore.WithNodeTimeout(5*time.Second), lockcore.WithWatchdog(false),
		lockcore.WithObserver(m.Observer()), lockcore.WithObserver(after))
	if err != nil {
		t.Fatal(err)
	}
	defer locker.Close()
	lock, err := locker.Acquire(t.Context(), "order:1")
	if err != nil {
		t.Fatal(err)
	}
	labtest.Client(t, l.Nodes()[0]).Del(t.Context(), lock.Key())
	if err := lock.Release(t.Context()); !errors.Is(err, lockcore.ErrLost) {
		t.Fatal(err)
	}
	<-reported
	<-reported

	want(t, m, 1, "losses_total", "order:*", "gone")
	want(t, m, 1, "hold_seconds", "order:*")

	m.Observer().ReleaseFailed("order:2", &lockcore.NotReleasedError{})
	want(t, m, 1, "losses_total")
}

// A program that gives the same metrics to the Locker and to one of its grants
// counts that grant once.
func TestMetricsGivenTwiceCountOnce(t *testing.T) {
	l := labtest.Start(t, lab.Config{Nodes: 1})
	nodes, err := node.OpenAll(l.URLs(), node.Options{Timeout: 5 * time.Second, DialTimeout: 5 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.CloseAll(nodes) })
	m, other := metrics.New(metrics.Options{}), metrics.New(metrics.Options{})
	locker, err := lockcore.New(nodes, lockcore.WithNodeTimeout(5*time.Second), lockcore.WithObserver(m.Observer()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = locker.Close() })
	if _, err := locker.Acquire(t.Context(), "order:1", lockcore.WithObserver(m.Observer()), lockcore.WithObserver(other.Observer())); err != nil {
		t.Fatal(err)
	}
	want(t, m, 1, "acquisitions_total", "order:*", "acquired")
	want(t, other, 1, "acquisitions_total", "order:*", "acquired")
}

func TestOutcomes(t *testing.T) {
	noQuorum := &lockcore.NoQuorumError{Nodes: []lockcore.NodeError{{Node: "n1", Err: context.DeadlineExceeded}}}
	for _, c := range []struct {
		err  error
		want string
	}{
		{nil, "acquired"},
		{&lockcore.NotAcquiredError{}, "not_acquired"},
		{errors.Join(&lockcore.NotAcquiredError{}, context.Canceled), "not_acquired"},
		{noQuorum, "no_quorum"},
		{lockcore.ErrExpiredDuringAcquire, "expired"},
		{context.DeadlineExceeded, "cancelled"},
		{lockcore.ErrClosed, "failed"},
	} {
		m := metrics.New(metrics.Options{})
		m.Observer().Acquired(lockcore.Acquisition{Resource: "r", Attempts: 1, Err: c.err})
		want(t, m, 1, "acquisitions_total", "r", c.want)
	}
	for _, c := range []struct {
		err  error
		want string
	}{
		{nil, "renewed"},
		{&lockcore.LostError{Nodes: noQuorum.Nodes}, "lost"},
		{lockcore.ErrReleased, "released"},
		{noQuorum, "no_quorum"},
		{errors.Join(noQuorum, context.DeadlineExceeded), "no_quorum"},
		{errors.Join(noQuorum, context.Canceled), "cancelled"},
		{errors.New("anything"), "failed"},
	} {
		m := metrics.New(metrics.Options{})
		m.Observer().Renewed("r", time.Millisecond, c.err)
		want(t, m, 1, "renewals_total", "r", c.want)
	}
	for reason, word := range map[lockcore.LossReason]string{
		lockcore.LossExpired: "expired", lockcore.LossGone: "gone", lockcore.LossTaken: "taken", lockcore.LossSuspended: "suspended",
		lockcore.LossClosed: "closed", lockcore.LossMaxHold: "max_hold", "news": "other",
	} {
		m := metrics.New(metrics.Options{})
		m.Observer().Ended("r", time.Second, &lockcore.LostError{Reason: reason})
		want(t, m, 1, "losses_total", "r", word)
		want(t, m, 1, "hold_seconds", "r")
	}
}

// The first loss of a group must show as an increase, so there is a 0 before it.
func TestLossesBeginAtZero(t *testing.T) {
	m := metrics.New(metrics.Options{})
	m.Observer().Acquired(lockcore.Acquisition{Resource: "order:1", Attempts: 1})
	text, err := testutil.CollectAndFormat(m, expfmt.TypeTextPlain, "dlock_client_losses_total", "dlock_client_acquisitions_total")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`losses_total{group="order:*",reason="taken"} 0`, `acquisitions_total{group="order:*",outcome="no_quorum"} 0`, `acquisitions_total{group="order:*",outcome="acquired"} 1`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("not %s in\n%s", want, text)
		}
	}
}

// Whatever an application puts into a name, and however it groups names, there
// are only so many series, with labels that Prometheus takes.
func TestSeriesAreBounded(t *testing.T) {
	for _, own := range []func(string) string{nil, func(s string) string { return s + "\xff" }} {
		m := metrics.New(metrics.Options{Groups: 3, Group: own})
		for i := range 1000 {
			name := fmt.Sprintf("%s\xfe\n", strings.Repeat("x", i%100))
			m.Observer().Acquired(lockcore.Acquisition{Resource: name, Attempts: 1})
			m.Observer().Ended(name, time.Second, lockcore.ErrReleased)
		}
		if n := testutil.CollectAndCount(m); n != 1+4*16 {
			t.Errorf("%d series", n)
		}
		want(t, m, 1000, "hold_seconds")
	}
}

func TestMetricsKeepTheRules(t *testing.T) {
	m := metrics.New(metrics.Options{})
	m.Observer().Acquired(lockcore.Acquisition{Resource: "r"})
	m.Observer().Renewed("r", time.Second, nil)
	m.Observer().Ended("r", time.Second, &lockcore.LostError{})
	problems, err := testutil.CollectAndLint(m)
	if err != nil || len(problems) > 0 {
		t.Errorf("%v %v", problems, err)
	}
}

// Whoever locks without metrics does not link Prometheus.
func TestTheLockCoreIsFreeOfPrometheus(t *testing.T) {
	deps := func(pkg string) string {
		out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", pkg).Output()
		if errors.Is(err, exec.ErrNotFound) {
			t.Skip("needs the go command")
		}
		if err != nil {
			t.Fatal(err)
		}
		testdeps.Sources(t, pkg)
		return string(out)
	}
	const prometheus = "github.com/prometheus/"
	for _, pkg := range []string{"dlock/lockcore", "dlock/lockcore/node", "dlock/lockcore/fence", "dlock/lockcore/metrics/group", "dlock/inspect"} {
		if strings.Contains(deps(pkg), prometheus) {
			t.Errorf("%s imports %s…", pkg, prometheus)
		}
	}
	if !strings.Contains(deps("dlock/lockcore/metrics"), prometheus) {
		t.Error("this test sees nothing")
	}
}

func TestAnIdleGroupGivesWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := metrics.New(metrics.Options{Groups: 2})
		take := func(name string) { m.Observer().Acquired(lockcore.Acquisition{Resource: name}) }
		take("leader")
		take("once")
		time.Sleep(59 * time.Minute)
		m.Observer().Renewed("leader", time.Millisecond, nil)
		take("payments")
		time.Sleep(time.Minute)
		take("payments")
		take("late")
		for name, n := range map[string]float64{"leader": 1, "once": 0, "payments": 1, "other": 2} {
			want(t, m, n, "acquisitions_total", name, "acquired")
			want(t, m, n, "wait_seconds", name)
		}
	})
}
