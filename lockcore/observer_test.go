package lockcore_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
)

// eventLog notes the calls of a test's Observers, in order.
type eventLog struct {
	mu   sync.Mutex
	what []string
}

func (n *eventLog) add(what string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.what = append(n.what, what)
}

func (n *eventLog) take() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	what := n.what
	n.what = nil
	return what
}

func (n *eventLog) observer(name string) lockcore.Observer {
	return lockcore.Observer{
		Refused:  func(string, error) { n.add(name + " refused") },
		Acquired: func(lockcore.Acquisition) { n.add(name + " acquired") },
		Renewed:  func(string, time.Duration, error) { n.add(name + " renewed") },
		Ended:    func(string, time.Duration, error) { n.add(name + " ended") },
	}
}

func TestAllObserversAreTold(t *testing.T) {
	d := deploy(t, lab.Embedded, 1)
	var n eventLog
	metrics, log, own := n.observer("metrics"), n.observer("log"), n.observer("own")
	l := d.locker(lockcore.WithObserver(metrics), lockcore.WithObserver(log), lockcore.WithWatchdog(false))

	// For one grant another is added, and one that is there already stays one.
	k := d.acquire(l, "job", lockcore.WithObserver(own), lockcore.WithObserver(metrics))
	if _, err := l.TryAcquire(background, "job"); err == nil {
		t.Fatal("a lock was granted twice")
	}
	if err := k.Extend(background); err != nil {
		t.Fatal(err)
	}
	want := []string{
		"metrics acquired", "log acquired", "own acquired",
		"metrics refused", "log refused", "metrics acquired", "log acquired",
		"metrics renewed", "log renewed", "own renewed",
	}
	if got := n.take(); !slices.Equal(got, want) {
		t.Errorf("told %q, want %q", got, want)
	}
	if err := k.Release(background); err != nil {
		t.Fatal(err)
	}
	var ends []string
	eventually(t, "all Observers are told of the end", func() bool { ends = append(ends, n.take()...); return len(ends) >= 3 })
	if !slices.Equal(ends, []string{"metrics ended", "log ended", "own ended"}) {
		t.Errorf("told %q", ends)
	}
}
