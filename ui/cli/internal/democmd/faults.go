package democmd

import (
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"dlock/demo"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/text"
)

// readFaults returns the preset or the script that --faults gives, inline or in a file.
func readFaults(f *cmdutil.Factory, given string) (string, error) {
	if slices.Contains([]string{"", demo.FaultsNone, demo.FaultsRandom, demo.FaultsRough}, given) {
		return given, nil
	}
	script := given
	if namesFile(given) {
		raw, _, err := settings.ReadLines(given, demo.MaxScript)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", exit.Usagef("cannot read the --faults file: %s", settings.OSReason(err))
		} else if err != nil {
			return "", exit.Usagef("--faults must be none, random, rough, a quoted script or a script file; cannot read the file: %s",
				settings.OSReason(err))
		}
		script = string(raw)
	}
	acts, err := demo.ParseScript(script)
	if err != nil {
		return "", exit.Usagef("--faults: %s", err)
	}
	if len(acts) == 0 {
		f.Warnf("--faults: the script contains no faults; add lines such as 2s kill n1")
		return demo.FaultsNone, nil
	}
	return script, nil
}

// namesFile distinguishes a file name, which may have spaces, from an inline script.
func namesFile(given string) bool {
	_, err := os.Stat(given)
	beforeComment, _, _ := strings.Cut(given, "#")
	return err == nil || !strings.ContainsAny(given, " \t\n") || strings.ContainsAny(beforeComment, `/\`)
}

// warnLateFaults warns of faults that are scheduled after the end of a headless run.
func warnLateFaults(f *cmdutil.Factory, opts options) {
	script, _ := demo.ParseScript(opts.conf.Faults) // a word has no times
	end := opts.duration
	if opts.conf.ScriptOnce {
		end *= time.Duration(len(opts.modes))
	}
	if first := slices.IndexFunc(script, func(a demo.Act) bool { return a.At >= end }); first >= 0 {
		f.Warnf("--faults: the run ends after %s, too early for %d of %s; the last is at %s, so increase --duration",
			text.Exact(end), len(script)-first, output.Count(len(script), "fault"),
			text.Exact(script[len(script)-1].At))
	}
}
