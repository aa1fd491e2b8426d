package cmdline

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/internal/release/policy"
	"dlock/ui/text"
)

// ReleaseWhole returns one command that frees a split lock or an unknown hash on all nodes. It has --force only if
// --hold spares a later holder, and otherwise prompts.
func ReleaseWhole(l *inspect.Lock, target inspect.Target, access Access) Releases {
	owners := releasable(l)
	if l.IsUnknownHash() {
		owners = l.Owners // copies that differ have no quorum
	}
	each := ReleaseOf(l, owners, target, access)
	needsOneToken := len(owners) == 1 && policy.For(l, owners[0].Token, policy.ByToken) != policy.Refuse
	if len(each.Commands) == 0 || needsOneToken {
		return each
	}

	options, replicaNote, _ := toPrimary(l, target, access.Options)
	notes := []text.Safe{replicaNote, access.note()}
	var own []string
	if len(owners) == 1 {
		own = TokenOption(owners[0].Token)
	}
	hold := holdOfAll(l, owners)
	if hold.Unknown() || !policy.Allows(l, policy.ByForce) {
		notes = append(notes, "The release shows what it removes, and asks for confirmation.")
	} else {
		own = append(own, "--force", "--hold", hold.String())
	}
	command := Command("release", []string{l.ID.Key}, append(own, options...)...)
	return Releases{Commands: []text.Safe{command}, Note: sentences(notes...)}
}

// holdOfAll matches the holds of several owners. It is unknown if a later holder could match it too.
func holdOfAll(l *inspect.Lock, owners []inspect.Owner) Hold {
	var all Hold
	for _, o := range owners {
		one := HoldOf(l, o.Token)
		if one.Unknown() || slices.ContainsFunc(one.facts, func(f fact) bool { return f.kind == factNoTTL }) {
			return Hold{}
		}
		for _, f := range one.facts {
			if !slices.ContainsFunc(all.facts, f.printsAs) {
				all.facts = append(all.facts, f)
			}
		}
	}
	return all
}
