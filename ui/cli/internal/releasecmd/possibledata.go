package releasecmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/text"
	"dlock/ui/words"
)

// What keeps a release from deleting data.

// deletesPossibleData reports whether an attempt would delete a key that is not certainly a lock.
func deletesPossibleData(a attempt) bool { return planned(a) && !a.Before.SureWithoutGlob() }

// allowsData reports whether a key that may be data can be released: only alone, and by its
// exact token or at the prompt. --yes is not enough, since xargs may pass a list of one key.
func allowsData(f *cmdutil.Factory, o options, keys []string) bool {
	mayPrompt := !o.conditional() || !o.yes && canAsk(f)
	return len(keys) == 1 && (o.hasToken || mayPrompt)
}

// skipped is an attempt whose key may be data.
func skipped(l *inspect.Lock, token string) attempt {
	a := refused(l, token, string(words.NotWithMany))
	a.MayBeData = true
	return a
}

func refusePossibleData(attempts []attempt) {
	for i, a := range attempts {
		if deletesPossibleData(a) {
			attempts[i] = skipped(a.Before, a.Token)
		}
	}
}

// warnSpared tells how to release the keys that were left out because they may be data.
func warnSpared(f *cmdutil.Factory, attempts []attempt) {
	var keys []string
	for i := range attempts {
		if a := &attempts[i]; a.MayBeData {
			keys = append(keys, a.Before.ID.Key)
		}
	}
	keys = slices.Compact(keys)
	if len(keys) > 0 {
		f.Warnf("skipped %s that may be data; release such keys one at a time, with --token or at the prompt (%s), "+
			"or list them under \"locks\" in the config file; --match only selects keys",
			output.Count(len(keys), "key"), cmdutil.ShellCommand("release", keys[:1], f.Settings.Repeated()...))
	}
}

// warnOfData is for a user who has named one key and is not shown the plan.
func warnOfData(f *cmdutil.Factory, attempts []attempt) {
	if i := slices.IndexFunc(attempts, deletesPossibleData); i >= 0 {
		for _, w := range attempts[i].Plan.WarningsOf(inspect.WarnMayBeData) {
			f.Warnf("%s: %s", text.Argument(attempts[i].Before.ID.Key), words.Prose(w))
		}
	}
}
