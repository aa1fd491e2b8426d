package judge

import (
	"slices"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// This file passes each text of a client in a snapshot through a [dialect.Masker].

// WithMaskedNames returns what others may read of the snapshot: plain text, and fingerprints of all other names and
// values. It has no events, which would need that too. Statements stay, since the user has written them.
func (s Snapshot) WithMaskedNames() Snapshot {
	s.Events = nil
	s.EventsApart = nil
	s.Locks = replaced(s.Locks, func(l *Lock) (*Lock, bool) {
		masked := l.withMaskedNames()
		return masked, masked != l
	})
	s.Scan.Match = replaced(s.Scan.Match, maskedName)
	s.Scan.Chosen = replaced(s.Scan.Chosen, maskedName)
	s.Groups = s.Groups.Masked()
	s.Findings = replaced(s.Findings, func(f NodeFinding) (NodeFinding, bool) {
		f.Finding = f.withTexts(new(dialect.Masker).Sentence)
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

// lockMask masks the parts of one lock. Each method reports whether it has changed its part.
type lockMask struct {
	dialect.Masker
	onRedis bool
	// token is the first owner's, which most copies repeat, and maskedToken is its mask.
	token, maskedToken string
	isChanged          bool
}

// withMaskedNames returns the lock itself if all of it is plain, as most are.
func (l *Lock) withMaskedNames() *Lock {
	m := &lockMask{Masker: dialect.NewMasker(l.Habits.Store, l.ID.Key), onRedis: l.OnRedis()}
	resource := l.Resource
	if m.Name() != l.ID.Key {
		m.Key(resource) // which findings quote
		resource = strings.TrimPrefix(m.Name(), strings.TrimSuffix(l.ID.Key, resource))
	}
	companions := replaced(l.Companions, m.companion)
	owners := replaced(l.Owners, m.owner)
	copies := replaced(l.Copies, m.copy)
	waiters := replaced(l.WaiterList, m.waiter)
	findings := replaced(l.Findings, m.finding) // last, since they quote the others
	hasMore := l.Companion != nil || l.Told != nil || l.Heard != nil
	if !m.isChanged && !hasMore && m.Name() == l.ID.Key {
		return l
	}

	out := *l
	out.ID.Key = m.Name()
	out.Resource = resource
	out.Companions = companions
	out.Owners = owners
	out.Copies = copies
	out.WaiterList = waiters
	out.Findings = findings
	out.History = nil
	if l.Companion != nil {
		own, _ := m.companion(*l.Companion)
		out.Companion = &own
	}
	if l.Heard != nil {
		out.Heard = new(*l.Heard)
		out.Heard.Holders = replaced(l.Heard.Holders, m.client)
		out.Heard.Waiters = replaced(l.Heard.Waiters, m.client)
	}
	if l.Told != nil {
		out.Told = new(*l.Told)
		out.Told.Does = m.Sentence(l.Told.Does)
		out.Told.Refusal = m.Sentence(l.Told.Refusal)
		out.Told.Details = replaced(l.Told.Details, m.detail)
	}
	return &out
}

func (m *lockMask) note(isChanged bool) bool {
	m.isChanged = m.isChanged || isChanged
	return isChanged
}

func (m *lockMask) companion(c evidence.Companion) (evidence.Companion, bool) {
	out := c
	out.Key = m.Key(c.Key)
	out.Of = m.Key(c.Of)
	return out, m.note(out != c)
}

func (m *lockMask) owner(o Owner) (Owner, bool) {
	out := o
	out.Token, out.Name = m.Holder(o.Token, o.Name)
	if m.token == "" {
		m.token = o.Token
		m.maskedToken = out.Token
	}
	out.Host = m.Client(o.Host)
	out.Thread = m.Client(o.Thread)
	out.Mode = m.Client(o.Mode)
	isHiddenValue := out.Name == "" && (o.Name != "" || out.Token != o.Token)
	if m.onRedis && isHiddenValue { // what was parsed from it may be part of a password
		out.Host = ""
		out.PID = 0
		out.Thread = ""
	}
	isSameHolder := out.Token == o.Token && out.Name == o.Name
	return out, m.note(!isSameHolder || out.Host != o.Host || out.Thread != o.Thread || out.Mode != o.Mode)
}

func (m *lockMask) value(token string) (string, bool) {
	masked := m.maskedToken
	if token != m.token {
		masked, _ = m.Holder(token, "")
	}
	return masked, m.note(masked != token)
}

func (m *lockMask) copy(c Copy) (Copy, bool) {
	token, isChanged := m.value(c.Token)
	c.Token = token
	c.Tokens = replaced(c.Tokens, m.value)
	return c, isChanged || len(c.Tokens) > 0
}

func (m *lockMask) waiter(w dialect.Waiter) (dialect.Waiter, bool) {
	out := w
	out.Token, out.Owner = m.Holder(w.Token, w.Owner)
	return out, m.note(out != w)
}

func (m *lockMask) client(c HeardClient) (HeardClient, bool) {
	c.Token, _ = m.value(c.Token)
	c.User = m.Client(c.User)
	c.Name = m.Client(c.Name)
	c.Library = m.Client(c.Library)
	return c, true
}

func (m *lockMask) finding(f Finding) (Finding, bool) {
	out := f.withTexts(m.Sentence)
	return out, m.note(out != f)
}

// proseDetails are the labels of the details that dlock has worded. Any other may be all a client's, as SQL is.
var proseDetails = []string{"session", evidence.FindingWaiting, "root", "holds", "scope", "client", "find", "queued", "permits", "possible"}

func (m *lockMask) detail(d evidence.Detail) (evidence.Detail, bool) {
	if slices.Contains(proseDetails, d.Label) {
		d.Text = m.Sentence(d.Text)
	} else {
		d.Text = m.Excerpt(d.Text)
	}
	return d, true
}
