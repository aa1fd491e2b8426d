package evidence

import (
	"cmp"
	"slices"

	"dlock/inspect/dialect"
)

// Content says whether a key's value was read, and whether it can be that of a lock.
type Content uint8

const (
	Unread  Content = iota // could not be read
	Legible                // read, and of a size and type that a lock can have
	Foreign                // too large, or of a type that no lock has
)

// The reasons why a value is not a token.
const (
	WhyLongValue = "the value is longer than 4096 bytes and cannot be a lock token"
	WhyNoString  = "the key is not a string and cannot be a lock token"
	WhyTooLarge  = "the value is too large to be a lock, so it was not read"
)

// Reading is a key's value together with its decoded library and holders. It is immutable, and shared by
// the samples of all nodes that store the same value.
type Reading struct {
	Err          string // why it could not be read
	Elsewhere    bool   // because another server of the cluster has the key
	FieldsEnd    bool   // the expiry is that of a hash's last field; the key itself has no TTL
	Unrecognised bool   // it exists in a store other than Redis, and matches no lock recipe
	Content      Content
	recognition  *Recognition // nil before it was decoded
	compact      compactValue
	full         *fullValue // set instead of the compact form, else nil
}

// compactValue is the compact form of a string that is the token of the lock's only holder. Nearly all locks have
// this form, and there may be a million of them.
type compactValue struct {
	key, value string
	details    *tokenDetails // nil for a random token, which most locks have
}

type tokenDetails struct {
	owner string
	host  int32 // the length of the host name at the start of owner
	pid   int32
	since Moment
	fence int64
}

// fullValue is the general form of a value: the raw entry and its holders. If the value is unknown, the entry
// has only key and type.
type fullValue struct {
	entry   dialect.Entry
	holders []dialect.Holder
}

// Decode identifies the library and the holders of an entry.
func Decode(e dialect.Entry, of dialect.Libraries) *Reading {
	if e.Type != "list" {
		slices.SortFunc(e.Items, func(a, b dialect.Item) int {
			return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Value, b.Value))
		})
	}
	r := &Reading{Content: Legible}
	r.Recognise(e, of)
	return r
}

// Recognise decodes an entry into r, which must not be shared yet.
func (r *Reading) Recognise(e dialect.Entry, of dialect.Libraries) {
	d, by := of.Recognise(e)
	r.Take(e, d, by)
}

// Take stores an entry in r, with the result of decoding it in the library format by.
func (r *Reading) Take(e dialect.Entry, d dialect.Decoded, by dialect.Dialect) {
	r.recognition = recognitionOf(d, by)
	var ok bool
	r.compact, ok = compactValueOf(e, d.Holders)
	if ok {
		r.full = nil
		return
	}
	r.compact = compactValue{}
	r.full = &fullValue{e, d.Holders}
}

// compactValueOf returns the compact form of an entry, if that loses nothing. The node's time is dropped: it only
// matters for holders that expire before the key.
func compactValueOf(e dialect.Entry, holders []dialect.Holder) (s compactValue, ok bool) {
	if len(holders) != 1 || e.Type != "string" || e.Value == "" {
		return s, false
	}
	h := holders[0]
	s = compactValue{key: e.Key, value: e.Value}
	d := tokenDetails{
		owner: h.Owner,
		host:  int32(min(len(h.Host), len(h.Owner))),
		pid:   int32(h.PID),
		since: MomentOf(h.Since),
		fence: h.Fence,
	}
	if d != (tokenDetails{}) {
		s.details = new(d)
	}
	return s, s.holder() == h
}

func (s *compactValue) holder() dialect.Holder {
	d := s.details
	if d == nil {
		return dialect.Holder{Token: s.value, Count: 1}
	}
	return dialect.Holder{
		Token: s.value,
		Owner: d.owner,
		Host:  d.owner[:d.host],
		PID:   int(d.pid),
		Since: d.since.Time(),
		Count: 1,
		Fence: d.fence,
	}
}

// Entry returns the raw value. If the value is unknown, it has only key and type.
func (r *Reading) Entry() dialect.Entry {
	switch {
	case r == nil:
		return dialect.Entry{}
	case r.full != nil:
		return r.full.entry
	case r.compact.value != "":
		return dialect.Text(r.compact.key, r.compact.value)
	default:
		return dialect.Entry{}
	}
}

// Holders iterates over the holders that the value names.
func (r *Reading) Holders(yield func(dialect.Holder) bool) {
	switch {
	case r.full != nil:
		for _, h := range r.full.holders {
			if !yield(h) {
				return
			}
		}
	case r.compact.value != "":
		yield(r.compact.holder())
	}
}

// Tokens returns the holders' tokens.
func (r *Reading) Tokens() []string {
	var out []string
	for h := range r.Holders {
		out = append(out, h.Token)
	}
	return out
}

