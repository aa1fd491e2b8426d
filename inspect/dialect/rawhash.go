package dialect

import (
	"crypto/sha1"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A hash of no known library can be released if it is under the lock prefix and small enough to be read whole.

var (
	//go:embed raw_remove_hash.lua
	removeHashSource string

	removeHashScript = comparing(removeHashSource)
)

const hashTokenPrefix = "hash:"

// InLockPrefix reports whether a key is under lock:, or under the given prefix if that is for locks only.
func InLockPrefix(prefix, key string) bool { return (&Libraries{Prefix: prefix}).inLockPrefix(key) }

// unknownHash is the format of such a hash. If its fields name processes, each is a holder. Otherwise the whole
// hash is one, whose token is a digest of its content, so that equal copies vote together. rawset.go extends it to sets.
type unknownHash struct{ repeating }

// recogniseHash is [Recognise] with that format as the last one.
func (l *Libraries) recogniseHash(e Entry) (Decoded, Dialect) {
	d, by := Recognise(e)
	_, isUnknown := by.(unknown)
	if !isUnknown || !l.inLockPrefix(e.Key) {
		return d, by
	}
	hash, isReadWhole := unknownHash{}.Recognise(e)
	if !isReadWhole {
		return d, by
	}
	return hash, unknownHash{}
}

func (unknownHash) Name() string { return Unknown }

func (unknownHash) Patterns() []string { return nil }

func (unknownHash) Recognise(e Entry) (Decoded, bool) {
	if e.Cut || len(e.Items) == 0 {
		return Decoded{}, false
	}
	if e.Type != "hash" {
		return Decoded{Library: Unknown, Holders: []Holder{wholeSet(e)}}, true
	}
	holders := unknownHolders(e)
	if holders != nil {
		return Decoded{Library: Unknown, Kind: Semaphore, Holders: holders}, true
	}
	whole := Holder{Token: hashToken(e.Items), Owner: ownerInHash(e), Count: 1}
	return Decoded{Library: Unknown, Holders: []Holder{whole}}, true
}

func (u unknownHash) Release(e Entry, h Holder) (Release, error) {
	part := UnknownHashPart(u, e, h.Token)
	switch {
	case part == nil:
		return Release{}, errors.New("the hash has changed; check it again")
	case e.Type != "hash":
		return removeSet(e), nil
	case part.fields == nil:
		return part.Release(e, Holder{Token: part.Token(part.Entries[0])})
	}
	return Release{script: removeHashScript, keys: []string{e.Key}, args: fieldDigests(part.fields)}, nil
}

// UnknownHashPart returns, as one entry, what the release of a token removes from such a hash: a field, or the whole
// key. It is nil for another format or token.
func UnknownHashPart(by Dialect, e Entry, token string) *Raw {
	_, isUnknownHash := by.(unknownHash)
	if !isUnknownHash {
		return nil
	}
	if token == hashToken(e.Items) {
		return WholeCollection(e)
	}
	value, found := e.Item(token)
	if !found {
		return nil
	}
	field := RawEntry{Item: Item{Name: token, Value: value}}
	return &Raw{Key: e.Key, Type: e.Type, Length: int64(len(e.Items)), Entries: []RawEntry{field}}
}

// IsWholeHash reports whether a decoding has a whole hash as its only holder.
func IsWholeHash(by Dialect, d Decoded) bool {
	_, isUnknownHash := by.(unknownHash)
	return isUnknownHash && d.Kind == ""
}

// ownerInHash is the name in a field such as owner. The key may be data, so it is "" if that may be confidential.
func ownerInHash(e Entry) string {
	name := readFields(e.Items).Owner
	isPrivateKey := NamesCredential(e.Key) || cluesOfName(e.Key).has(saysLockout)
	if isPrivateKey || mayContainSecret(name) || maskRandomParts(name) != name {
		return ""
	}
	return name
}

func hashToken(fields []Item) string {
	digest, _ := Masked(Mask(strings.Join(fieldDigests(fields), "")))
	return hashTokenPrefix + digest
}

// IsHashToken reports whether a token is the digest of a whole hash, which no client has written.
func IsHashToken(token string) bool {
	digest, hasPrefix := strings.CutPrefix(token, hashTokenPrefix)
	return hasPrefix && isHex(digest, rawDigits)
}

// fieldDigests does not depend on the order of the fields, which differs between servers.
func fieldDigests(fields []Item) []string {
	digests := make([]string, len(fields))
	for i, field := range fields {
		digests[i] = fieldDigest(field)
	}
	slices.Sort(digests)
	return digests
}

func fieldDigest(field Item) string {
	sum := sha1.Sum(fmt.Appendf(nil, "%d %s%s", len(field.Name), field.Name, field.Value))
	return hex.EncodeToString(sum[:])
}

// writeHash returns the command that creates a hash, without the key.
func writeHash(fields []Item) []string {
	command := []string{"HSET"}
	for _, field := range fields {
		command = append(command, field.Name, field.Value)
	}
	return command
}
