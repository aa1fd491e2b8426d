package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/store"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/exported"
	"dlock/ui/internal/settings"
)

// This file gets the exporter's evidence for one deployment. informed.go gives it to the inspectors.

const (
	// exporterRetry is how soon the live view queries an exporter again that it could not use.
	exporterRetry = 15 * time.Second
	// exporterRecheck is how often it asks for the exporter's problems, and checks that its statements are the same.
	exporterRecheck = 30 * time.Second
)

// ExporterState says whether a command has the exporter's evidence.
type ExporterState struct {
	// IsSettled is set once the first query has ended.
	IsSettled bool
	// Failure is a sentence with the cause if some or all of the evidence is missing, and else "".
	Failure string
	// IsUnconfirmed says that nothing shows whether the exporter has the same servers.
	IsUnconfirmed bool
}

// exporterLink is shared by all inspectors of a deployment.
type exporterLink struct {
	f *Factory
	// inBackground is set for the live view, which neither waits nor prints.
	inBackground bool
	onFailure    func(sentence string)
	onlyAges     bool // see [Factory.UseExportersAges]
	// takesProblems is set for the commands that only show locks.
	takesProblems bool

	// recheck asks the live view's link to query the exporter at once.
	recheck chan struct{}

	querying sync.Mutex
	wanted   exported.Query // changes under both locks

	mu       sync.Mutex
	state    ExporterState
	evidence *exported.Evidence
	// shortfall is why the evidence is partial, or nil.
	shortfall error
	// hasRetriedCut keeps a proxy that cuts off each long reply from restarting the view again and again.
	hasRetriedCut bool
}

// UseExporter makes the inspectors start with what the exporter knows, if the settings name one. Their first read
// waits for it, and prints one line if it fails. It must precede connecting.
func (f *Factory) UseExporter() {
	for _, d := range f.Deployments() {
		d.linkExporter(func(sentence string) { d.Warnf("%s", sentence) })
	}
}

// UseExporterForRelease is [Factory.UseExporter] for one deployment, without the exporter's problems. A release may
// rely only on [inspect.Lock.ProvenAge].
func (f *Factory) UseExporterForRelease() {
	f.linkExporter(func(sentence string) { f.Warnf("%s", sentence) })
	if f.exporter != nil {
		f.exporter.takesProblems = false
	}
}

// UseExportersAges is [Factory.UseExporterForRelease], and also leaves out what decides which keys are locks.
func (f *Factory) UseExportersAges() {
	f.UseExporterForRelease()
	if f.exporter != nil {
		f.exporter.onlyAges = true
	}
}

// UseExporterInBackground is [Factory.UseExporter] for the live view of one deployment. Its Watch begins at once, and
// again when evidence has arrived. onFailure is called for the first failure. The results of Get may be released.
func (f *Factory) UseExporterInBackground(onFailure func(sentence string)) {
	f.linkExporter(onFailure)
	if f.exporter != nil {
		f.exporter.inBackground = true
		f.exporter.recheck = make(chan struct{}, 1)
	}
}

// UseExporterBehindStatusLine is [Factory.UseExporter] for a command that shows a status line while it connects. The
// command calls warn when it has cleared that, and may do so again.
func (f *Factory) UseExporterBehindStatusLine() (warn func()) {
	f.linkExporter(func(string) {})
	return sync.OnceFunc(func() {
		failure := f.ExporterState().Failure
		if failure != "" {
			f.Warnf("%s", failure)
		}
	})
}

// AskExporterForKeys spares the command the exporter's other locks. Inspectors that have read keep their evidence.
// withProblems adds all locks that need attention.
func (f *Factory) AskExporterForKeys(keys []string, withProblems bool) {
	query := exported.Query{AllProblems: withProblems}
	for _, key := range keys {
		query.Keys = append(query.Keys, key)
		place, mayBeCompanion := dialect.LockOf(key)
		if mayBeCompanion && place.Lock != "" {
			query.Keys = append(query.Keys, place.Lock)
		}
	}
	f.exporter.want(query)
}

