package dialect

import (
	"crypto/sha1"
	_ "embed"
	"encoding/hex"
	"strings"
)

// With [Libraries.AnyCollection], a set or a sorted set of no known library is released as a whole unknown hash is.

var (
	//go:embed raw_remove_set.lua
	removeSetSource string

	removeSetScript = comparing(removeSetSource)
)

// ForcesHolder reports whether [Libraries.AnyCollection] applies to an entry. l may be nil.
func (l *Libraries) ForcesHolder(e Entry) bool {
	isCollection := e.Type == "hash" || e.Type == "set" || e.Type == "zset"
	return l != nil && l.AnyCollection && isCollection && !e.Cut && l.inLockPrefix(e.Key)
}

// WholeCollection returns a hash, a set or a sorted set as one entry.
func WholeCollection(e Entry) *Raw {
	return &Raw{Key: e.Key, Type: e.Type, Entries: []RawEntry{{}}, fields: e.Items}
}

// wholeSet is the one holder of such a set. Only members that are processes name it, since others may be secrets.
func wholeSet(e Entry) Holder {
	var names []string
	for _, h := range unknownHolders(e) {
		if h.PID != 0 {
			names = append(names, h.Owner)
		}
	}
	return Holder{Token: hashToken(e.Items), Owner: Excerpt(strings.Join(names, " + ")), Count: 1}
}

func removeSet(e Entry) Release {
	args := []string{e.Type}
	for _, member := range e.Items {
		sum := sha1.Sum([]byte(member.Name))
		args = append(args, hex.EncodeToString(sum[:]), member.Value)
	}
	return Release{script: removeSetScript, keys: []string{e.Key}, args: args}
}

// writeCollection returns the command that creates a hash, a set or a sorted set, without the key.
func writeCollection(keyType string, items []Item) []string {
	switch keyType {
	case "set":
		command := []string{"SADD"}
		for _, member := range items {
			command = append(command, member.Name)
		}
		return command
	case "zset":
		command := []string{"ZADD"}
		for _, member := range items {
			command = append(command, member.Value, member.Name)
		}
		return command
	}
	return writeHash(items)
}
