package tui

import (
	"cmp"
	"context"
	"slices"
	"time"

	tea "github.com/charmbracelet/bubbletea"

	"dlock/inspect"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
	"dlock/ui/tui/internal/screen"
)

// How the live view turns tracing on and off. The results come with the snapshots.

const notSampled text.Safe = "Redis only"

// sampling is a call of Config.Sample that has not returned.
type sampling struct {
	stop    context.CancelFunc
	failure text.Safe // the last notice from Config.SampleFailure
	// gapsSince is since when no result has been from a continuous trace, or zero.
	gapsSince time.Time
}

type samplingEndedMsg struct {
	sampling *sampling
	err      error
}

func (a *App) canSample() bool { return a.conf.Sample != nil && a.conf.NoSample == "" }

// needsTrace reports whether all locks could be traced, and have not been.
func (a *App) needsTrace() bool {
	t := a.shown.Target
	_, began := a.traced[t.DB]
	canTrace := a.canSample() && t.Samples() && !a.shown.Quorum().HidesAllLocks()
	return a.loaded && !began && canTrace
}

// recordTrace keeps for each database when a trace of all locks last had results. A trace that was
// refused has none, and must not reassure.
func (a *App) recordTrace(s *inspect.Snapshot) {
	if a.sampling == nil {
		return
	}
	if slices.ContainsFunc(s.Locks, func(l *inspect.Lock) bool { return isBeingTraced(s, l) }) {
		a.traced[s.Target.DB] = s.At
		isContinuous := func(l *inspect.Lock) bool { return isBeingTraced(s, l) && l.TraceResult.Continuous }
		if slices.ContainsFunc(s.Locks, isContinuous) {
			a.sampling.gapsSince = time.Time{}
		} else if a.sampling.gapsSince.IsZero() {
			a.sampling.gapsSince = s.At
		}
	}
}

func (a *App) traceLacksResults() bool {
	at, began := a.traced[a.shown.Target.DB]
	return began && at.IsZero()
}

// traceHasGaps reports whether the trace keeps missing commands, as it does on a busy server.
func (a *App) traceHasGaps() bool {
	const timeToBecomeContinuous = 5 * time.Second
	if a.sampling == nil || a.sampling.gapsSince.IsZero() {
		return false
	}
	return a.live.At.Sub(a.sampling.gapsSince) >= timeToBecomeContinuous
}

func isBeingTraced(s *inspect.Snapshot, l *inspect.Lock) bool {
	return l.TraceResult != nil && s.At.Sub(l.TraceResult.At) < screen.StaleAfter(s.Interval)
}

// traceOffer says what the list cannot know before a trace, or is "". The view never starts MONITOR by itself.
func (a *App) traceOffer() text.Safe {
	switch apps := a.onView(); {
	case a.view != viewLocks || a.help != nil || !slices.ContainsFunc(apps, (*App).needsTrace):
		return ""
	case a.fleet == nil && a.counts.Locks > 0 && a.counts.HiddenWaiters() == "":
		return "Press o to find locks that are not named like locks, and their waiters"
	}
	return "Press o to see waiters, and locks that are not named like locks"
}

// noSampling is why the key does not work.
func (a *App) noSampling() text.Safe {
	if a.samplingTag() != "" || slices.ContainsFunc(a.onView(), (*App).canSample) {
		return ""
	}
	return cmp.Or(words.Prose(a.conf.NoSample), fn.OnlyIf(a.conf.Sample == nil, notSampled), notLoaded(a))
}

// allApps are the deployments, whether or not they are on the screen.
func (a *App) allApps() []*App {
	if a.fleet != nil {
		return a.fleet.apps
	}
	return []*App{a}
}

// isSampling reports whether tracing is on for any deployment.
func (a *App) isSampling() bool {
	return slices.ContainsFunc(a.allApps(), func(o *App) bool { return o.sampling != nil })
}

// samplingPaused reports whether sampling is on, and has no reachable node or was refused. It resumes by itself.
func (a *App) samplingPaused() (paused bool) {
	for _, o := range a.allApps() {
		if o.sampling != nil {
			t := o.live.Target
			waits := o.conf.SamplePaused != nil && o.conf.SamplePaused()
			reachable := len(t.Nodes) == 0 || t.Up() > 0 || words.Pending(t)
			if reachable && !waits {
				return false
			}
			paused = true
		}
	}
	return paused
}

