package releasecmd

import (
	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// attempt is one token of one key on its way through a release. It has a plan and no outcome until it is
// executed, or an outcome that says why there is no plan. Its fields are those of [document.Attempt], which
// is over twice as large.
type attempt struct {
	inspect.Result
	// Before is shared with the plan and the watch. After is nil unless the lock was read again.
	Before, After *inspect.Lock

	Token, Detail                  string
	Executed, MayBeData, NoSuchKey bool
	isExplained                    bool           // the list gives the reason in Detail once for all its locks
	unmet                          release.Reason // the condition that its first read did not meet
	watchNote                      text.Safe      // for its row, if a watch has proven its age
	ExitCode                       int
	Holder                         holder.Answer
	AuditErr                       error
	Servers                        []string

	// Advice is printed after the results, and not logged: its command may have a token.
	Advice text.Safe
}

// planned reports whether there is something to send.
func planned(a attempt) bool { return a.Outcome == "" }

// FullPlan is Plan with its steps, which take kilobytes and are therefore not kept.
func (a *attempt) FullPlan() inspect.Plan { return release.WithSteps(a.Plan, *a.Before, a.Token) }

// expanded returns the attempt as it is printed and logged.
func (a *attempt) expanded() *document.Attempt {
	full := &document.Attempt{
		Release:   words.Release{Result: a.Result, Before: *a.Before},
		Detail:    a.Detail,
		Executed:  a.Executed,
		MayBeData: a.MayBeData,
		NoSuchKey: a.NoSuchKey,
		Token:     a.Token,
		ExitCode:  a.ExitCode,
		Holder:    a.Holder,
		AuditErr:  a.AuditErr,
		Servers:   a.Servers,
	}
	if a.After != nil {
		full.After = *a.After
	}
	return full
}

// shrink follows the printed result of a lock in a list. If nothing can be sent for it again, it keeps only what
// the totals and the JSON need, so that the results take the place of the plans.
func (a *attempt) shrink(forJSON bool) {
	if !a.Executed || a.DryRun || a.Superseded() {
		return
	}
	a.Plan = inspect.Plan{ID: a.Plan.ID, Token: a.Plan.Token, Warnings: a.Plan.Warnings, Also: a.Plan.Also}
	*a.Before = inspect.Lock{ID: a.Before.ID, Library: a.Before.Library, Owners: a.Before.Owners}
	if !forJSON && a.ExitCode == exit.OK {
		a.Before.Owners = nil
		a.After = nil
		a.Nodes = nil
	}
}

func keysOf(attempts []*attempt) []string {
	keys := make([]string, len(attempts))
	for i, a := range attempts {
		keys[i] = a.Before.ID.Key
	}
	return keys
}
