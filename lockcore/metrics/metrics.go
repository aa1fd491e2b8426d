package metrics

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dlock/lockcore"
	"dlock/lockcore/metrics/group"
)

// Options say how locks are told apart. The zero value is usable.
type Options struct {
	// Groups is how many groups of resources have series of their own;
	// 0 means group.MaxGroups. Each has up to 55. After group.Grace without an acquire,
	// a renewal or a release, a group gives way to a new group.
	Groups int
	// Group puts a resource into a group; nil means group.Label. Its results are
	// made plain, valid labels, and bounded by Groups, all the same. It is called
	// from several goroutines at once.
	Group func(resource string) string
}

// Metrics counts what Lockers do. It is a prometheus.Collector and safe for
// concurrent use. Several Lockers may share one.
type Metrics struct {
	set     *group.Set
	groupBy func(resource string) string // nil for the set's own way
	begun   sync.Map                     // groups that have their series
	parts   []prometheus.Collector

	acquisitions, attempts *prometheus.CounterVec
	renewals, losses       *prometheus.CounterVec
	wait, hold             *prometheus.HistogramVec
	renewal                prometheus.Histogram

	// observer is made once: a Locker that is given it again, for one grant, knows it
	// by its functions.
	observer lockcore.Observer
}

// The names and labels of the metrics are part of what this package promises.
const (
	namespace    = "dlock_client"
	labelGroup   = "group"
	labelOutcome = "outcome"
	labelReason  = "reason"
)

