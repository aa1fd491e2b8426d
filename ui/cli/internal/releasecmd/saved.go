package releasecmd

import (
	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/cmdline"
)

// savePossibleData copies to a file what a release is about to delete, if that may be data. It says so at once, since
// the process may not outlast the release. It returns the last file's name, or "".
func savePossibleData(f *cmdutil.Factory, target inspect.Target, attempts []attempt, o options) (file string) {
	for i := range attempts {
		a := &attempts[i]
		// A list has only certain locks, and may have thousands with a name such as lock:session:7.
		mayBeSecret := !o.isList && planned(*a) && cmdline.MayStoreData(a.Before)
		isHash := planned(*a) && a.Before.IsUnknownHash()
		if !deletesPossibleData(*a) && !mayBeSecret && !isHash {
			continue
		}
		saved, err := f.SaveCopy(target, a.Before, &a.Plan)
		isUnseenData := o.force && (isHash || deletesPossibleData(*a))
		if err != nil && isUnseenData {
			*a = refused(a.Before, a.Token, "it may be data, and "+err.Error())
			a.Advice = "to release it without a saved copy, run this on a terminal: " + o.command([]string{a.Before.ID.Key})
		} else if err != nil {
			f.Warnf("releasing without a saved copy, since %s", err)
		} else if saved.File != "" {
			f.PrintRestore(saved)
			file = saved.File
		}
	}
	return file
}