// nextSamplingStep is the key's hint while tracing is on.
func (a *App) nextSamplingStep() text.Safe { return fn.OnlyIf(a.isSampling(), "stop trace") }

// toggleSampling turns tracing on for all locks of the deployments on the screen, or off for all deployments.
func (a *App) toggleSampling() cmd {
	if a.isSampling() {
		for _, o := range a.allApps() {
			o.stopSampling()
		}
		return a.tell("tracing stopped; results are kept until each lock is released or expires")
	}
	apps := slices.DeleteFunc(slices.Clone(a.onView()), func(o *App) bool { return !o.canSample() })
	if len(apps) == 0 {
		return a.complain(cmp.Or(words.Prose(a.conf.NoSample), notSampled))
	}
	a.tell("tracing all locks with MONITOR (rate-limited); press o to stop")
	return batch(fn.Map(apps, (*App).startSampling)...)
}

// startRequestedTrace starts the trace that was asked for before the first snapshot, which says what the database is.
func (a *App) startRequestedTrace() cmd {
	if !a.traceRequested {
		return nil
	}
	a.traceRequested = false
	switch {
	case a.recorded() || a.sampling != nil:
	case a.canSample():
		return a.startSampling()
	case a.conf.NoSample != "":
		a.focus().warn("not tracing: " + words.Prose(a.conf.NoSample))
	}
	return nil
}

func (a *App) startSampling() cmd {
	ctx, stop := context.WithCancel(a.backend.ctx)
	s := &sampling{stop: stop}
	sample := a.conf.Sample
	a.sampling = s
	if a.traced == nil {
		a.traced = make(map[int]time.Time)
	}
	a.traced[a.live.Target.DB] = time.Time{}
	return a.backend.guarded(func() tea.Msg {
		defer stop()
		return samplingEndedMsg{s, sample(ctx, nil)}
	})
}

func (a *App) stopSampling() {
	a.traceRequested = false
	if a.sampling != nil {
		a.sampling.stop()
		a.sampling = nil
	}
}

func (a *App) onSamplingEnded(m samplingEndedMsg) {
	if m.sampling != a.sampling {
		return
	}
	a.sampling = nil
	if m.err != nil { // the offer stays away: the next attempt would most likely fail too
		a.focus().say(notice{text: a.withDeployment(m.err.Error()), bad: true, waits: true})
	}
}

// showSamplingFailure says once why a running trace cannot sample, and withdraws that notice when it can again.
func (a *App) showSamplingFailure() {
	if a.sampling == nil || a.conf.SampleFailure == nil {
		return
	}
	why := a.conf.SampleFailure()
	failure := fn.OnlyIf(why != "", a.withDeployment(why))
	earlier := a.sampling.failure
	a.sampling.failure = failure
	switch {
	case failure == earlier:
	case failure != "":
		a.focus().say(notice{text: failure, bad: true, waits: true})
	default:
		for _, o := range a.allApps() {
			if o.notice.text == earlier {
				o.notice = notice{}
			}
		}
	}
}

func (a *App) withDeployment(sentence string) text.Safe {
	return fn.OnlyIf(a.fleet != nil, a.name()+": ") + words.Prose(sentence)
}

// focus is the App whose message line is on the screen.
func (a *App) focus() *App {
	if a.fleet != nil {
		return a.fleet.focus
	}
	return a
}

// samplingTag is the header's tag while any deployment is sampled, else "".
func (a *App) samplingTag() text.Safe {
	if a.samplingPaused() {
		return "TRACE PAUSED"
	}
	return fn.OnlyIf(a.isSampling(), words.Join(" ", "TRACING", a.sampledNode()))
}

// sampledNode is "" except on a Redlock, and beside other deployments, whose nodes have the same names.
func (a *App) sampledNode() text.Safe {
	if a.fleet != nil || a.conf.SampledNode == nil {
		return ""
	}
	return text.Clean(a.conf.SampledNode())
}
