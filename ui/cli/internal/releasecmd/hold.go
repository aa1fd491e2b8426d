package releasecmd

import (
	"github.com/spf13/cobra"

	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/cmdline"
)

// --hold ties a release to the hold that dlock why has judged, however much later the command is run.

func (o *options) parseHold(c *cobra.Command, given string, keys []string) error {
	if !c.Flags().Changed("hold") {
		return nil
	}
	if !o.hasToken || len(keys) != 1 {
		return exit.Usagef("--hold needs one key and --token; use the command that dlock why prints")
	}
	hold, err := cmdline.ParseHold(given)
	if err != nil {
		return exit.Usagef("--hold: %s", err)
	}
	o.hold = &hold
	return nil
}

// identifies reports whether --hold rules out that an attempt is about a later hold.
func (o options) identifies(a attempt) bool { return o.conditions().Identifies(&a.Plan) }

// unidentified reports whether --hold was given, and only the user can decide if this is still that hold.
func (o options) unidentified(a attempt) bool { return planned(a) && o.hold != nil && !o.identifies(a) }

func (o options) refuseUnidentified(attempts []attempt) {
	for i, a := range attempts {
		if o.unidentified(a) {
			attempts[i] = declined(a.Before, a.Token,
				"nothing shows whether this is still the hold that was reported; "+
					"confirm on a terminal, or add --yes to release whichever hold has this value")
		}
	}
}
