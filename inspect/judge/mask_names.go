package judge

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// This file passes each text of a client in a snapshot through a [dialect.Masker].

// WithMaskedNames returns what others may read of the snapshot: plain text, and fingerprints of all other names and
// values. It has no events, which would need that too.
func (s Snapshot) WithMaskedNames() Snapshot {
	s.Events = nil
	s.EventsApart = nil
	s.Locks = replaced(s.Locks, (*Lock).withMaskedNames)
	s.Scan.Match = edited(s.Scan.Match, maskGlob)
	s.Scan.Chosen = edited(s.Scan.Chosen, maskGlob)
	s.Groups = s.Groups.Masked()
	s.Findings = edited(s.Findings, func(f *NodeFinding) {
		rewrite(new(dialect.Masker).Sentence, &f.Text, &f.Advice, &f.Undated)
	})
	s.Statements = edited(s.Statements, func(one *Statement) { maskGlob(&one.Glob) })
	s.Leaders = edited(s.Leaders, func(l *Leadership) {
		maskGlob(&l.Glob)
		l.Lapsed = edited(l.Lapsed, func(one *LapsedLeader) { one.Key = dialect.MaskName(one.Key) })
	})
	return s
}

func maskGlob(glob *string) { *glob = dialect.MaskGlob(*glob) }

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

// lockMask masks the parts of a copy of one lock.
type lockMask struct {
	dialect.Masker
	isChanged bool
}

func (m *lockMask) apply(mask func(string) string, texts ...*string) {
	m.isChanged = rewrite(mask, texts...) || m.isChanged
}

// withMaskedNames returns the lock itself if all of it is plain, as most are.
func (l *Lock) withMaskedNames() (*Lock, bool) {
	m := &lockMask{Masker: dialect.NewMasker(l.Habits.Store, l.ID.Key)}
	out := *l
	out.ID.Key = m.Name()
	if m.Name() != l.ID.Key {
		m.Key(l.Resource) // which findings quote
		out.Resource = strings.TrimPrefix(m.Name(), strings.TrimSuffix(l.ID.Key, l.Resource))
	}
	out.Companions = edited(l.Companions, m.companion)
	if l.Companion != nil {
		out.Companion = new(*l.Companion)
		m.companion(out.Companion)
	}
	if l.Stated != nil {
		out.Stated = new(*l.Stated)
		m.apply(dialect.MaskGlob, &out.Stated.Glob, &out.Stated.LeaderGlob)
	}

	out.Owners = edited(l.Owners, func(o *Owner) { m.owner(o, l.OnRedis()) })
	value := func(token string) string {
		if len(l.Owners) > 0 && token == l.Owners[0].Token { // as in most copies
			return out.Owners[0].Token
		}
		token, _ = m.Holder(token, "")
		return token
	}
	out.Copies = edited(l.Copies, func(c *Copy) {
		m.apply(value, &c.Token)
		c.Tokens = edited(c.Tokens, func(token *string) { m.apply(value, token) })
		m.apply(m.MaskFreeText, &c.Error)
	})
	out.WaiterList = edited(l.WaiterList, func(w *dialect.Waiter) { m.holder(&w.Token, &w.Owner) })
	out.TraceResult = l.TraceResult.withClients(func(c *TracedClient) {
		m.apply(value, &c.Token)
		m.apply(m.Client, &c.User, &c.Name, &c.Library)
	})

	// Sentences come last, since they quote the other parts.
	out.Findings = edited(l.Findings, func(f *Finding) { m.apply(m.Sentence, &f.Text, &f.Advice, &f.Undated) })
	if l.Told != nil {
		out.Told = new(*l.Told)
		m.apply(m.Sentence, &out.Told.Does, &out.Told.Refusal)
		out.Told.Details = edited(l.Told.Details, m.detail)
	}
	if !m.isChanged && m.Name() == l.ID.Key {
		return l, false
	}
	out.History = nil
	out.Traced = nil
	return new(out), true
}

func (m *lockMask) companion(c *evidence.Companion) { m.apply(m.Key, &c.Key, &c.Of) }

// holder reports whether it has changed the token or the name.
func (m *lockMask) holder(token, name *string) bool {
	sharedToken, sharedName := m.Holder(*token, *name)
	isChanged := sharedToken != *token || sharedName != *name
	m.isChanged = m.isChanged || isChanged
	*token = sharedToken
	*name = sharedName
	return isChanged
}

func (m *lockMask) owner(o *Owner, onRedis bool) {
	isHiddenValue := m.holder(&o.Token, &o.Name) && o.Name == ""
	m.apply(m.Client, &o.Host, &o.Thread, &o.Mode)
	if onRedis && isHiddenValue { // what was parsed from it may be part of a password
		o.Host = ""
		o.PID = 0
		o.Thread = ""
	}
}

// proseDetails are the labels of the details that dlock has worded. Any other may be all a client's, as SQL is.
var proseDetails = []string{"session", evidence.FindingWaiting, "root", "holds", "scope", "client", "find", "queued", "permits", "possible"}

func (m *lockMask) detail(d *evidence.Detail) {
	if slices.Contains(proseDetails, d.Label) {
		m.apply(m.Sentence, &d.Text)
	} else {
		m.apply(m.Excerpt, &d.Text)
	}
}
