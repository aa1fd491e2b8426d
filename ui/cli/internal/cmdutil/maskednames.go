package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/text"
)

// A log has only the masked form of some keys, such as lock:tenant=sha256:HASH. Each command that takes a key finds
// the real one here, before it connects.

// NoKeyForMask is the message for a masked name whose key was not found.
func NoKeyForMask(name string) string {
	return string(text.Argument(name)) + " is a masked name, and no key in this database has its hash now"
}

// GlobOfMasked returns the glob with * in place of each mask of a name.
func GlobOfMasked(name string) string {
	parts := dialect.PlainParts(name)
	for i, part := range parts {
		parts[i] = QuoteGlob(part)
	}
	return strings.Join(parts, "*")
}

// Unmask returns the names with each masked one replaced by its key. One whose key is not stored stays, with a warning.
func (f *Factory) Unmask(ctx context.Context, names []string) ([]string, error) {
	keys := slices.Clone(names)
	for i, name := range names {
		key, err := f.FindKey(ctx, name)
		if err != nil {
			return nil, err
		}
		if key == "" {
			f.Warnf("%s", NoKeyForMask(name))
		}
		keys[i] = cmp.Or(key, name)
	}
	return keys, nil
}

// unmaskGlobs is [Factory.Unmask] for arguments that may be globs. The command's own scan reports a failure.
func (f *Factory) unmaskGlobs(ctx context.Context, globs []string) []string {
	unmasked := slices.Clone(globs)
	for i, glob := range globs {
		key, err := f.FindKey(ctx, glob)
		switch {
		case key == "" && err == nil && !diagnosis.IsGlob(glob):
			f.Warnf("%s", NoKeyForMask(glob))
		case key != "" && key != glob:
			unmasked[i] = EscapeGlob(key)
		}
	}
	return unmasked
}

// FindKey returns the stored key that a masked name stands for, or "" if there is none. Any other name is returned as
// it is, without a query. The error says that the key may be on a server that could not be searched.
func (f *Factory) FindKey(ctx context.Context, name string) (string, error) {
	if !dialect.IsMaskedName(name) {
		return name, nil
	}
	return f.findKey(ctx, name, false)
}

// FindOtherKey is [Factory.FindKey] for a masked name, and ignores a key that has this very name.
func (f *Factory) FindOtherKey(ctx context.Context, name string) (string, error) {
	return f.findKey(ctx, name, true)
}

func (f *Factory) findKey(ctx context.Context, name string, onlyOther bool) (key string, failure error) {
	for _, d := range f.Deployments() {
		key, err := d.scanForKey(ctx, name, onlyOther)
		if key != "" {
			return key, nil
		}
		failure = cmp.Or(failure, err)
	}
	worded, isWorded := errors.AsType[*exit.Error](failure)
	if isWorded && worded.Message != "" {
		return "", exit.Errorf(worded.Code, "cannot find the key of the masked name %s: %s", text.Argument(name), worded.Message)
	}
	return "", failure
}

// FindRecordedKey is [Factory.FindKey] in open recordings. It returns the name itself if they have no such key.
func (f *Factory) FindRecordedKey(ctx context.Context, in Connections, name string) string {
	if !dialect.IsMaskedName(name) {
		return name
	}
	search := f.newKeySearch(name, func() {})
	for _, c := range in {
		_, _ = c.Stream(ctx, search.addLocks) // the read that follows reports a failure
	}
	return cmp.Or(search.result(), name)
}

// scanForKey reads no value in Redis, so that each lock keeps the idle time that shows its age.
func (f *Factory) scanForKey(ctx context.Context, name string, onlyOther bool) (string, error) {
	scanning, stop := context.WithCancel(ctx)
	defer stop()
	search := f.newKeySearch(name, stop)
	search.onlyOther = onlyOther

	own := f.ForOwnScope()
	own.exporter = nil
	own.hasOwnNodes = true // with no StateDir, nothing is saved
	own.Settings.StateDir = ""
	own.ChecksAges = false
	own.Settings.Look = inspect.Config{
		Match:      []string{search.glob()},
		Prefix:     f.Settings.Look.Prefix,
		ScanBudget: f.Settings.Look.ScanBudget,
		Scanned:    search.add,
		NamesOnly:  true,
	}
	c, err := own.Connect(own, true)
	if err != nil {
		return "", err
	}
	defer c.Close()
	if err := own.preconnect(c); err != nil {
		return "", err
	}
	if !onlyOther && keyExists(ctx, c.Nodes, name) { // a key may only look masked, as one with a short digest does
		return name, nil
	}

	s, err := own.presenting(c.Inspector).Look(scanning)
	_ = search.addLocks(s.At, s.Locks) // those of another store
	key := search.result()
	if key != "" {
		return key, nil
	}
	return "", cmp.Or(SnapshotError(ctx, s, err), CompletenessOf(s).Err())
}

// keySearch picks the key of a masked name from those that a scan passes.
type keySearch struct {
	// forms are the name and the name with each prefix, in the order of their precedence.
	forms []string
	// stop is called once no better key can follow.
	stop func()
	// onlyOther leaves out the key that has the masked name itself.
	onlyOther bool

	mu    sync.Mutex
	found []string // by form
}

func (f *Factory) newKeySearch(name string, stop func()) *keySearch {
	forms := []string{name}
	if !strings.HasPrefix(name, f.Settings.Prefix()) {
		forms = KeysFor(f.Settings.Prefix(), name)
	}
	return &keySearch{forms: forms, stop: stop, found: make([]string, len(forms))}
}

// glob matches each key that the name may stand for.
func (s *keySearch) glob() string {
	if len(s.forms) > 1 {
		return "*" + GlobOfMasked(s.forms[0])
	}
	return GlobOfMasked(s.forms[0])
}

func (s *keySearch) add(key string) {
	form := slices.IndexFunc(s.forms, func(name string) bool { return dialect.StandsFor(name, key) })
	if form < 0 || s.onlyOther && key == s.forms[0] {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.found[form] = key
	if form == 0 {
		s.stop()
	}
}

func (s *keySearch) addLocks(_ time.Time, locks []*inspect.Lock) error {
	for _, l := range locks {
		s.add(l.ID.Key)
	}
	return nil
}

func (s *keySearch) result() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return cmp.Or(s.found...)
}
