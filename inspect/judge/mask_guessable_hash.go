package judge

import (
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/trace"
)

// A snapshot is for a user who can read the servers anyway. This file keeps from others the hashes that they
// could guess, and mask_names.go all that is not plain text.

// WithoutGuessableHashes returns the snapshot with [dialect.HideHashes] applied to each key that has had a masked value
// which is short enough to guess.
func (s Snapshot) WithoutGuessableHashes() Snapshot {
	s.Locks = replaced(s.Locks, func(l *Lock) (*Lock, bool) {
		if !l.isGuessable {
			return l, false
		}
		return l.withHiddenHashes(), true
	})
	s.Events = replaced(s.Events, withHiddenHashes)
	return s
}

func (l *Lock) withHiddenHashes() *Lock {
	out := l.withValues(dialect.HideHashes)
	out.History = replaced(l.History, withHiddenHashes)
	if l.Heard != nil {
		hide := func(c HeardClient) (HeardClient, bool) {
			c.Token = dialect.HideHashes(c.Token)
			return c, true
		}
		out.Heard = new(*l.Heard)
		out.Heard.Holders = replaced(l.Heard.Holders, hide)
		out.Heard.Waiters = replaced(l.Heard.Waiters, hide)
	}
	// Once a trace has confirmed the lock its value is shown, and the traced holds must still match that.
	isShown := func(o Owner) bool {
		_, isMasked := dialect.Masked(o.Token)
		return !isMasked
	}
	if l.Traced != nil && !slices.ContainsFunc(out.Owners, isShown) {
		out.Traced = new(*l.Traced)
		out.Traced.Holds = replaced(l.Traced.Holds, func(h TracedHold) (TracedHold, bool) {
			if h.TokenHash != "" {
				h.TokenHash = trace.TokenHash(dialect.HideHashes(h.TokenHash))
			}
			return h, true
		})
	}
	return out
}

func withHiddenHashes(e Event) (Event, bool) {
	if !e.isGuessable {
		return e, false
	}
	e.Token = dialect.HideHashes(e.Token)
	e.Text = dialect.HideHashes(e.Text)
	if e.Reason != nil {
		e.Reason = new(*e.Reason)
		e.Reason.FromToken = dialect.HideHashes(e.Reason.FromToken)
		e.Reason.Note = dialect.HideHashes(e.Reason.Note)
	}
	return e, true
}

// quotableName is the holder's name for the text of a finding, which reports and /locks repeat.
func quotableName(key, token, name string) string {
	if dialect.IsSecretName(key) {
		return dialect.NameOfSecret(key, token, name)
	}
	return name
}

// withValues returns a copy of the lock in which the holders' values are changed, also where findings quote them.
func (l *Lock) withValues(change func(string) string) *Lock {
	out := *l
	out.Owners = replaced(l.Owners, func(o Owner) (Owner, bool) {
		o.Token = change(o.Token)
		o.Name = change(o.Name)
		o.Host = change(o.Host)
		o.Thread = change(o.Thread)
		return o, true
	})
	out.Copies = replaced(l.Copies, func(c Copy) (Copy, bool) {
		c.Token = change(c.Token)
		c.Tokens = replaced(c.Tokens, func(token string) (string, bool) { return change(token), true })
		return c, true
	})
	out.Findings = replaced(l.Findings, func(f Finding) (Finding, bool) { return f.withTexts(change), true })
	return &out
}

func (f Finding) withTexts(change func(string) string) Finding {
	f.Text = change(f.Text)
	f.Advice = change(f.Advice)
	f.Undated = change(f.Undated)
	return f
}

// replaced copies the slice only if an element changes, since snapshots share their slices and are large.
func replaced[T any](all []T, replace func(T) (T, bool)) []T {
	isCopied := false
	for i := range all {
		one, isChanged := replace(all[i])
		if !isChanged {
			continue
		}
		if !isCopied {
			all = slices.Clone(all)
			isCopied = true
		}
		all[i] = one
	}
	return all
}
