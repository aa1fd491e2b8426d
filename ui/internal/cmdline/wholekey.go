package cmdline

import (
	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/inspect/release/policy"
	"dlock/ui/internal/text"
)

// ReleaseWhole returns one command that frees a split lock or an unknown hash on all nodes. It prompts unless a token
// and --hold spare a later holder. An expiry alone does not, since that holder may have the same one.
func ReleaseWhole(l *inspect.Lock, target inspect.Target, access Access) Releases {
	owners := blockingOwners(l)
	each := ReleaseOf(l, owners, target, access)
	needsOneToken := len(owners) == 1 && policy.For(l, owners[0].Token, policy.ByToken) != policy.Refuse
	if len(each.Commands) == 0 || needsOneToken {
		return each
	}

	options, replicaNote, _ := toPrimary(l, target, access.forRelease())
	notes := []text.Safe{replicaNote, access.note()}
	var own []string
	var hold release.HoldID
	if len(owners) == 1 {
		own = TokenOption(owners[0].Token)
		hold = release.HoldIDOf(l, owners[0].Token)
	}
	const tokenMayRepeat = true
	isGuarded := hold.Identifies(tokenMayRepeat) && policy.Allows(l, policy.ByForce)
	if isGuarded {
		own = append(own, "--force", "--hold", hold.String())
	} else {
		notes = append(notes, "The release shows what it removes, and asks for confirmation.")
	}
	command := Command("release", []string{l.ID.Key}, append(own, options...)...)
	return Releases{Commands: []text.Safe{command}, Note: sentences(notes...), NeedsTerminal: !isGuarded}
}

// ReleaseEach returns a guarded command for each token that [ReleaseWhole] would remove.
func ReleaseEach(l *inspect.Lock, target inspect.Target, access Access) Releases {
	return ReleaseOf(l, blockingOwners(l), target, access)
}

func blockingOwners(l *inspect.Lock) []inspect.Owner {
	if l.IsUnknownHash() || l.State == inspect.Unknown {
		return l.Owners // copies that differ have no quorum
	}
	return releasable(l)
}
