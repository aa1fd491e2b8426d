package livecmd

import (
	"context"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/tui"
)

// switchable is the source of a live view that shows one database at a time. The embedded
// inspector is that of the configured database, home.
type switchable struct {
	cmdutil.Inspector
	home int
	open func(db int) (cmdutil.Inspector, error)
	// recorded keeps home watched while another database is shown, so that its recording
	// has no gap and never mixes the locks of two databases.
	recorded bool

	mu       sync.Mutex
	db       int
	others   map[int]cmdutil.Inspector
	interval time.Duration       // 0 until it is changed
	all      inspect.Maybe[bool] // not known until it is changed
	leave    context.CancelFunc  // ends the watching of db
}

// withDatabases lets a live view switch databases, if its deployment has any.
func withDatabases(f *cmdutil.Factory, s *liveSource, in cmdutil.Inspector, recorded bool) cmdutil.Inspector {
	d := s.nodes
	if s.urls != nil || d == nil || len(d.Nodes) == 0 {
		return in
	}
	if f.Deployment != "" || d.Nodes[0].Topology() == node.Cluster {
		return in
	}

	home := d.Nodes[0].DB()
	sw := &switchable{
		Inspector: in,
		home:      home,
		db:        home,
		recorded:  recorded,
		open: func(db int) (cmdutil.Inspector, error) {
			other, err := f.OpenDatabase(d, db)
			if err != nil {
				return nil, err
			}
			return s.samplers.wrap(other, cmdutil.SaveMemory(other)), nil
		},
	}
	s.samplers.shown = sw.shownDatabase
	s.screen.Databases = &tui.Databases{First: home, Recorded: recorded, Switch: sw.switchTo}
	return sw
}

func (s *switchable) switchTo(db int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if db != s.home && s.others[db] == nil {
		other, err := s.open(db)
		if err != nil {
			return err
		}
		if s.others == nil {
			s.others = make(map[int]cmdutil.Inspector)
		}
		s.others[db] = other
	}

	s.db = db
	if s.interval > 0 {
		s.of(db).SetInterval(s.interval)
	}
	if s.all.Known {
		s.of(db).SetAll(s.all.Value)
	}
	if s.leave != nil {
		s.leave()
	}
	return nil
}

// of returns the inspector of a database that has been shown. The mutex is held.
func (s *switchable) of(db int) cmdutil.Inspector {
	if other, ok := s.others[db]; ok {
		return other
	}
	return s.Inspector
}

func (s *switchable) shownDatabase() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.db
}

func (s *switchable) shown() cmdutil.Inspector {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.of(s.db)
}

// Watch emits the snapshots of the database that is shown.
func (s *switchable) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	ctx, end := context.WithCancelCause(ctx)
	var background sync.WaitGroup
	defer background.Wait()
	defer end(nil)

	ifShown := func(db int) func(inspect.Snapshot) {
		return func(snap inspect.Snapshot) {
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.db == db {
				emit(snap)
			}
		}
	}
	if s.recorded {
		background.Go(func() { end(s.Inspector.Watch(ctx, ifShown(s.home))) })
	}

	for ctx.Err() == nil {
		s.mu.Lock()
		showing, leave := context.WithCancel(ctx)
		db := s.db
		in := s.of(s.db)
		s.leave = leave
		s.mu.Unlock()
		if s.recorded && db == s.home {
			<-showing.Done()
		} else if err := in.Watch(showing, ifShown(db)); showing.Err() == nil {
			leave()
			return err
		}
		leave()
	}
	return context.Cause(ctx)
}

// Execute goes by the plan, so that a release reaches the database in which its lock was
// read, whatever is shown by then.
func (s *switchable) Execute(ctx context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	s.mu.Lock()
	in := s.of(p.ID.DB)
	s.mu.Unlock()
	return in.Execute(ctx, p, dryRun)
}

func (s *switchable) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	return s.shown().Get(ctx, keys...)
}

func (s *switchable) Guard(ctx context.Context, keys ...string) *inspect.Guard {
	return s.shown().Guard(ctx, keys...)
}

func (s *switchable) Written(ctx context.Context, g *inspect.Guard) map[string]inspect.Change {
	return s.shown().Written(ctx, g)
}

func (s *switchable) SetInterval(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.interval = d
	s.of(s.db).SetInterval(d)
}

func (s *switchable) SetAll(all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = inspect.Known(all)
	s.of(s.db).SetAll(all)
}

func (s *switchable) Refresh()                 { s.shown().Refresh() }
func (s *switchable) SetVisible(keys []string) { s.shown().SetVisible(keys) }
