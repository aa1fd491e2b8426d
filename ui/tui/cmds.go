package tui

import (
	"context"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aymanbagabas/go-osc52/v2"
	tea "github.com/charmbracelet/bubbletea"

	"dlock/inspect"
	"dlock/inspect/store"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/demoview"
	"dlock/ui/tui/internal/lockview"
	"dlock/ui/tui/internal/releasedialog"
	"dlock/ui/tui/internal/screen"
)

// cmd is work that is done outside the loop and ends in one message.
type cmd = tea.Cmd

// readTimeout bounds a fresh read of a release dialog, with a little more for
// each further lock: a node that hangs takes several of the node timeouts, and
// that is when locks have to be released. labTimeout bounds what is asked of the
// demo, which may start servers.
const (
	readTimeout = 4 * time.Second
	readEach    = 2 * time.Millisecond
	labTimeout  = 30 * time.Second
)

// backend is what commands work with. It is shared with no view.
type backend struct {
	ctx    context.Context
	source Source
	all    atomic.Bool // see setAll
	// recording is the source if it has a player, else nil.
	recording Recording
	lab       Lab
	tour      Tour
	audit     Audit
	out       io.Writer
	now       func() time.Time
	// clipboard copies text with a program of the system, and reports success. It may be nil.
	clipboard func(context.Context, string) bool
	// tick ends in a tickedMsg of that generation after a while.
	tick func(gen int, after time.Duration) cmd
	// crashed takes a panic of a command's goroutine.
	crashed func(any)
	// stop stops the process and returns when it goes on.
	stop func() error
	// running counts releases that are on their way.
	running *tracker
	// several says that other deployments have backends beside this one.
	several bool
}

// guarded turns work into a command whose panic is reported rather than
// printed into the middle of the screen.
func (w *backend) guarded(f func() tea.Msg) cmd {
	return func() (msg tea.Msg) {
		defer func() {
			if v := recover(); v != nil {
				w.crashed(v)
				msg = nil
			}
		}()
		if msg = f(); msg == nil {
			return nil
		}
		return w.address(timed{msg, w.now()})
	}
}

// realTick is the tick of a running program. No tick outlives ctx.
func realTick(ctx context.Context) func(int, time.Duration) cmd {
	return func(gen int, after time.Duration) cmd {
		return func() tea.Msg {
			select {
			case <-ctx.Done():
				return nil
			case <-time.After(after):
				return timed{tickedMsg{gen}, store.Now()}
			}
		}
	}
}

func (w *backend) pollLab() cmd {
	return w.guarded(func() tea.Msg { return labPolledMsg{w.lab.Look(w.ctx)} })
}

// changeLab is tellLab for a way or a scenario, which the screen shows as changing until the end.
func (w *backend) changeLab(x demoview.Action) cmd {
	return w.guarded(func() tea.Msg {
		said := w.tellLab(x)()
		return labChangedMsg{w.lab.Look(w.ctx), said}
	})
}

func (w *backend) refresh() cmd {
	return w.guarded(func() tea.Msg { w.source.Refresh(); return nil })
}

// suspend gives the terminal back and stops the program until it is continued.
func (w *backend) suspend() cmd { return away(w.timeStop, w.now) }

// timeStop stops the program, and measures for how long. The App's clock cannot show that, since ticks
// and snapshots advance it before the result arrives.
func (w *backend) timeStop() resumedMsg {
	began := w.now()
	err := w.stop()
	return resumedMsg{err: err, stoppedFor: inspect.Known(w.now().Sub(began))}
}

// repaint sets the terminal up again, whatever it has been through.
func (w *backend) repaint() cmd { return away(func() resumedMsg { return resumedMsg{} }, w.now) }

func (w *backend) setInterval(d time.Duration) cmd {
	return w.guarded(func() tea.Msg { w.source.SetInterval(d); return nil })
}

func (w *backend) setAll(all bool) cmd {
	// Commands run in any order, so each passes on the newest wish.
	w.all.Store(all)
	return w.guarded(func() tea.Msg { w.source.(Searcher).SetAll(w.all.Load()); return nil })
}

