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

// spareData refuses the risky attempts of a release of many, and returns their keys.
// Keys on the command line are spared too, since xargs puts whole lists there.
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
		p.say("left out %s that may be data; release such a key alone (%s), or name it under locks in the config",
			count(len(keys), "key"), shellCommand("release", keys[:1], p.settings.Repeated()...))
	}
}

// warnOfData is for a person who has named one key and is not shown the plan. Of such a
// plan the first warning is that the key may be data.
func (p *program) warnOfData(attempts []attempt) {
	if i := slices.IndexFunc(attempts, risky); i >= 0 && len(attempts[i].Plan.Warnings) > 0 {
		p.say("%s: %s", text.Argument(attempts[i].Before.ID.Key), words.Prose(attempts[i].Plan.Warnings[0]))
	}
}
