package whycmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect/dialect"
	"dlock/inspect/who"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/diagnosis"
)

// A pass is one observation, whose scope is set before it connects and never changes.
type pass interface {
	// run writes the answer, or returns the pass that can if its own scope turns out to be wrong. No other pass uses f.
	run(ctx context.Context, f *cmdutil.Factory) (next pass, err error)
}

// runPasses answers for one database.
func runPasses(ctx context.Context, f *cmdutil.Factory, first pass) (err error) {
	for p := first; p != nil && err == nil; {
		p, err = p.run(ctx, f.ForOwnScope())
	}
	return err
}

// globPass observes the locks of a glob, or all locks.
type globPass struct {
	options
	command *cobra.Command
	args    []string
	globs   []string // at most one
	// mayBeClass says that the argument is a glob only if a statement has it.
	mayBeClass bool
}

func (p globPass) run(ctx context.Context, f *cmdutil.Factory) (pass, error) {
	o := newObserver(f, nil, p.globs, p.options)
	meant, err := f.KeyOrGlobArgs(p.command, p.args)
	if err != nil {
		return nil, err
	}
	f.SetScope(cmdutil.WhyScope)
	f.AskExporterForGlobs()
	if f.SearchesOtherNames() {
		f.Settings.Look.Scanned = func(name string) {
			o.lockWords.add(name)
			o.fairQueues.add(name)
		}
	}
	f.Settings.Look.OnlyLockNames = o.search.hasBegun.Load
	request, _ := f.WhoRequest(meant)

	in, err := open(f)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	isUnstated := p.mayBeClass && !isStatedGlob(ctx, in, p.globs[0])
	if isUnstated || len(p.globs) == 1 && f.NamesKey(ctx, in, p.globs[0]) {
		return keyPass{options: p.options, key: p.globs[0]}, nil
	}
	if err := cmdutil.CheckGlobs(p.globs); err != nil {
		return nil, err
	}
	isFirstDatabase := p.databases.alone == nil
	err = observeAndAnswer(ctx, f, in, request, o)
	if isFirstDatabase && o.last.Polling != nil {
		p.databases.prefixHint = f.PrefixHint(ctx, in, "why", f.UnseenGlobs(o.last))
	}
	return nil, err
}

// keyPass observes a named key.
type keyPass struct {
	options
	key string
	// candidates has the keys that the user may have meant by that name, as far as an earlier pass has found them.
	candidates []string
}

func (p keyPass) run(ctx context.Context, f *cmdutil.Factory) (pass, error) {
	request := selectKey(f, p.key)
	request.Keys = append(request.Keys, p.candidates...)
	f.AskExporterForKeys(append(cmdutil.KeysFor(f.Settings.Prefix(), p.key), p.candidates...), true)
	for _, candidate := range p.candidates {
		matchKey(f, candidate)
	}
	o := p.newObserver(f)

	in, err := open(f)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	err = observeAndAnswer(ctx, f, in, request, o)
	if err != nil || !o.candidates.hasFound() {
		return nil, err
	}

	next := p
	next.candidates = o.candidates.locks
	if p.duration > 0 {
		next.duration = max(time.Second, p.duration-o.last.At.Sub(o.last.Began))
	}
	return next, nil
}

// newObserver returns an observer that gets each scanned name.
func (p keyPass) newObserver(f *cmdutil.Factory) *observer {
	o := newObserver(f, []string{p.key}, nil, p.options)
	o.run.Candidates = p.candidates
	o.similar.lower = strings.ToLower(p.key)
	o.similar.ranking.Name = p.key
	o.candidates.name = p.key
	o.candidates.libraries.Data = f.Settings.Look.Data

	// A candidate such as lockNAME does not end the search, since any other lock with the name is preferred.
	endsSearch := func(candidate string) bool { return !diagnosis.HasJoinedName(candidate, p.key) }
	seeksCandidates := !slices.ContainsFunc(p.candidates, endsSearch)
	f.Settings.Look.Scanned = func(name string) {
		o.similar.add(name)
		if seeksCandidates {
			o.candidates.add(name)
		}
	}
	return o
}

// selectKey sets the scope of the scan for one key, and returns that of the trace. That is all locks too:
// the others of its group show what is usual, and its holder may wait for any of them.
func selectKey(f *cmdutil.Factory, key string) who.Request {
	f.Settings.Look.Subject = key
	f.SetScope(cmdutil.WhyScope)
	request, _ := f.WhoRequest(nil)
	request.Keys = []string{key}
	request.Counted = key

	matchKey(f, key)
	place, mayBeCompanion := dialect.LockOf(key)
	if mayBeCompanion && place.Lock != "" {
		request.Keys = append(request.Keys, place.Lock)
		f.Settings.Look.Match = append(f.Settings.Look.Match, cmdutil.EscapeGlob(place.Lock))
	}
	return request
}

// matchKey adds a key to the scope of the scan.
func matchKey(f *cmdutil.Factory, key string) {
	// The exact name is read in each poll. A glob makes a lock of a token under any name, as the user expects here.
	exact := cmdutil.EscapeGlob(key)
	f.AssumeLocks(exact, exact+"*")
	f.Settings.Look.Match = append(f.Settings.Globs(), exact)
	if !dialect.NamedLikeData(key) {
		f.Settings.Look.Match = append(f.Settings.Look.Match, exact+"*")
	}
}

func open(f *cmdutil.Factory) (*cmdutil.Connection, error) {
	f.Settings.Look.OtherDatabases = true
	return f.OpenObserved()
}
