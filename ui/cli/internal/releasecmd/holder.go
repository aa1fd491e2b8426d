package releasecmd

import (
	"context"

	"dlock/inspect/release"
	"dlock/ui/cli/internal/audit"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/text"
)

// checkHolders gives the planned attempts their answers. With mustBeGone it declines those
// whose holder is not known to be gone.
func checkHolders(ctx context.Context, f *cmdutil.Factory, auditLog *audit.Log, attempts []attempt, mustBeGone bool) {
	if f.Settings.Holder == nil {
		return
	}

	var asked []*attempt
	var holds []holder.Hold
	for i, a := range attempts {
		if planned(a) {
			asked = append(asked, &attempts[i])
			holds = append(holds, holdOf(a))
		}
	}
	if !mustBeGone && !holder.Few(holds) {
		f.Warnf("the holders of these locks were not checked; add --if-holder-gone to check them")
		return
	}

	var answers []holder.Answer
	f.Settings.Terminal.Offer(ctx, func() bool {
		answers = f.AskHolders(ctx, auditLog, holds)
		return false
	})
	for i, a := range asked {
		a.Holder = answers[i]
		if mustBeGone && a.Holder.State != holder.Gone {
			a.Outcome = document.NotReleased
			a.Detail = string(a.Holder.Verdict()) + ": " + a.Holder.Said
			a.ExitCode = exit.NotThere
		}
	}
}

func holdOf(a attempt) holder.Hold {
	owner, _ := release.OwnerWith(a.Before, a.Token)
	return holder.Hold{ID: a.Before.ID, Library: a.Before.Library, Store: a.Before.Habits.Store, Owner: owner}
}

func holderIsAlive(a attempt) bool { return planned(a) && a.Holder.State == holder.Alive }

// holderLines are the answers about the holders who are to lose a lock, each once.
func holderLines(f *cmdutil.Factory, meant []*attempt) (lines []text.Safe) {
	style := f.OutputOptions(f.Stderr).Voice
	now := f.Now()
	printed := make(map[text.Safe]bool)
	for _, a := range meant {
		if a.Holder.State == "" {
			continue
		}
		if line := style.Owner(holdOf(*a).Owner) + ": " + a.Holder.Text(now); !printed[line] {
			lines = append(lines, line)
			printed[line] = true
		}
	}
	return lines
}
