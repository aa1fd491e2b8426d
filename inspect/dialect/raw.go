package dialect

import (
	"crypto/sha1"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// A key in an unknown format can be read raw: each of its entries then counts as a holder, whose token is a
// hash of its content. Only a key that the user has named is read in this way.

var (
	//go:embed raw_remove.lua
	rawRemoveSource string
	//go:embed raw_undo.lua
	rawUndoSource string
	//go:embed raw_undo_field.lua
	fieldUndoSource string

	rawRemoveScript = comparing(rawRemoveSource)
	rawUndoScript   = newScript(rawUndoSource)
	fieldUndoScript = newScript(fieldUndoSource)
)

const (
	// MaxRawBytes is the size of the largest entry that is read raw.
	MaxRawBytes = 1 << 20
	// ListSearched bounds LPOS, whose cost grows with the list.
	ListSearched = 10_000

	rawPrefix, rawDigits = "entry:", 16
)

// RawRequest selects the key to read raw.
type RawRequest struct {
	Key string
	// Names are the entries to look up in a collection. With Only there is one, which may be a [Mask],
	// and no other entry is returned.
	Names []string
	Only  bool
	// Token, unless empty, selects the one entry that has it.
	Token string
}

// RawRequestFor returns the request for the entry of a token from [RawEntry]. It is nil for any other token.
func RawRequestFor(key, token string) *RawRequest {
	rest, isRaw := strings.CutPrefix(token, rawPrefix)
	digest, escaped, hasName := strings.Cut(rest, ":")
	name, err := url.PathUnescape(escaped)
	if !isRaw || !isHex(digest, rawDigits) || err != nil {
		return nil
	}
	r := &RawRequest{Key: key, Token: token}
	if hasName {
		r.Names = []string{name}
		r.Only = true
	}
	return r
}

// RawEntry is a field, member or element of a collection, or the whole value of any other key.
type RawEntry struct {
	// Item has no name for a whole value. The value of a list's element is the number of times that it occurs.
	Item
	// Index is the first position of a list's element.
	Index int64
	// QuotedFields has the fields of a stream's entry as redis-cli reads them. Value does not show where each ends.
	QuotedFields string
	// FieldExpiry is when a hash's field expires, in Unix milliseconds. It is 0 if the field has no TTL of its own.
	FieldExpiry int64
}

// Raw is the [Dialect] of one key that was read raw. It must not be modified once it is in use.
type Raw struct {
	Key, Type string
	// Length counts all entries of a collection. It is 0 for a key with one whole value, which is its
	// DUMP unless it is a string.
	Length int64
	// Persistent says that the key itself has no TTL, although its fields may.
	Persistent bool
	// Entries has those that were read.
	Entries []RawEntry
	// Picked is a name that the user has given, so that a token may contain it.
	Picked string
	// Problem is a clause that says why some entries could not be read, or "".
	Problem string

	fields []Item // of a key that is its own only entry; see [WholeCollection]
}

// Name implements [Dialect].
func (*Raw) Name() string { return Unknown }

// Patterns implements [Dialect].
func (*Raw) Patterns() []string { return nil }

// Token names an entry with exactly this content. It includes the name, by which a large collection is queried.
func (r *Raw) Token(e RawEntry) string {
	hash, _ := Masked(Mask(fmt.Sprintf("%s %d %s%s", r.Type, len(e.Name), e.Name, e.Value)))
	if r.Length == 0 || r.hidesName(e) && e.Name != r.Picked {
		return rawPrefix + hash
	}
	return rawPrefix + hash + ":" + url.PathEscape(e.Name)
}

// Find returns the entry of a token.
func (r *Raw) Find(token string) (RawEntry, bool) {
	i := slices.IndexFunc(r.Entries, func(e RawEntry) bool { return r.Token(e) == token })
	if i < 0 {
		return RawEntry{}, false
	}
	return r.Entries[i], true
}

// Recognise implements [Dialect].
func (r *Raw) Recognise(Entry) (Decoded, bool) {
	d := Decoded{Library: Unknown, Anonymous: len(r.Entries) == 0 && r.Problem != ""}
	for _, e := range r.Entries {
		name, _ := r.Shown(e)
		d.Holders = append(d.Holders, Holder{Token: r.Token(e), Owner: name, Count: 1})
	}
	return d, true
}

// repeats ignores a random name, which may be the ID of what is locked.
func (r *Raw) repeats(token string) bool {
	e, _ := r.Find(token)
	_, isMilliseconds := scored(e.Value)
	_, isSeconds := seconds(e.Value)
	isTimedMember := r.Type == "zset" && (isMilliseconds || isSeconds)
	return !isTimedMember && (len(e.Value) > MaxToken || !hasRandomToken(e.Value))
}

// Release removes one entry, if its content is unchanged. The script gets a hash of the value, which
// may be large or a secret.
func (r *Raw) Release(_ Entry, h Holder) (Release, error) {
	e, found := r.Find(h.Token)
	if !found {
		return Release{}, errors.New("the key has no such entry; check it again")
	}

	sum := sha1.Sum([]byte(e.Value)) // the only hash that scripts have
	release := Release{
		script: rawRemoveScript,
		keys:   []string{r.Key},
		args:   append(r.removeCommands(), hex.EncodeToString(sum[:]), e.Name),
	}
	if r.hidesName(e) {
		release.secret = e.Name
	}
	return release, nil
}

// removeCommands returns the command that reads an entry, and the one that removes it.
func (r *Raw) removeCommands() []string {
	switch {
	case r.Type == "string":
		return []string{"GET", "DEL"}
	case r.Length == 0:
		return []string{"DUMP", "DEL"}
	}
	return map[string][]string{
		"hash":   {"HGET", "HDEL"},
		"set":    {"SISMEMBER", "SREM"},
		"zset":   {"ZSCORE", "ZREM"},
		"list":   {"LLEN", "LREM"},
		"stream": {"XLEN", "XDEL"},
	}[r.Type]
}

// Undo returns what restores the entry of a token. The error is a clause that says why nothing can.
func (r *Raw) Undo(token string) (Undo, error) {
	e, _ := r.Find(token)
	write := r.write(e)
	switch {
	case write == nil:
		return Undo{}, errors.New("a stream does not accept the ID of a deleted entry")
	case e.FieldExpiry != 0:
		args := []string{e.Name, e.Value, strconv.FormatInt(e.FieldExpiry, 10), strconv.FormatInt(r.Length, 10)}
		return Undo{script: fieldUndoScript, keys: []string{r.Key}, args: args}, nil
	case r.Length <= 1: // the release deletes the key, so any key of that name is a later holder's
		return Undo{script: undoScript, keys: []string{r.Key}, args: write}, nil
	}
	return Undo{
		script: rawUndoScript,
		keys:   []string{r.Key},
		args:   []string{r.Type, e.Name, e.Value, strconv.FormatInt(e.Index, 10)},
	}, nil
}

// write returns the command that creates an entry, without the key, or nil.
func (r *Raw) write(e RawEntry) []string {
	switch {
	case r.Type == "string":
		return []string{"SET", e.Value}
	case r.fields != nil:
		return writeCollection(r.Type, r.fields)
	case r.Length == 0:
		return []string{"RESTORE", "0", e.Value}
	}
	return map[string][]string{
		"hash": {"HSET", e.Name, e.Value},
		"set":  {"SADD", e.Name},
		"zset": {"ZADD", e.Value, e.Name},
		"list": {"LPUSH", e.Name},
	}[r.Type]
}
