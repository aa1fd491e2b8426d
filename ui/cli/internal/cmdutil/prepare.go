package cmdutil

import (
	"cmp"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/words"
)

// Traits are a command's Annotations. They tell [Factory.Prepare] what the command needs.
type Traits = map[string]string

// The keys of Traits.
const (
	TraitFormats = "formats" // what -o takes, with blanks between, the default first
	TraitSeveral = "several" // set for a command that takes several deployments
	TraitCapture = "capture" // set for a command whose --from is not a recording
	TraitNeeds   = "needs"   // unset for a command that logs in to the configured nodes
)

// The values of TraitNeeds.
const (
	NeedsNothing    = "no settings" // the command must work whatever the environment holds
	NeedsAppearance = "looks only"  // the command has nodes of its own; a profile only says how output looks
	NeedsNoLogin    = "no login"    // all settings apply, but there is no password prompt
)

// Prepare settles the format, flags, environment and profile before a command runs.
func (f *Factory) Prepare(c *cobra.Command) error {
	if known := strings.Fields(c.Annotations[TraitFormats]); len(known) > 0 {
		f.Format = cmp.Or(f.Settings.Output, known[0])
		if !slices.Contains(known, f.Format) {
			return exit.Usagef("-o must be %s for this command", words.Either(known))
		}
	}

	need := c.Annotations[TraitNeeds]
	switch {
	case need == NeedsNothing, c.Name() == cobra.ShellCompRequestCmd:
		return nil
	case c.Flags().Changed("from"):
		need = NeedsAppearance
	case c.Flags().Changed("at") && need != NeedsAppearance:
		return exit.Usagef("--at requires a recording: add --from FILE")
	}
	f.hasOwnNodes = need == NeedsAppearance
	// A script may well keep the value of dlock run --max-hold in DLOCK_MAX_HOLD.
	f.Settings.IgnoresStatements = c.LocalNonPersistentFlags().Lookup("max-hold") != nil
	if err := f.Settings.Resolve(f.hasOwnNodes); err != nil {
		return exit.Usagef("%s", err)
	}
	f.pruneSavedEntries()
	if warning := f.Settings.ConflictWarning(); warning != "" && f.Settings.Several() == nil {
		f.Warnf("%s", warning)
	}

	switch err := f.openDebug(); {
	case err != nil:
		return err
	case c.Flags().Changed("from") && c.Annotations[TraitCapture] == "":
		if err := f.Settings.ResolveStatements(); err != nil {
			return exit.Usagef("%s", err)
		}
		return f.SplitRecording(c.Flags().Lookup("from").Value.String())
	case need != NeedsAppearance && f.Settings.Several() != nil:
		return f.prepareFleet(c)
	case need != "":
		return nil
	}
	return f.askPassword(c.Context())
}

func (f *Factory) openDebug() error {
	name := f.Settings.Debug
	if name == "" {
		return nil
	}
	file, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return exit.Usagef("cannot write the --debug file: %s", settings.OSReason(err))
	}
	f.DebugFile = file
	f.Debug = slog.New(slog.NewJSONHandler(file, &slog.HandlerOptions{Level: slog.LevelDebug}))
	f.Debug.Debug("start", "version", f.Version, "timeout", f.Settings.Timeout,
		"nodes", len(f.Settings.Nodes), "nodes_from", f.Settings.From("node").String())
	return nil
}
