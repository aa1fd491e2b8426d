package releasecmd

import (
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore/typed"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// What a release checks before it ends a session in PostgreSQL.

// resolved has --token in the form that the lock's owners have: with or without the transaction
// of a PostgreSQL session, and as the value where a list has shown its hash.
func (o options) resolved(l *inspect.Lock) options {
	if given := typed.Word(o.token); o.hasToken && l.ResolveToken(given) != given {
		o.token = l.ResolveToken(given)
	}
	for _, owner := range l.Owners {
		if o.namesOnlySession(l, owner.Token) {
			o.token = owner.Token
		}
	}
	return o
}

// namesOnlySession reports whether --token is the PID@START of an owner's token that also has a transaction.
func (o options) namesOnlySession(l *inspect.Lock, token string) bool {
	session, _, hasTransaction := strings.Cut(token, "/")
	return l.Habits.Store == dialect.Postgres && hasTransaction && means(o.token, session)
}

// ofEarlierTransaction reports whether --token names a holder's session, and a
// transaction that is not its present one. The options must be resolved.
func (o options) ofEarlierTransaction(l inspect.Lock) bool {
	return l.Habits.Session && slices.ContainsFunc(l.Owners, func(one inspect.Owner) bool {
		return strings.HasPrefix(typed.Word(o.token), one.Token+"/")
	})
}

// unproven reports whether --token names the holder's session but not its open
// transaction, which may belong to a later job than the one that was seen.
func (o options) unproven(a attempt) bool {
	exact := a.Before.ReleaseToken(a.Token)
	isShorter := exact != a.Token && !means(o.token, exact) || o.namesOnlySession(a.Before, a.Token)
	return planned(a) && o.hasToken && isShorter
}

func (o options) refuseUnproven(attempts []attempt) {
	for i, a := range attempts {
		if o.unproven(a) {
			attempts[i] = refused(a.Before, a.Token,
				"the session has an open transaction that the token does not name, "+
					"and may have started another job; use the token that dlock get prints now, or add --yes")
		}
	}
}

// warnOfSessions prints the warnings about ending a session before it is ended, each once,
// for a user who is not shown the plan. The one about the holder is printed with the result.
func warnOfSessions(f *cmdutil.Factory, attempts []attempt) {
	printed := make(map[text.Safe]bool)
	for _, a := range attempts {
		if !planned(a) || !a.Before.Habits.Session {
			continue
		}
		for _, w := range a.Plan.WarningsExcept(inspect.WarnHolderContinues) {
			if line := words.Prose(w); !printed[line] {
				printed[line] = true
				f.Warnf("%s", line)
			}
		}
	}
}

// releasesOtherLocks reports whether a release also ends other locks of the session or lease.
func releasesOtherLocks(a attempt) bool { return planned(a) && len(a.Plan.Also) > 0 }

func refuseWithOtherLocks(attempts []attempt) {
	for i := range attempts {
		if a := &attempts[i]; releasesOtherLocks(*a) {
			a.Outcome = inspect.OutRefused
			a.ExitCode = exit.Refused
			a.Detail = "add --yes to confirm that the release " + a.Plan.Does +
				", which also releases " + string(words.Voice{}.Also(&a.Plan, 5))
		}
	}
}