func (w *backend) setVisible(keys []string) cmd {
	return w.guarded(func() tea.Msg { w.source.SetVisible(keys); return nil })
}

// readLocks reads keys for a dialog. First it has the servers watch some of them, until dialog ends.
// Afterwards it queries earlier guards for writes.
func (w *backend) readLocks(dialog context.Context, t ticket, e releasedialog.Effect) cmd {
	return w.guarded(func() tea.Msg {
		var guard *inspect.Guard
		source, canGuard := w.source.(guarder)
		if canGuard && e.Guard != nil {
			guard = source.Guard(dialog, e.Guard...)
		}
		ctx, cancel := context.WithTimeout(w.ctx, readTimeout+time.Duration(len(e.Read)-1)*readEach)
		defer cancel()
		if e.AsPoll {
			ctx = inspect.AsPoll(ctx)
		}
		s, err := w.source.Get(ctx, e.Read...)
		written := make(map[*inspect.Guard]map[string]inspect.Change)
		for _, g := range e.Query {
			written[g] = source.Written(w.ctx, g)
		}
		return lockReadMsg{ticket: t, snap: s, err: err, guard: guard, written: written}
	})
}

// execute carries a plan out and records it. The recording belongs to the
// release: it is made even when nobody is there any more to see it.
func (w *backend) execute(t ticket, p inspect.Plan, dryRun bool, save func() (text.Safe, error)) cmd {
	return w.guarded(func() tea.Msg {
		if !w.running.begin() {
			return nil
		}
		defer w.running.end()
		var r inspect.Result
		saved, unsaved := save()
		if unsaved != nil {
			r = refusedWithoutCopy(p, unsaved)
		} else {
			w.announceRelease(&p, dryRun)
			r = w.source.Execute(w.ctx, p, dryRun)
		}
		var err error
		if !dryRun && w.audit != nil {
			err = w.audit(r)
		}
		return releasedMsg{t, r, err, saved}
	})
}

// noticed is a sentence for the message line, failed what could not be done and why.
func noticed(s text.Safe) tea.Msg { return noticedMsg{notice{text: s}} }

func failed(what text.Safe, err error) tea.Msg {
	return noticedMsg{notice{text: what + ": " + words.Prose(err.Error()), bad: true}}
}

// copyText hands text to the terminal and to the system's clipboard program. Whether the terminal takes it
// cannot be known, and under tmux or sudo the program may run on another machine than the user's.
func (w *backend) copyText(s string, what text.Safe) cmd {
	return w.guarded(func() tea.Msg { return w.copied(s, what) })
}

func (w *backend) copied(s string, what text.Safe) tea.Msg {
	_, err := osc52.New(s).WriteTo(w.out)
	if w.clipboard != nil && w.clipboard(w.ctx, s) {
		return noticed("copied " + what)
	}
	if err != nil {
		return failed("could not copy", err)
	}
	return noticed("copied " + what + " (if the terminal allows clipboard access)")
}

// copyJSON hands a snapshot to the clipboard as JSON.
func (w *backend) copyJSON(write WriteJSON, s inspect.Snapshot, what text.Safe) cmd {
	return w.guarded(func() tea.Msg {
		var b strings.Builder
		if err := write(&b, s); err != nil {
			return failed("could not copy", err)
		}
		return w.copied(b.String(), what)
	})
}

// save writes files and tells where they are.
func (w *backend) save(files []file) cmd {
	return w.guarded(func() tea.Msg {
		written, err := writeFiles(files)
		if err != nil {
			return failed("not saved", whyNotSaved(err))
		}
		return noticed("saved " + listedPaths(written))
	})
}

// arrange puts locks in order outside the loop.
func (w *backend) arrange(o lockview.Arrangement) cmd {
	return w.guarded(func() tea.Msg { return arrangedMsg{o.Arrange()} })
}

// load does a view's work outside the loop.
func (w *backend) load(work screen.LoadFunc) cmd {
	return w.guarded(func() tea.Msg { return loadedMsg{work()} })
}

