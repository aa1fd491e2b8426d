package cmdutil

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"dlock/inspect"
	"dlock/ui/cli/internal/agecache"
	"dlock/ui/internal/stores"
)

func (f *Factory) openAgeCache(place []string) *agecache.Cache {
	if f.Settings.Tunnel != nil {
		// Behind two bastions the same address is two servers.
		place = append([]string{fmt.Sprintf("via %x", sha256.Sum256([]byte(f.Settings.Via)))}, place...)
	}
	return agecache.Open(f.Settings.StateDir, place, time.Now)
}

type cachingInspector struct {
	Inspector
	ages   *agecache.Cache
	groups *agecache.GroupFile
}

// caching makes an inspector of one database with what earlier runs have seen. ages may be nil.
func caching(ages *agecache.Cache, db int, config inspect.Config, open func(inspect.Config) Inspector) Inspector {
	if ages == nil {
		return open(config)
	}
	groups := ages.Groups(db)
	config.Groups = groups.Load
	return &cachingInspector{open(config), ages, groups}
}

func (r *cachingInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	defer r.ages.Lock(ctx)()
	s, err := r.Inspector.Look(ctx)
	r.ages.Record(s.At, s.Locks)
	return s, err
}

func (r *cachingInspector) Get(ctx context.Context, keys ...string) (inspect.Snapshot, error) {
	s, err := r.Inspector.Get(ctx, keys...)
	r.ages.Record(s.At, s.Locks)
	return s, err
}

func (r *cachingInspector) Stream(ctx context.Context, emit func(time.Time, []*inspect.Lock) error) (inspect.Snapshot, error) {
	defer r.ages.Lock(ctx)()
	return r.Inspector.Stream(ctx, func(at time.Time, locks []*inspect.Lock) error {
		r.ages.Record(at, locks)
		return emit(at, locks)
	})
}

func (r *cachingInspector) Execute(ctx context.Context, p inspect.Plan, dryRun bool) inspect.Result {
	result := r.Inspector.Execute(ctx, p, dryRun)
	if untouched := dryRun || result.Outcome == inspect.OutNotSent || result.Outcome == inspect.OutRefused; !untouched {
		r.ages.Forget(p.ID, p.StoredToken())
	}
	return result
}

// Watch records a snapshot now and then, and the last one. Of PostgreSQL each snapshot counts,
// since a hold has its name only while a client waits.
func (r *cachingInspector) Watch(ctx context.Context, emit func(inspect.Snapshot)) error {
	var last inspect.Snapshot
	err := r.Inspector.Watch(ctx, func(s inspect.Snapshot) {
		last = s
		if stores.Of(s.Target.Store).TransientHoldIDs && len(s.Locks) > 0 {
			r.ages.RecordWatched(s.At, s.Locks)
		}
		emit(s)
		r.ages.Share(s)
		r.groups.Share(s)
	})
	r.groups.Save()
	r.ages.Record(last.At, last.Locks)
	return err
}
