// Package shared is what those may read who cannot read the servers: the exporter's /locks and its log, reports and
// the audit log. They read plain text, and a fingerprint of everything else; [dialect.Masker] has that rule.
//
// The writers of these outputs take a [Text] or a [Part], which only this package can make. A client's text therefore
// cannot reach them unmasked, unless a call of [Own] declares it to be none.
package shared

import (
	"strings"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/metrics"
	"dlock/ui/internal/document"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/words"
)

// Text has passed the rule. It may still need to be cleaned for a screen.
type Text struct{ text string }

func (t Text) String() string { return t.text }

// MarshalText lets JSON have a Text. Nothing unmarshals one, since that would not have passed the rule.
func (t Text) MarshalText() ([]byte, error) { return []byte(document.Prose(t.text)), nil }

// Then appends another text.
func (t Text) Then(more Text) Text { return Text{t.text + more.text} }

// Own is a text that no client has written: dlock's own words, a setting, or what an operator is called.
func Own[S ~string](s S) Text { return Text{string(s)} }

// Name is a key.
func Name(key string) Text { return Text{dialect.MaskName(key)} }

// Globs is a list of the user's globs.
func Globs(globs ...string) Text {
	var masked []string
	for _, glob := range globs {
		masked = append(masked, dialect.MaskGlob(glob))
	}
	return Text{strings.Join(masked, ", ")}
}

// Label is the group of a key, as the metrics call it.
func Label(key string) Text { return Text{metrics.GroupOf(key)} }

// Group is the pattern of a key's group if that is plain, and else its label.
func Group(key, pattern string) Text {
	if dialect.MaskName(key) == key && dialect.MaskGroup(pattern) == pattern {
		return Text{pattern}
	}
	return Text{dialect.LabelOf(key)}
}

// ClientNames is what CLIENT LIST says of a client, as far as that is plain.
func ClientNames(c inspect.TracedClient) Text {
	var m dialect.Masker
	c.User = m.Client(c.User)
	c.Name = m.Client(c.Name)
	c.Library = m.Client(c.Library)
	return Own(words.ClientNames(c))
}

// Lock masks the texts about one lock. Its zero value is for texts about none.
type Lock struct{ masker dialect.Masker }

// LockOf returns the masks of a key.
func LockOf(store dialect.Store, key string) *Lock { return &Lock{dialect.NewMasker(store, key)} }

// Name is the lock's key.
func (l *Lock) Name() Text { return Text{l.masker.Name()} }

// Holder masks a holder or a waiter, also in all later sentences.
func (l *Lock) Holder(token, name string) Holder {
	token, name = l.masker.Holder(token, name)
	return Holder{Token: Text{token}, Name: Text{name}}
}

// Sentence is a text that may quote any client, such as a finding.
func (l *Lock) Sentence(raw string) Text { return Text{l.masker.Sentence(raw)} }

// FreeText is a text of an operator or a server, which may repeat the lock's key or its holders.
func (l *Lock) FreeText(raw string) Text { return Text{l.masker.MaskFreeText(raw)} }

// Holder is a client of a lock. Its Token may be a hash, and its Name is empty unless it is plain.
type Holder struct{ Token, Name Text }

// Describe is the holder as screens call it.
func (h Holder) Describe() lockdesc.Client { return lockdesc.ClientNamed(h.Name.text, h.Token.text) }

// masked is the lock as /locks shows it without a login.
func masked(l *inspect.Lock) *inspect.Lock {
	return PartOf("", inspect.Snapshot{Locks: []*inspect.Lock{l}}).part.Locks[0]
}

// Holders is the cell of a lock's holders.
func Holders(l *inspect.Lock, f lockdesc.Format) Text {
	return Own(lockdesc.HoldersOf(masked(l)).Cell(f))
}

// FirstOwner names that owner of a lock, whether or not it holds it.
func FirstOwner(l *inspect.Lock, f lockdesc.Format) Text {
	owner, _ := masked(l).Holder()
	if owner.Name == "" && owner.Token == "" {
		return Own("?")
	}
	return Own(lockdesc.ClientNamed(owner.Name, owner.Token).ID(f))
}

// Finding is the text of one of a lock's findings.
func Finding(l *inspect.Lock, id string) (found Text, isFound bool) {
	for _, f := range masked(l).Findings {
		if f.ID == id {
			return Text{f.Text}, true
		}
	}
	return found, false
}
