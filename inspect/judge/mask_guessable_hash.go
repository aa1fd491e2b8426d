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
	s.Locks = replaced(s.Locks, (*Lock).withHiddenHashes)
	s.Events = replaced(s.Events, withHiddenHashes)
	return s
}

// HasGuessableValue reports whether the key has had a masked value that could be recovered from its hash.
func (l *Lock) HasGuessableValue() bool { return l.isGuessable }

func hideHashes(texts ...*string) { rewrite(dialect.HideHashes, texts...) }

func (l *Lock) withHiddenHashes() (*Lock, bool) {
	if !l.isGuessable {
		return l, false
	}
	out := *l
	out.Owners = edited(l.Owners, func(o *Owner) { hideHashes(&o.Token, &o.Name, &o.Host, &o.Thread) })
	out.Copies = edited(l.Copies, func(c *Copy) {
		hideHashes(&c.Token)
		c.Tokens = edited(c.Tokens, func(token *string) { hideHashes(token) })
	})
	out.Findings = edited(l.Findings, func(f *Finding) { hideHashes(&f.Text, &f.Advice, &f.Undated) })
	out.History = replaced(l.History, withHiddenHashes)
	out.TraceResult = l.TraceResult.withClients(func(c *TracedClient) { hideHashes(&c.Token) })

	// Once a trace has confirmed the lock its value is shown, and the traced holds must still match that.
	isShown := func(o Owner) bool {
		_, isMasked := dialect.Masked(o.Token)
		return !isMasked
	}
	if l.Traced != nil && !slices.ContainsFunc(out.Owners, isShown) {
		out.Traced = new(*l.Traced)
		out.Traced.Holds = edited(l.Traced.Holds, func(h *TracedHold) {
			if h.TokenHash != "" {
				h.TokenHash = trace.TokenHash(dialect.HideHashes(h.TokenHash))
			}
		})
	}
	return &out, true
}

func withHiddenHashes(e Event) (Event, bool) {
	if !e.isGuessable {
		return e, false
	}
	hideHashes(&e.Token, &e.Text)
	if e.Reason != nil {
		e.Reason = new(*e.Reason)
		hideHashes(&e.Reason.FromToken, &e.Reason.Note)
	}
	return e, true
}

// withClients returns a copy in which each holder and waiter is edited. h may be nil.
func (h *TraceResult) withClients(edit func(*TracedClient)) *TraceResult {
	if h == nil {
		return nil
	}
	out := *h
	out.Holders = edited(h.Holders, edit)
	out.Waiters = edited(h.Waiters, edit)
	return &out
}

// rewrite passes each text through a mask, and reports whether that has changed any.
func rewrite(mask func(string) string, texts ...*string) (isChanged bool) {
	for _, text := range texts {
		masked := mask(*text)
		isChanged = isChanged || masked != *text
		*text = masked
	}
	return isChanged
}

// edited returns a copy of a short slice in which each element is edited.
func edited[T any](all []T, edit func(*T)) []T {
	all = slices.Clone(all)
	for i := range all {
		edit(&all[i])
	}
	return all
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
