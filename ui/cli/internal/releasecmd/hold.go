package releasecmd

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dlock/inspect/dialect"
	"dlock/inspect/release"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

// --hold ties a release to the hold that dlock why has judged, however much later the command is run.

func (o *options) parseHold(c *cobra.Command, given string, keys []string) error {
	if !c.Flags().Changed("hold") {
		return nil
	}
	if !o.hasToken || len(keys) != 1 {
		return exit.Usagef("--hold needs one key and --token; use the command that dlock why prints")
	}
	hold, err := release.ParseHoldID(given)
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

// mayMeanAnyHolder reports whether only --token selects the hold, with a value such as 1 that each holder may store.
// A process, a time or a generated ID tells the holders apart, unless it is the ID of what the key guards.
func (o options) mayMeanAnyHolder(a attempt) bool {
	isByValueAlone := o.hasToken && o.hold == nil && !o.conditions().NeedsSameHold()
	if !planned(a) || !isByValueAlone || !a.Plan.Weak || !a.Before.OnRedis() {
		return false
	}
	owner, _ := release.OwnerWith(a.Before, a.Token)
	namesProcess := owner.PID != 0 || owner.Thread != ""
	hasTime := !owner.Since.IsZero() || !owner.Until.IsZero()
	isHoldersID := dialect.IsGenerated(a.Token) && !strings.Contains(a.Before.ID.Key, a.Token)
	return !namesProcess && !hasTime && !isHoldersID
}

// refuseUnidentified is for a script that has not said that it means any hold with its value.
func (o options) refuseUnidentified(attempts []attempt) {
	const byValue = "add --yes to release whichever hold has this value"
	for i, a := range attempts {
		switch {
		case o.unidentified(a):
			attempts[i] = declined(a.Before, a.Token,
				"nothing shows whether this is still the hold that was reported; confirm on a terminal, or "+byValue)
		case o.mayMeanAnyHolder(a):
			advice := byValue
			if !a.Before.Expiry.Never {
				advice = "use --hold as dlock why prints it, or " + byValue
			}
			attempts[i] = declined(a.Before, a.Token, "every holder may store this value, so this may be a new holder; "+advice)
		}
	}
}

// holdDifference returns a clause that says how a hold differs from the one that --hold describes.
func holdDifference(d release.Difference) string {
	const renewed = ", so it was renewed or acquired again"
	by := string(text.Duration(d.By.Round(time.Second)))
	switch d.Kind {
	case release.NotComparable:
		return "its expiry or last statement cannot be read, so it may be another hold"
	case release.OtherStatement:
		return "its session has run another statement, so it is working or has acquired the lock again"
	case release.LostTTL:
		return "it has no TTL now" + renewed
	case release.GainedTTL:
		return "it has a TTL now" + renewed
	case release.OtherExpiry:
		return "its expiry differs by " + by + renewed + ", or --hold is from a machine whose clock differs"
	}
	return "its holder's timestamp has moved by " + by + renewed
}
