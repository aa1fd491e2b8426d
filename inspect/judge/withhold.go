package judge

import (
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/trace"
)

// A snapshot is for a user who can read the servers anyway. This file makes the copies for those who cannot.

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

// WithMaskedNames returns what a document shows of the snapshot, with [dialect.MaskName] applied to all names, and
// [dialect.SharedHolder] to the values under a secret's name. It has no events, which would need that too.
func (s Snapshot) WithMaskedNames() Snapshot {
	s.Events = nil
	s.EventsApart = nil
	s.Locks = replaced(s.Locks, (*Lock).withoutSecretValues)
	s.Locks = replaced(s.Locks, (*Lock).withMaskedNames)
	s.Scan.Match = replaced(s.Scan.Match, maskedName)
	s.Scan.Chosen = replaced(s.Scan.Chosen, maskedName)
	s.Findings = replaced(s.Findings, func(f NodeFinding) (NodeFinding, bool) {
		f.Finding = f.withTexts(dialect.NameSecrets(nil).MaskSentence)
		return f, true
	})
	s.Leaders = replaced(s.Leaders, func(l Leadership) (Leadership, bool) {
		l.Lapsed = replaced(l.Lapsed, func(one LapsedLeader) (LapsedLeader, bool) {
			one.Key = dialect.MaskName(one.Key)
			return one, true
		})
		return l, true
	})
	return s
}

// WithNamesOf returns the snapshot of a file with these keys in place of their masks, for a user who knows them.
func (s Snapshot) WithNamesOf(keys []string) Snapshot {
	byMask := make(map[string]string)
	for _, key := range keys {
		byMask[dialect.MaskName(key)] = key
	}
	s.Locks = replaced(s.Locks, func(l *Lock) (*Lock, bool) {
		key, isNamed := byMask[l.ID.Key]
		if !isNamed || key == l.ID.Key {
			return l, false
		}
		out := *l
		out.ID.Key = key
		return &out, true
	})
	return s
}

func maskedName(name string) (string, bool) { return dialect.MaskName(name), true }

// withoutSecretValues leaves the findings alone, which quote no value under a secret's name.
func (l *Lock) withoutSecretValues() (*Lock, bool) {
	key := l.ID.Key
	if !l.OnRedis() || !dialect.IsSecretName(key) {
		return l, false
	}
	mask := func(token string) (string, bool) {
		token, _ = dialect.SharedHolder(key, token, "")
		return token, true
	}
	out := *l
	out.History = nil
	out.Owners = replaced(l.Owners, func(o Owner) (Owner, bool) {
		o.Token, o.Name = dialect.SharedHolder(key, o.Token, o.Name)
		if o.Name == "" {
			o.Host = ""
			o.PID = 0
			o.Thread = ""
		}
		return o, true
	})
	out.Copies = replaced(l.Copies, func(c Copy) (Copy, bool) {
		c.Token, _ = mask(c.Token)
		c.Tokens = replaced(c.Tokens, mask)
		return c, true
	})
	out.WaiterList = replaced(l.WaiterList, func(w dialect.Waiter) (dialect.Waiter, bool) {
		w.Token, w.Owner = dialect.SharedHolder(key, w.Token, w.Owner)
		return w, true
	})
	return &out, true
}

// quotableName is the holder's name for the text of a finding, which reports and /locks repeat.
func quotableName(key, token, name string) string {
	if dialect.IsSecretName(key) {
		_, name = dialect.SharedHolder(key, token, name)
	}
	return name
}

func (l *Lock) withMaskedNames() (*Lock, bool) {
	keys := []string{l.ID.Key}
	for _, c := range l.Companions {
		keys = append(keys, c.Key)
	}
	if l.Companion != nil {
		keys = append(keys, l.Companion.Of)
	}
	secrets := dialect.SecretsInNames(keys...)
	if secrets != nil { // the prefix may have counted as part of an address
		secrets = dialect.SecretsInNames(append(keys, l.Resource)...)
	}
	namesOther := func(f Finding) bool { return f.withTexts(secrets.MaskSentence) != f }
	if secrets == nil && l.Told == nil && !slices.ContainsFunc(l.Findings, namesOther) {
		return l, false
	}

	mask := secrets.Mask
	out := l.withValues(mask)
	out.Findings = replaced(l.Findings, func(f Finding) (Finding, bool) { return f.withTexts(secrets.MaskSentence), true })
	out.History = nil
	out.ID.Key = mask(l.ID.Key)
	out.Resource = mask(l.Resource)
	maskCompanion := func(c evidence.Companion) (evidence.Companion, bool) {
		c.Key = mask(c.Key)
		c.Of = mask(c.Of)
		return c, true
	}
	out.Companions = replaced(l.Companions, maskCompanion)
	if l.Companion != nil {
		own, _ := maskCompanion(*l.Companion)
		out.Companion = &own
	}
	out.WaiterList = replaced(l.WaiterList, func(w dialect.Waiter) (dialect.Waiter, bool) {
		w.Token = mask(w.Token)
		w.Owner = mask(w.Owner)
		return w, true
	})
	if l.Told != nil {
		out.Told = new(*l.Told)
		out.Told.Does = mask(l.Told.Does)
		out.Told.Refusal = mask(l.Told.Refusal)
		out.Told.Details = replaced(l.Told.Details, func(d evidence.Detail) (evidence.Detail, bool) {
			d.Text = mask(d.Text)
			return d, true
		})
	}
	return out, true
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