// Nobody reports whether the value names no holder.
func (r *Reading) Nobody() bool {
	for range r.Holders {
		return false
	}
	return true
}

// Recognised returns the lock's library and kind. It is never nil.
func (r *Reading) Recognised() *Recognition {
	if r == nil || r.recognition == nil {
		return unrecognised
	}
	return r.recognition
}

// Raw returns the entries of a key that was read raw, or nil.
func (r *Reading) Raw() *dialect.Raw {
	raw, _ := r.Recognised().Dialect.(*dialect.Raw)
	return raw
}

// Decoded returns the full result of decoding, including the holders.
func (r *Reading) Decoded() dialect.Decoded {
	d := r.Recognised().Decoded
	if r.compact.value != "" {
		d.Holders = []dialect.Holder{r.compact.holder()}
	} else {
		d.Holders = slices.Collect(r.Holders)
	}
	return d
}

// Type is the key's Redis type, or "" if unknown.
func (r *Reading) Type() string {
	return r.Entry().Type
}

// same reports whether two readings have the same type and tokens. A collection in which only a deadline or
// a count was updated is the same.
func (r *Reading) same(o *Reading) bool {
	switch {
	case r == o:
		return true
	case r == nil || o == nil || r.Content != o.Content:
		return false
	case r.Content == Unread:
		return true
	case r.Type() != o.Type():
		return false
	}
	return slices.Equal(r.Tokens(), o.Tokens())
}

// Equal reports whether two readings are identical, so that one can replace the other.
func (r *Reading) Equal(o *Reading) bool {
	if r == o {
		return true
	}
	if r == nil || o == nil {
		return false
	}
	if r.Content != o.Content || r.Err != o.Err || r.FieldsEnd != o.FieldsEnd {
		return false
	}

	mine, other := r.Recognised(), o.Recognised()
	if mine.Listing != other.Listing || mine.release != nil && !r.Decoded().Equal(o.Decoded()) {
		return false // a listing is not derived from the entry
	}
	if r.Raw() != o.Raw() {
		return false // its values are not in the entry
	}
	return sameEntry(r.Entry(), o.Entry()) && mine.Kind == other.Kind && mine.Library == other.Library
}

func sameEntry(a, b dialect.Entry) bool {
	if a.Key != b.Key || a.Type != b.Type {
		return false
	}
	sameValue := a.Value == b.Value && a.HasValue == b.HasValue
	return sameValue && a.Cut == b.Cut && slices.Equal(a.Items, b.Items)
}

// Is reports whether decoding e would give r again: the string is the same, and nothing in it depends on
// the node's clock.
func (r *Reading) Is(e dialect.Entry) bool {
	if !r.Usable() || r.compact.value == "" {
		return false
	}
	return e.Type == "string" && r.compact.value == e.Value && r.compact.key == e.Key
}

// Holder returns the holder with this token. The token may be masked; see [dialect.Mask].
func (r *Reading) Holder(token string) (dialect.Holder, bool) {
	if r != nil {
		_, masked := dialect.Masked(token)
		for h := range r.Holders {
			if h.Token == token || masked && dialect.Mask(h.Token) == token {
				return h, true
			}
		}
	}
	return dialect.Holder{}, false
}

// Usable reports whether the value was read and can be that of a lock.
func (r *Reading) Usable() bool { return r != nil && r.Content == Legible }

// OnlyToken is the fast path for nearly all locks: it returns the token of a string that has one holder for
// as long as the key exists, and "" for any other form.
func (r *Reading) OnlyToken() string { return r.compact.value }

// Shared reports whether the lock may have several holders at present.
func (r *Reading) Shared() bool {
	switch r.Recognised().Kind {
	case dialect.Semaphore, dialect.Counter:
		return true
	case dialect.Row, dialect.Table, dialect.Object:
		return len(r.Tokens()) > 1
	case dialect.ReadWrite:
		for h := range r.Holders {
			if h.Mode == "write" {
				return false
			}
		}
		return true
	default:
		return false
	}
}

// Ambiguous reports whether the value matches the formats of several libraries equally well.
func (r *Reading) Ambiguous() bool { return r.Usable() && r.Recognised().Ambiguous() }

// Refined returns a copy of r with another decoding, or r itself if the library is the same.
func (r *Reading) Refined(d dialect.Decoded) *Reading {
	if d.Library == r.Recognised().Library {
		return r
	}
	out := *r
	out.Take(r.Entry(), d, r.Recognised().Dialect)
	return &out
}

// Cut reports whether the value is truncated: the key has more items than were read.
func (r *Reading) Cut() bool { return r.Usable() && r.full != nil && r.full.entry.Cut }
