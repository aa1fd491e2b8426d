package inspect

import (
	"cmp"
	"slices"

	"dlock/inspect/dialect"
)

// content says what is known of what a key holds.
type content uint8

const (
	unread  content = iota // could not be read
	known                  // read, and as a lock may have it
	foreign                // something that is too large or of a type that no lock has
)

// Why a value is no token.
const (
	errLongValue = "the value is longer than 4096 bytes and cannot be a lock token"
	errNoString  = "the key is no string and cannot be a lock token"
	errTooLarge  = "what the key holds is too large to be a lock's, so it was not read"
)

// reading is what a key held when it was read, with what that means. The
// samples of all nodes that tell the same share one reading; it is never
// changed.
type reading struct {
	content     content
	recognition *recognition // nil before it was decoded
	err         string       // why it could not be read
	elsewhere   bool         // because another server of the cluster has the key
	simple      simple
	more        *more // instead of simple, nil for none
}

// simple is a string that is the token of its one holder, with what it tells of him.
// Nearly all locks are that, and there may be a million of them.
type simple struct {
	key, value string
	owner      string
	host       int32 // how much of the owner is the host
	pid        int32
	since      moment
	fence      int64
}

// more is anything else: what was read, and who holds it. Of what is not known
// the entry has no more than key and type.
type more struct {
	entry   dialect.Entry
	holders []dialect.Holder
}

// decode makes the reading of an entry that was read.
func decode(e dialect.Entry, of dialect.Libraries) *reading {
	if e.Type != "list" {
		slices.SortFunc(e.Items, func(a, b dialect.Item) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Value, b.Value)) })
	}
	r := &reading{content: known}
	r.recognise(e, of)
	return r
}

func (r *reading) recognise(e dialect.Entry, of dialect.Libraries) {
	d, by := of.Recognise(e)
	r.take(e, d, by)
}

// take records an entry and what a dialect made of it.
func (r *reading) take(e dialect.Entry, d dialect.Decoded, by dialect.Dialect) {
	r.recognition = recognitionOf(d, by)
	var ok bool
	if r.simple, ok = simpleOf(e, d.Holders); ok {
		r.more = nil
		return
	}
	r.simple, r.more = simple{}, &more{e, d.Holders}
}

// simpleOf returns the simple form of an entry, if nothing is lost by it. The time on
// the node's clock is not missed where nothing ends but the key.
func simpleOf(e dialect.Entry, holders []dialect.Holder) (s simple, ok bool) {
	if len(holders) != 1 || e.Type != "string" || e.Value == "" {
		return s, false
	}
	h := holders[0]
	s = simple{
		key: e.Key, value: e.Value, owner: h.Owner, host: int32(min(len(h.Host), len(h.Owner))), pid: int32(h.PID),
		since: momentOf(h.Since), fence: h.Fence,
	}
	return s, s.holder() == h
}

func (s *simple) holder() dialect.Holder {
	return dialect.Holder{Token: s.value, Owner: s.owner, Host: s.owner[:s.host], PID: int(s.pid), Since: s.since.time(), Count: 1, Fence: s.fence}
}

// entry is what was read, of what is not known no more than key and type.
func (r *reading) entry() dialect.Entry {
	switch {
	case r == nil:
		return dialect.Entry{}
	case r.more != nil:
		return r.more.entry
	case r.simple.value != "":
		return dialect.Text(r.simple.key, r.simple.value)
	default:
		return dialect.Entry{}
	}
}

// holders yields who holds it.
func (r *reading) holders(yield func(dialect.Holder) bool) {
	switch {
	case r.more != nil:
		for _, h := range r.more.holders {
			if !yield(h) {
				return
			}
		}
	case r.simple.value != "":
		yield(r.simple.holder())
	}
}

// tokens lists those of its holders.
func (r *reading) tokens() []string {
	var out []string
	for h := range r.holders {
		out = append(out, h.Token)
	}
	return out
}

// nobody reports whether it names no holder.
func (r *reading) nobody() bool {
	for range r.holders {
		return false
	}
	return true
}

// what says what kind of lock it is.
func (r *reading) recognised() *recognition {
	if r == nil || r.recognition == nil {
		return unrecognised
	}
	return r.recognition
}

// decoded is what the dialect made of the entry.
func (r *reading) decoded() dialect.Decoded {
	d := r.recognised().Decoded
	d.Holders = slices.Collect(r.holders)
	return d
}

// kind is Redis' word for the type, "" when it is not known.
func (r *reading) kind() string {
	switch {
	case r == nil:
		return ""
	case r.more != nil:
		return r.more.entry.Type
	case r.simple.value != "":
		return "string"
	default:
		return ""
	}
}

// same reports whether two readings show the same thing: the same holders, or
// where there are none to compare the same kind of thing. A collection in
// which only a deadline or a count was written anew is the same.
func (r *reading) same(o *reading) bool {
	switch {
	case r == o:
		return true
	case r == nil || o == nil || r.content != o.content:
		return false
	case r.content == unread:
		return true
	case r.kind() != o.kind():
		return false
	}
	return slices.Equal(r.tokens(), o.tokens())
}

// equal reports whether two readings are alike in every byte, so that one can
// stand for the other.
func (r *reading) equal(o *reading) bool {
	if r == o {
		return true
	}
	if r == nil || o == nil || r.content != o.content || r.err != o.err {
		return false
	}
	if r.recognised().release != nil && !r.decoded().Equal(o.decoded()) {
		return false // what was listed need not follow from the entry
	}
	a, b := r.entry(), o.entry()
	return a.Key == b.Key && a.Type == b.Type && a.Value == b.Value && a.HasValue == b.HasValue && a.Cut == b.Cut &&
		slices.Equal(a.Items, b.Items) && r.recognised().Kind == o.recognised().Kind && r.recognised().Library == o.recognised().Library
}

// is reports whether reading an entry would make this reading again: it has the
// same string, and nothing in it depends on the clock of the node.
func (r *reading) is(e dialect.Entry) bool {
	return r.usable() && r.simple.value != "" && e.Type == "string" && r.simple.value == e.Value && r.simple.key == e.Key
}

// holder returns who has this token in the entry.
func (r *reading) holder(token string) (dialect.Holder, bool) {
	if r != nil {
		for h := range r.holders {
			if h.Token == token {
				return h, true
			}
		}
	}
	return dialect.Holder{}, false
}

// releaser is the dialect by which to release what was read.
func (r *reading) releaser() dialect.Dialect { return r.recognised().Releaser(r.recognised().dialect) }

// usable reports whether something was read.
func (r *reading) usable() bool { return r != nil && r.content == known }

// onlyToken is the token of the one holder who has the key as long as it is there, "" if the
// lock is of another form. It is the short way for nearly all locks.
func (r *reading) onlyToken() string { return r.simple.value }