// steer tells the player of the recording something and asks where it stands
// by then. What do returns is said, if it is not empty.
func (w *backend) steer(do func(Recording) text.Safe) cmd {
	return w.guarded(func() tea.Msg {
		said := do(w.recording)
		return positionMsg{w.recording.Position(), said}
	})
}

// tellLab asks something of the demo.
func (w *backend) tellLab(x demoview.Action) cmd {
	return w.guarded(func() tea.Msg {
		ctx, cancel := context.WithTimeout(w.ctx, labTimeout)
		defer cancel()
		var err error
		var what, done text.Safe
		switch {
		case x.Heal:
			err, what, done = w.lab.HealAll(ctx), "heal all", "all faults healed"
		case x.Mode != "":
			err, what, done = w.setMode(ctx, x), words.Prose(string(x.Mode)), words.Prose("mode "+string(x.Mode))
		case x.Scenario != "":
			err, what, done = w.lab.SetScenario(ctx, x.Scenario), words.Prose(x.Scenario), words.Prose("scenario "+x.Scenario)
		case x.Scene.Name != "":
			err = w.lab.SetScene(ctx, x.Scene)
			what = "scene " + words.Prose(string(x.Scene.Name))
		default:
			err, what = w.lab.Inject(ctx, x.Act.Fault, x.Act.Target, x.Act.By), demoview.FaultName(x.Act.Fault)
			if x.Act.Target != "" {
				what += " " + text.CleanMax(x.Act.Target, 40)
			}
			done = demoview.FaultDone(x.Act)
		}
		if err != nil {
			return failed(what, err)
		}
		w.source.Refresh()
		return noticed(done)
	})
}

func (w *backend) pollTour() cmd {
	return w.guarded(func() tea.Msg { return tourPolledMsg{w.tour.Status()} })
}

// doStep does a step of the tour. How it went is asked for like everything else
// of the tour.
func (w *backend) doStep(ctx context.Context, step int) cmd {
	return w.guarded(func() tea.Msg {
		w.tour.Do(ctx, step)
		w.source.Refresh()
		return tourDoneMsg{step}
	})
}

// tracker counts work that must be over before the program ends.
type tracker struct {
	mu      sync.Mutex
	n       int
	closed  bool
	drained chan struct{}
}

func newTracker() *tracker { return &tracker{drained: make(chan struct{})} }

// begin reports whether work may start; it may not once the end has begun.
func (t *tracker) begin() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return false
	}
	t.n++
	return true
}

func (t *tracker) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.n--
	if t.closed && t.n == 0 {
		close(t.drained)
	}
}

// wait lets no more work start and waits for what runs, at most for limit.
func (t *tracker) wait(limit time.Duration) {
	t.mu.Lock()
	t.closed = true
	if t.n == 0 {
		t.mu.Unlock()
		return
	}
	t.mu.Unlock()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-t.drained:
	case <-timer.C:
	}
}

// Commands of the framework itself, by our names.
var (
	quit     cmd = tea.Quit
	redraw   cmd = tea.ClearScreen
	mouseOn  cmd = tea.EnableMouseCellMotion
	mouseOff cmd = tea.DisableMouse
)

func batch(cmds ...cmd) cmd { return tea.Batch(cmds...) }

// away is a command of the framework's that gives the terminal back as it was,
// runs f, and takes the terminal again with a screen drawn from nothing. What
// f returns ends in the message of resumed.
func away(f func() resumedMsg, now func() time.Time) cmd {
	var resumed resumedMsg
	run := func() error {
		resumed = f()
		return resumed.err
	}
	return tea.Exec(pause(run), func(err error) tea.Msg {
		resumed.err = err
		return timed{resumed, now()}
	})
}

// pause is a function in the shape of the framework's commands.
type pause func() error

func (p pause) Run() error { return p() }

func (pause) SetStdin(io.Reader) {}

func (pause) SetStdout(io.Writer) {}

func (pause) SetStderr(io.Writer) {}
