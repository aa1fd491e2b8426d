package dialect

import (
	"cmp"
	"slices"
)

// This file decides what a key is, clue by clue: by its name whether it may be a
// companion, by its type or value whether it is one, by its size whether it can be a
// lock, and by its content whose lock it is and what frees it. Whoever asks servers
// or judges has no opinion of their own.

// Libraries are the lock libraries that a deployment may have.
type Libraries struct {
	// Own is asked before all others, see [Dlocks]; nil is none.
	Own Dialect
}

// Place tells which lock a key may belong to, going by the name alone.
// [Place.Confirms] settles whether the key does.
func (l Libraries) Place(key string) (Place, bool) {
	if own, ok := l.Own.(Companioned); ok {
		if at, ok := own.LockOf(key); ok {
			return at, true
		}
	}
	return LockOf(key)
}

// LockOf tells which lock a key belongs to by its name, if that has the form of
// any dialect's companion.
func LockOf(key string) (Place, bool) {
	for _, c := range companioned {
		if at, ok := c.LockOf(key); ok {
			return at, true
		}
	}
	return Place{}, false
}

// Confirms reports whether what is known of a key's type and value agrees with its
// name. If not, the key is somebody's lock and no companion.
func (p Place) Confirms(e Entry) bool {
	return (e.Type == "" || p.Fits(e.Type)) && (p.Wrote == nil || !e.HasValue || p.Wrote(e.Value))
}

// Fits reports whether a key of this type can be what its name says.
func (p Place) Fits(kind string) bool { return p.Type == "" || p.Type == kind }

// Waits reports whether companions of this role say that somebody waits, so that they
// have no business without their lock. Counters and records stay on purpose, such as
// that a token was released or that clients of other kinds are about.
func (r Role) Waits() bool { return r == RoleQueue || r == RoleSignal }

// MaxToken is the longest value that is taken for a token, in bytes. No
// library comes near it, and a longer one would only be carried around.
const MaxToken = 4096

// TooLarge reports whether a collection is somebody's data, going by its size: a lock
// is far smaller. Of a large collection with small items a page counts.
func TooLarge(bytes, items int64) bool {
	const most = 64 << 10
	items = max(1, items)
	return bytes > most && bytes/items*min(items, MaxItems) > most
}

// Recognise is [Recognise] with the deployment's own library first.
func (l Libraries) Recognise(e Entry) (Decoded, Dialect) {
	if l.Own != nil {
		if d, ok := l.Own.Recognise(e); ok {
			d.Library = cmp.Or(d.Library, l.Own.Name())
			return d, l.Own
		}
	}
	return Recognise(e)
}

// Recognise finds the dialect of an entry. There always is one: what no
// library recognises is [Unknown].
func Recognise(e Entry) (Decoded, Dialect) {
	for _, d := range dialects {
		if decoded, ok := d.Recognise(e); ok {
			if decoded.Library == "" {
				decoded.Library = d.Name()
			}
			return decoded, d
		}
	}
	return Decoded{Library: Unknown}, unknown{}
}

// KnownForm reports whether a known library writes this as a lock.
func (d Decoded) KnownForm() bool { return d.Library != Unknown && d.Kind != "" }

// Ambiguous reports whether several libraries may have written the entry, and
// nothing has singled one out.
func (d Decoded) Ambiguous() bool {
	return len(d.Candidates) > 1 && !slices.Contains(d.Candidates, d.Library)
}

// Releaser is the dialect whose release frees the lock: the dialect that recognised
// the entry or, where one of several candidates was singled out, that candidate.
func (d Decoded) Releaser(recognised Dialect) Dialect {
	if slices.Contains(d.Candidates, d.Library) {
		if one, ok := ByName(d.Library); ok {
			return one
		}
	}
	return recognised
}