// AskExporterForGlobs is [Factory.AskExporterForKeys] for the globs of the command line, if it has any.
func (f *Factory) AskExporterForGlobs() {
	if f.hasTypedGlobs() && !f.Settings.Look.All {
		f.exporter.want(exported.Query{Globs: f.Settings.Look.Match})
	}
}

// want makes the next inspector query the exporter again, unless that has failed.
func (e *exporterLink) want(query exported.Query) {
	if e == nil {
		return
	}
	e.querying.Lock()
	defer e.querying.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.wanted = query
	if e.state.Failure == "" {
		e.state.IsSettled = false
	}
}

// CheckExporter queries the exporter, if the settings name one, and gives its evidence to no inspector.
func (f *Factory) CheckExporter(ctx context.Context, c *Connection) (ExporterState, exported.Sightings) {
	if !f.Settings.HasExporter() {
		return ExporterState{}, exported.Sightings{}
	}
	link := &exporterLink{f: f, onFailure: func(string) {}}
	link.query(ctx, c)
	evidence, state := link.current()
	if evidence == nil {
		return state, exported.Sightings{}
	}
	return state, evidence.Sightings
}

func (f *Factory) linkExporter(onFailure func(string)) {
	if f.Settings.HasExporter() {
		f.exporter = &exporterLink{f: f, onFailure: onFailure, takesProblems: true}
	}
}

// ExporterState is zero without an exporter.
func (f *Factory) ExporterState() ExporterState {
	_, state := f.exporter.current()
	return state
}

// HasExporterEvidence reports whether verdicts may rest on the exporter's word, and so must not be saved.
func (f *Factory) HasExporterEvidence() bool {
	evidence, _ := f.exporter.current()
	return evidence != nil
}

// LacksExportersProblems reports whether the command has got the exporter's evidence, but can take no problems from it.
func (f *Factory) LacksExportersProblems() bool {
	evidence, _ := f.exporter.current()
	return evidence != nil && (!evidence.ListsProblems || evidence.IsUnconfirmed)
}

// ExporterErr is the result of a check that has found nothing: it is incomplete without the exporter's evidence.
func (f *Factory) ExporterErr() error {
	if f.ExporterState().Failure != "" {
		return exit.Silent(exit.Incomplete) // the cause was printed
	}
	return nil
}

