package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// openSaved opens a file with what ls -o json has printed, for as long as the program runs.
func (f *Factory) openSaved(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return errors.New(settings.OSReason(err))
	}
	f.saved, err = openUnlessInterrupted(f.Context, func() (*document.Saved, error) { return document.OpenSaved(file) })
	if err != nil {
		file.Close()
		return err
	}
	f.opened = append(f.opened, f.saved, file)
	if f.saved.Lost > 0 {
		f.Warnf("%s of the file cannot be read: %s", output.Count(f.saved.Lost, "snapshot"), f.saved.Why)
	}
	if f.saved.Deployments[0] != "" {
		f.split(f.saved.Deployments)
	}
	return nil
}

// savedRecording makes a recording of this deployment's saved snapshots. One without locks serves
// to choose a time.
func (f *Factory) savedRecording(withLocks bool) (*record.Recording, error) {
	snapshots := f.saved.Looks[f.Deployment]
	f.savedOthers = make(map[string]bool)
	return record.Series(len(snapshots), f.saved.Lost, func(n int) (inspect.Snapshot, error) {
		if err := f.Context.Err(); err != nil || !withLocks {
			return snapshots[n].Head, err
		}
		s, err := snapshots[n].Snapshot(nil)
		slices.SortStableFunc(s.Locks, inspect.CompareLocks) // jq may have sorted them otherwise
		for _, l := range s.Locks {
			if l.OnlyFound {
				f.savedOthers[l.ID.Key] = true
			}
		}
		return s, err
	})
}

// IsSavedAsOther reports whether the saved snapshots of [Factory.OpenRecording] have a key in other_locks. Unlike a
// recording, they do not have the globs of the chosen keys.
func (f *Factory) IsSavedAsOther(key string) bool { return f.savedOthers[key] }

// savedInspector reads one saved document, and keeps only the requested locks.
type savedInspector struct {
	*replayInspector
	file     string
	snapshot document.SavedLook
	most     int // see inspect.Config.LookMost
}

func (i *savedInspector) Look(ctx context.Context) (inspect.Snapshot, error) {
	var all []*inspect.Lock
	s, err := i.Stream(ctx, func(_ time.Time, locks []*inspect.Lock) error {
		all = append(all, locks...)
		if i.most > 0 && len(all) > i.most {
			all = nil
			return inspect.ErrTooMany
		}
		return nil
	})
	s.Locks = all
	return s, err
}

func (i *savedInspector) Stream(
	ctx context.Context, emit func(time.Time, []*inspect.Lock) error,
) (inspect.Snapshot, error) {
	s := i.snapshot.Head
	lot := make([]*inspect.Lock, 0, 1000)
	s.Scan.Match = i.match
	s.Scan.Explicit = true

	var ended error
	err := i.snapshot.Each(func(l *inspect.Lock) error {
		if MatchesGlobs(i.match, l.ID.Key) || mayMatchMasked(i.match, l.ID.Key) {
			if len(i.match) > 0 {
				l.OnlyFound = false
			}
			lot = append(lot, l)
		}
		if full := lot; len(full) == cap(full) {
			lot = lot[:0]
			ended = emit(s.At, full)
		}
		return cmp.Or(ended, ctx.Err())
	})
	if err != nil {
		return s, cmp.Or(ended, openError(i.file, err))
	}
	return s, emit(s.At, lot)
}

// mayMatchMasked reports whether a glob may match the key that a file has only in its masked form. A check must not
// pass because it names the very part that is masked.
func mayMatchMasked(globs []string, masked string) bool {
	plain, isMasked := dialect.BeforeMask(masked)
	return isMasked && slices.ContainsFunc(globs, func(glob string) bool {
		if key, isKey := dialect.GlobName(glob); isKey {
			return dialect.MaskName(key) == masked
		}
		beginning, _, _ := strings.Cut(glob, "*")
		plainOfGlob, reachesMask := dialect.BeforeMask(dialect.MaskName(beginning))
		return reachesMask && plainOfGlob == plain
	})
}

// openError returns the command's error for a file that cannot be opened, nil for nil.
func openError(name string, err error) error {
	if err == nil || errors.Is(err, context.Canceled) {
		return err
	}
	if text.HasCredentials(name) {
		name = "the file"
	}
	return exit.Usagef("cannot open %s: %s", name, err)
}

func (i *savedInspector) Get(_ context.Context, keys ...string) (inspect.Snapshot, error) {
	sorted := slices.Clone(keys)
	for _, key := range keys {
		sorted = append(sorted, dialect.MaskName(key))
	}
	slices.Sort(sorted)
	s, err := i.snapshot.Snapshot(func(key string) bool {
		_, found := slices.BinarySearch(sorted, key)
		return found
	})
	return asChosen(record.Only(s.WithNamesOf(keys), keys)), openError(i.file, err)
}
