// Package metrics makes Prometheus metrics of what an inspection sees.
// Its Go API is for dlock itself, and may change in any release.
//
//	Inspector.Watch -> Collector.Observe -> tally -> Collector.Collect -> /metrics
//
// A [Collector] takes in each Snapshot of a Watch, so that events and holds are
// counted once, and a scrape only prints the figures of the newest: it costs the
// same however many locks there are. No name of a lock becomes a label by itself;
// package group folds names, and bounds how many there are. With 5 nodes and the
// usual bound there are fewer than a thousand series.
//
// [Collector.Problems] has the locks behind the alerts, for the exporter's log.
//
// Each statement has its own series, under its glob and outside that bound.
//
// What is not known is not exported: before the first scan has covered their names
// there is no count of locks, and a node that does not answer has no round trip.
// Everything is as of the newest look, whose moment is a metric too.
//
// Labels may come from Redis. They are made valid UTF-8, printable and short.
package metrics
