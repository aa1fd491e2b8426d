package tui

import (
	"context"
	"io"
	"time"

	"dlock/demo"
	"dlock/inspect"
	"dlock/inspect/trace"
)

// Source is where the screen's data comes from and where a release goes.
// *inspect.Inspector is one; a [Recording] is one with a player. All methods are safe for concurrent use.
type Source interface {
	// Watch emits a snapshot now and then until ctx ends.
	Watch(ctx context.Context, emit func(inspect.Snapshot)) error
	// Refresh asks for a snapshot at once; it does not wait for it.
	Refresh()
	// SetInterval changes the time between two snapshots.
	SetInterval(d time.Duration)
	// SetVisible says which locks are on the screen, for sources that have too
	// many to look at all of them each time.
	SetVisible(keys []string)
	// Get reads locks afresh from all nodes.
	Get(ctx context.Context, keys ...string) (inspect.Snapshot, error)
	// Execute carries a release out, or only says what it would do.
	Execute(ctx context.Context, p inspect.Plan, dryRun bool) inspect.Result
}

// Searcher is a [Source] that can search among all keys while it is watched.
// *inspect.Inspector is one.
type Searcher interface {
	// SetAll turns that search on or off; it does not wait for a snapshot.
	SetAll(all bool)
}

// guarder is a [Source] whose servers can watch keys while a release is being confirmed.
type guarder interface {
	Guard(ctx context.Context, keys ...string) *inspect.Guard
	Written(ctx context.Context, g *inspect.Guard) map[string]inspect.Change
}

var _ guarder = (*inspect.Inspector)(nil)

// Lab is a demo that can be broken and changed from the screen. *demo.Demo is
// one. All methods are safe for concurrent use.
type Lab interface {
	// Look returns the status, with the leases and votes of the locks.
	Look(ctx context.Context) demo.Status
	// Inject does a fault of [demo.Faults], or heals one.
	Inject(ctx context.Context, fault, target string, by time.Duration) error
	// HealAll ends every fault that lasts.
	HealAll(ctx context.Context) error
	SetMode(ctx context.Context, m demo.Mode) error
	SetScenario(ctx context.Context, name string) error
	// SetScene sets the scenario, the mode and the faults together.
	SetScene(ctx context.Context, x demo.Scene) error
	// Reproduce runs a classic failure, or its fix.
	Reproduce(ctx context.Context, name string, fixed bool) (demo.Trace, error)
	// BeforeRelease tells the demo's checker of a force-release.
	BeforeRelease(token string)
}

// Tour is a guided tour. *demo.Tour is one. All methods are safe for concurrent
// use.
type Tour interface {
	Status() demo.TourStatus
	// Do does a step, and returns when it is over or ctx has ended.
	Do(ctx context.Context, step int) (demo.Seen, error)
}

// Audit records what a release did. It is called once for every release that
// was sent, never for a dry run; its error is shown beside the result.
type Audit func(inspect.Result) error

// Other is one more deployment on the screen.
type Other struct {
	Config Config
	Source Source
}

// Config says how the screen looks and what it may do. The zero value is
// usable on a terminal.
type Config struct {
	// Others are further deployments on the same screen, and Deployment then names
	// this one. The look and the terminal are those of this Config.
	Others     []Other
	Deployment string
	// JSONOfAll writes a snapshot of this deployment and of each other as one document.
	// Without it one deployment is saved at a time.
	JSONOfAll func(io.Writer, []inspect.Snapshot) error
	// Title says what is looked at: a host, a profile. It must not hold a
	// secret.
	Title string
	// DefaultServer says that the user has named no server.
	DefaultServer bool
	// Env is a short tag such as PROD, shown loudly; "" for none.
	Env string
	// EnvColor is the tag's colour: red, orange, green, blue, purple or grey.
	// Anything else, or a terminal without colours, is the look of a warning.
	EnvColor string
	// Lab is the demo behind the source, nil outside a demo. Tour is the tour
	// behind it, nil outside a tour. At most one of them is set; the screen
	// opens with it.
	Lab  Lab
	Tour Tour
	// StuckAfter is the age at which the source flags a lock, for the demo to state. Zero means the default.
	StuckAfter time.Duration
	// Switch is called before the screen quits to go from the demo to the tour, or back.
	// It is nil if there is nothing to switch to.
	Switch func()
	// ReadOnly is why releasing is off ("--read-only"); "" allows it.
	ReadOnly string
	// ASCII draws with 7-bit characters only. It is implied by a locale
	// that is set and is not UTF-8.
	ASCII bool
	// Mouse turns on wheel and click, which takes the terminal's own text
	// selection away.
	Mouse bool
	// Theme is default (or empty), dark, light, mono or high-contrast.
	// NO_COLOR, CLICOLOR=0 and TERM=dumb have the last word.
	Theme string
	// Host is this machine's name, for the filter is:mine; "" if it is not
	// known.
	Host string
	// JSON writes what is saved or copied as JSON; nil leaves both out.
	JSON WriteJSON
	// Muted are the groups that were muted from the screen before, as globs. SaveMuted keeps a change. LoadMuted
	// replaces Muted where the server can change, and is called for each snapshot. Both may be nil.
	Muted     []string
	LoadMuted func() []string
	SaveMuted func(globs []string) error
	// Filter is the text that is in the filter at the start.
	Filter string
	// Databases is nil where the source has one database only.
	Databases *Databases
	// Sample listens with MONITOR to some locks, or without keys to all, until ctx ends. The
	// results come in the source's snapshots. It may be nil. NoSample is why it is off.
	Sample   func(ctx context.Context, keys []string) error
	NoSample string
	// Trace starts the screen with tracing on.
	Trace bool
	// Exporter says whether the source has an exporter's evidence: both results are false while it is being queried.
	// It is nil if no exporter is set.
	Exporter func() (isComplete, isMissing bool)
	// SamplePaused reports whether Sample is waiting to try again. It may be nil.
	SamplePaused func() bool
	// SampleFailure says why a running Sample cannot sample some server at present, or returns "". It may be nil.
	SampleFailure func() string
	// SampledNode names the node of a Redlock that a running Sample traces, or returns "". It may be nil.
	SampledNode func() string
	// TracedBugs returns all that Sample has found in a database. Snapshots have only the recent bugs of listed locks. It may be nil.
	TracedBugs func(db int) []trace.Finding
	// FollowSamples returns at once, and passes the MONITOR output of Sample to take until ctx ends. It may be nil.
	FollowSamples func(ctx context.Context, take func(output string))
	// BeforeSuspend is called before the process is stopped. It may be nil.
	BeforeSuspend func()
	// Notices are sentences for the message line that come from elsewhere. It
	// may be nil.
	Notices <-chan string
	// Audit may be nil.
	Audit Audit
	// SaveCopy is called before the release of a key that may be data. Its sentence or its error is shown beside
	// the result, and an error stops the release unless the key is surely a lock. It may be nil.
	SaveCopy func(inspect.Target, *inspect.Lock, *inspect.Plan) (sentence string, err error)
	// Operator is the name that goes to the audit line, for the dialog.
	Operator string
	// Input and Output default to the process's stdin and stdout.
	Input  io.Reader
	Output io.Writer
	// Debug receives one line per message; nil for none. No key's text
	// and no token is written to it.
	Debug io.Writer
}
