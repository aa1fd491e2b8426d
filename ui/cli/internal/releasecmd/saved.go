package releasecmd

import (
	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/cmdline"
)

// savePossibleData copies to a file what a release is about to delete, if that may be data. It says so at once, since
// the process may not outlast the release. It returns the last file's name, or "".
func savePossibleData(f *cmdutil.Factory, target inspect.Target, attempts []attempt, isList bool) (file string) {
	for i := range attempts {
		a := &attempts[i]
		// A list has only certain locks, and may have thousands with a name such as lock:session:7.
		mayBeSecret := !isList && planned(*a) && cmdline.MayStoreData(a.Before)
		if !deletesPossibleData(*a) && !mayBeSecret {
			continue
		}
		saved, err := f.SaveCopy(target, a.Before, &a.Plan)
		if err != nil {
			f.Warnf("releasing without a saved copy, since %s", err)
		} else if saved.File != "" {
			f.PrintRestore(saved)
			file = saved.File
		}
	}
	return file
}