// New makes metrics that have counted nothing yet. They are not registered.
func New(o Options) *Metrics {
	m := &Metrics{set: group.NewSet(o.Groups), groupBy: o.Group}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: namespace, Name: name, Help: help}, labels)
		m.parts = append(m.parts, c)
		return c
	}
	histogram := func(name, help string, buckets ...float64) *prometheus.HistogramVec {
		h := prometheus.NewHistogramVec(prometheus.HistogramOpts{Namespace: namespace, Name: name, Help: help, Buckets: buckets}, []string{labelGroup})
		m.parts = append(m.parts, h)
		return h
	}
	m.acquisitions = counter("acquisitions_total",
		"Completed acquisition calls by outcome: acquired, not_acquired, no_quorum, expired, cancelled or failed. "+
			"A call that is cancelled while it waits for a holder counts as not_acquired.", labelGroup, labelOutcome)
	m.attempts = counter("attempts_total", "Acquisition attempts, one per token. A call can make several, as when votes are split.", labelGroup)
	m.wait = histogram("wait_seconds", "Duration of successful acquisitions.", .001, .005, .025, .1, .5, 1, 5, 15, 60)
	m.hold = histogram("hold_seconds", "Hold time of locks that were released or lost.", .005, .025, .1, .5, 1, 5, 15, 60, 300, 1800, 7200)
	m.renewals = counter("renewals_total", "Completed renewals, including the watchdog's, by outcome: renewed, no_quorum, lost, released, cancelled or failed.", labelGroup, labelOutcome)
	m.losses = counter("losses_total", "Locks lost before they were released, by reason: expired, gone, taken, suspended, closed, max_hold or other.", labelGroup, labelReason)
	m.renewal = prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: namespace, Name: "renewal_seconds", Help: "Duration of successful renewals.",
		Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, 1},
	})
	m.parts = append(m.parts, m.renewal)
	m.observer = lockcore.Observer{Acquired: m.acquired, Renewed: m.renewed, Ended: m.ended, ReleaseFailed: m.releaseFailed}
	return m
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(descs chan<- *prometheus.Desc) {
	for _, p := range m.parts {
		p.Describe(descs)
	}
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(metrics chan<- prometheus.Metric) {
	for _, p := range m.parts {
		p.Collect(metrics)
	}
}

// The words of the labels, without those for success.
var (
	reasons  = []string{"expired", "gone", "taken", "suspended", "closed", "max_hold", "other"}
	failures = []string{"not_acquired", "no_quorum", "expired", "cancelled", "failed"}
)

// groupOf returns the group of a resource. The counters of what may go wrong
// begin at 0 with the group: one that began with its first loss would show no
// increase.
func (m *Metrics) groupOf(resource string) string {
	if m.groupBy != nil {
		resource = m.groupBy(resource)
	}
	g := m.set.Use(resource, time.Now(), m.drop)
	if _, old := m.begun.Load(g); old {
		return g
	}
	for _, reason := range reasons {
		m.losses.WithLabelValues(g, reason)
	}
	for _, failure := range failures {
		m.acquisitions.WithLabelValues(g, failure)
	}
	m.begun.Store(g, true)
	return g
}

// drop deletes the series of a group that has given up its place.
func (m *Metrics) drop(g string) {
	m.begun.Delete(g)
	for _, p := range m.parts {
		if vec, ok := p.(interface{ DeletePartialMatch(prometheus.Labels) int }); ok {
			vec.DeletePartialMatch(prometheus.Labels{labelGroup: g})
		}
	}
}

// Observer is what to give to lockcore.WithObserver. It takes about a
// microsecond of the goroutine that it is called from. Other Observers may be given
// beside it.
func (m *Metrics) Observer() lockcore.Observer { return m.observer }

func (m *Metrics) acquired(a lockcore.Acquisition) {
	g := m.groupOf(a.Resource)
	m.acquisitions.WithLabelValues(g, outcome(a.Err, "acquired")).Inc()
	m.attempts.WithLabelValues(g).Add(float64(a.Attempts))
	if a.Err == nil {
		m.wait.WithLabelValues(g).Observe(a.Waited.Seconds())
	}
}

func (m *Metrics) renewed(resource string, took time.Duration, err error) {
	ended := outcome(err, "renewed")
	if errors.Is(err, context.Canceled) { // it is ErrNoQuorum too, however healthy the nodes are
		ended = "cancelled"
	}
	m.renewals.WithLabelValues(m.groupOf(resource), ended).Inc()
	if err == nil {
		m.renewal.Observe(took.Seconds())
	}
}

func (m *Metrics) ended(resource string, held time.Duration, cause error) {
	g := m.groupOf(resource)
	m.hold.WithLabelValues(g).Observe(held.Seconds())
	if !errors.Is(cause, lockcore.ErrReleased) && !errors.Is(cause, lockcore.ErrDetached) {
		m.losses.WithLabelValues(g, lossReason(cause)).Inc()
	}
}

// releaseFailed counts a loss that only the release has found. Ended reports such a lock as released.
func (m *Metrics) releaseFailed(resource string, err error) {
	if errors.Is(err, lockcore.ErrLost) {
		m.losses.WithLabelValues(m.groupOf(resource), lossReason(err)).Inc()
	}
}

// outcome names how an acquire or a renewal ended. The end of a context comes
// joined to what was last known, which says more.
func outcome(err error, done string) string {
	switch {
	case err == nil:
		return done
	case errors.Is(err, lockcore.ErrLost):
		return "lost"
	case errors.Is(err, lockcore.ErrReleased), errors.Is(err, lockcore.ErrDetached):
		return "released"
	case errors.Is(err, lockcore.ErrNotAcquired):
		return "not_acquired"
	case errors.Is(err, lockcore.ErrNoQuorum):
		return "no_quorum"
	case errors.Is(err, lockcore.ErrExpiredDuringAcquire):
		return "expired"
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return "cancelled"
	default:
		return "failed"
	}
}

func lossReason(cause error) string {
	var lost *lockcore.LostError
	if !errors.As(cause, &lost) {
		return "other"
	}
	switch lost.Reason {
	case lockcore.LossExpired:
		return "expired"
	case lockcore.LossGone:
		return "gone"
	case lockcore.LossTaken:
		return "taken"
	case lockcore.LossSuspended:
		return "suspended"
	case lockcore.LossClosed:
		return "closed"
	case lockcore.LossMaxHold:
		return "max_hold"
	default:
		return "other"
	}
}