func (e *exporterLink) current() (*exported.Evidence, ExporterState) {
	if e == nil {
		return nil, ExporterState{}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.evidence, e.state
}

// overlay adds the problems of some evidence, which may be nil, to the locks of one read or Watch.
func (e *exporterLink) overlay(evidence *exported.Evidence) *exported.Overlay {
	if !e.takesProblems {
		evidence = nil
	}
	s := &e.f.Settings
	e.mu.Lock()
	defer e.mu.Unlock()
	return evidence.Overlay(exported.Own{
		Exempt: slices.Concat(s.Mute, s.Look.Data), Statements: s.Statements, Keys: e.wanted.Keys,
		StuckAfter: e.ownStuckAfter(),
	})
}

// ownStuckAfter is zero unless the user has set --stuck-after.
func (e *exporterLink) ownStuckAfter() time.Duration {
	if e.f.Settings.From("stuck-after").Kind == settings.FromDefault {
		return 0
	}
	return e.f.Settings.Look.StuckAfter
}

// await queries the exporter unless that was done. own reads the servers without its evidence.
func (e *exporterLink) await(ctx context.Context, own Inspector) *exported.Evidence {
	e.querying.Lock()
	defer e.querying.Unlock()
	_, state := e.current()
	if !state.IsSettled {
		e.query(ctx, own)
	}
	evidence, _ := e.current()
	return evidence
}

// awaitChange returns the evidence that replaces what the live view has. Either is nil for none: statements that are
// known to be outdated are dropped even if the new ones cannot be used. It returns have if ctx ends.
func (e *exporterLink) awaitChange(ctx context.Context, own Inspector, have *exported.Evidence) *exported.Evidence {
	if have != nil {
		e.pause(ctx)
	}
	for ; ctx.Err() == nil; e.pause(ctx) {
		if have != nil && !e.needsReplacing(ctx, own, have) {
			continue
		}
		e.query(ctx, own)
		evidence, _ := e.current()
		if evidence != have && ctx.Err() == nil {
			return evidence
		}
	}
	return have
}

// needsReplacing is false if the exporter cannot be reached, since its statements most likely still apply.
// Its problems may not, so each call renews or drops them.
func (e *exporterLink) needsReplacing(ctx context.Context, own Inspector, have *exported.Evidence) bool {
	reply, err := e.fetch(ctx, exported.Query{NoLocks: true})
	var later *exported.Evidence
	if err == nil && reply.HasProblems() {
		ours, _ := own.Get(ctx) // the nodes have any error
		// Evidence of other servers, or of an exporter that has stopped polling, is nil.
		later, _ = reply.About(ours.Target, have.Deployment(), func([]string) []*inspect.Lock { return nil })
	}
	if ctx.Err() != nil {
		return false
	}
	have.RenewProblems(later)
	e.mu.Lock()
	defer e.mu.Unlock()
	retriesCut := errors.Is(e.shortfall, exported.ErrCut) && !e.hasRetriedCut
	if err == nil && (retriesCut || reply.Outdates(have)) {
		e.hasRetriedCut = retriesCut
		return true
	}
	e.state.Failure = failureOf(cmp.Or(err, e.shortfall))
	return false
}

func (e *exporterLink) pause(ctx context.Context) {
	_, state := e.current()
	wait := exporterRecheck
	if !state.IsSettled {
		wait = time.Second
	} else if state.Failure != "" {
		wait = exporterRetry
	}
	select {
	case <-ctx.Done():
	case <-e.recheck:
	case <-time.After(wait):
	}
}

func failureOf(err error) string {
	if err == nil {
		return ""
	}
	return "the exporter " + err.Error()
}

// query leaves the state as it is if no node replies, since the servers cannot be compared then.
func (e *exporterLink) query(ctx context.Context, own Inspector) {
	var ours inspect.Snapshot
	var reading sync.WaitGroup
	reading.Go(func() { ours, _ = own.Get(ctx) }) // the nodes have any error
	reply, err := e.fetch(ctx, e.wanted)
	reading.Wait()
	if ctx.Err() != nil {
		return
	}

	var evidence *exported.Evidence
	if reply != nil && ours.Target.Up() == 0 {
		err = errors.New("cannot be compared with nodes that do not reply")
		if e.inBackground {
			return
		}
	} else if reply != nil {
		var mismatch error
		evidence, mismatch = reply.About(ours.Target, e.f.Settings.Deployment(), func(keys []string) []*inspect.Lock {
			s, _ := own.Get(ctx, keys...)
			return s.Locks
		})
		if mismatch != nil {
			err = mismatch
		}
	}
	if evidence != nil && !e.onlyAges {
		err = cmp.Or(err, evidence.CheckMasked(e.f.Settings.Statements))
	}
	if evidence != nil && e.takesProblems && !e.inBackground { // the live view is no check, and would ask again and again
		err = cmp.Or(err, evidence.CheckProblems())
	}
	if evidence != nil && e.ownStuckAfter() > 0 {
		evidence.StuckAfter = 0
	}
	e.settle(evidence, err)
}

func (e *exporterLink) fetch(ctx context.Context, query exported.Query) (reply *exported.Reply, err error) {
	s := &e.f.Settings
	access, err := s.Exporter()
	if err != nil {
		return nil, fmt.Errorf("cannot be queried: %w", err)
	}
	if s.Tunnel == nil || e.inBackground {
		return exported.Fetch(ctx, access, query, store.Now)
	}
	s.Terminal.Offer(ctx, func() bool { // the tunnel may prompt
		reply, err = exported.Fetch(ctx, access, query, store.Now)
		return errors.Is(err, exported.ErrNoReply)
	})
	return reply, err
}

func (e *exporterLink) settle(evidence *exported.Evidence, err error) {
	state := ExporterState{IsSettled: true, IsUnconfirmed: evidence != nil && evidence.IsUnconfirmed}
	state.Failure = failureOf(err)
	e.mu.Lock()
	isFirst := !e.state.IsSettled
	e.state = state
	e.evidence = evidence
	e.shortfall = err
	e.mu.Unlock()
	if isFirst && err != nil {
		e.onFailure(state.Failure)
	}
}
