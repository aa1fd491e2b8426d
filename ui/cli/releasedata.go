package cli

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/words"
)

// What keeps a release from deleting data.

// risky reports whether an attempt would delete a key that is no sure lock.
func risky(a attempt) bool { return planned(a) && !a.Before.Sure() }

// spareData refuses the risky attempts of a release that names no key, and returns their keys.
func spareData(attempts []attempt) (spared []string) {
	for i, a := range attempts {
		if risky(a) {
			attempts[i] = declined(a.Before, a.Token, string(words.NotWithMany))
			attempts[i].Outcome, attempts[i].ExitCode = inspect.OutRefused, exitRefused
			spared = append(spared, a.Before.ID.Key)
		}
	}
	return slices.Compact(spared)
}

// saySpared tells how to release what [spareData] has left out.
func (p *program) saySpared(keys []string) {
	if len(keys) > 0 {
		p.say("left out %s that may be data; release such a key by name (%s), or put it under locks in the config",
			count(len(keys), "key"), shellCommand("release", keys[:1], p.settings.Repeated()...))
	}
}

// warnOfData is for a person who has named keys and is not shown the plan. Of such a
// plan the first warning is that the key may be data.
func (p *program) warnOfData(attempts []attempt) {
	for _, a := range attempts {
		if risky(a) && len(a.Plan.Warnings) > 0 {
			p.say("%s: %s", text.Argument(a.Before.ID.Key), words.Prose(a.Plan.Warnings[0]))
		}
	}
}
