package releasecmd

import (
	"context"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/release"
	"dlock/ui/internal/who"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
)

// traceAttempts looks for the owner's SET NX until stop is called, which returns the traced time. A poll learns a
// key's name one round trip before it reads the value, so it never sees the holder of a shorter job.
func (w *watcher) traceAttempts(
	ctx context.Context, watch *release.Watch, listed map[string]*inspect.Lock, found *newHolds,
) (stop func() time.Duration) {
	if !watch.OwnerIsInDoubt() || w.nodes.Nodes == nil || w.f.WhyNoMonitor() != "" {
		return func() time.Duration { return 0 }
	}
	collect := func(key, value string) {
		// A restarted worker may be waiting for the locks of the dead one, which must not prevent their release.
		if listed[key] == nil && w.isAttemptOfOwner(key, value) {
			found.hasAttempt.Store(true)
		}
	}
	tracing, cancel := context.WithCancel(ctx)
	traced := make(chan time.Duration, 1)
	go func() { traced <- who.FollowSetNX(tracing, w.nodes.Nodes, w.nodes, collect) }()
	return func() time.Duration {
		cancel()
		return <-traced
	}
}

func (w *watcher) isAttemptOfOwner(key, value string) bool {
	settings := &w.f.Settings
	if !dialect.MatchesAny(searchedGlobs(w.f), key) || dialect.MatchesAny(settings.Look.Data, key) {
		return false
	}
	l := inspect.Lock{ID: inspect.ID{Key: key}, State: inspect.Held}
	return w.selects(&l, release.OwnerOfValue(key, value))
}

// unseenJobs says what a watch without any sign of the owner has not ruled out. gap is 0 if there were no polls.
func unseenJobs(f *cmdutil.Factory, gap, traced time.Duration) text.Safe {
	jobs := text.Safe("short jobs")
	if gap > 0 {
		jobs = "jobs shorter than about " + wording.Seconds(max(gap, time.Second).Round(time.Second))
	}
	notSeen := "the holder was not seen to use a lock in " + searchedText(f)
	if traced == 0 {
		return notSeen + ", but without a trace (MONITOR) its " + jobs + " can go unnoticed; check that it is not running"
	}
	return notSeen + "; " + jobs + " can go unnoticed unless they sent SET NX in the " +
		wording.Seconds(traced.Round(time.Second)) + " traced"
}
