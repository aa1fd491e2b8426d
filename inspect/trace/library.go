package trace

import (
	"slices"

	"dlock/inspect/dialect"
)

// library is what package dialect knows of the library that writes a key.
type library struct {
	dialect.Habits
	decoded dialect.Decoded // without its holders, which have the token
	// uniqueTokens says that it writes another value at each acquisition, even if that looks like a name.
	uniqueTokens bool
}

func (b *library) recognise(d dialect.Decoded) {
	d.Holders = nil
	b.Habits = d.Habits
	b.decoded = d
}

// narrowByScript takes a script that ran on the key. One that only certain libraries send confirms a guess from the value.
func (b *library) narrowByScript(s *script) {
	if s == nil || len(s.senders) == 0 {
		return
	}
	sends := func(name string) bool { return slices.Contains(s.senders, name) }
	d := b.decoded.Narrow(sends)
	if sends(d.Library) {
		d.Confidence = max(d.Confidence, dialect.Likely)
	}
	b.recognise(d)
}

// settings returns the library's names for its settings. They are zero unless the library is at least likely.
func (l *lock) settings() dialect.Settings {
	if l.library.decoded.Confidence < dialect.Likely {
		return dialect.Settings{}
	}
	return dialect.SettingsOf(l.library.decoded.Library, l.key)
}

// alwaysRenews reports whether the lock's library renews each hold, with no setting to turn that on.
func (l *lock) alwaysRenews() bool {
	if l.library.Renews == 0 {
		return false
	}
	s := l.settings()
	return s.TTL != "" && s.Renew == ""
}

// recogniseMember decodes the collection that a script would have written into an empty key, and reports
// whether it is a known library's lock.
func (t *table) recogniseMember(a *access) (d dialect.Decoded, known bool) {
	if len(a.member) > dialect.MaxToken {
		return d, false
	}
	items := []dialect.Item{{Name: a.member, Value: a.memberValue}}
	d, _ = t.formats.Recognise(dialect.Entry{Key: a.key, Type: a.collection, Items: items})
	return d, d.KnownForm() && d.Confidence >= dialect.Likely
}
