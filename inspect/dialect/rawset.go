package dialect

import (
	"crypto/sha1"
	_ "embed"
	"encoding/hex"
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

// wholeSet is the one holder of such a set. It has a name only if its only member is a process: a release by that name
// must not remove other holders, and other members may be secrets.
func wholeSet(e Entry) Holder {
	whole := Holder{Token: hashToken(e.Items), Count: 1}
	members := unknownHolders(e)
	if len(members) == 1 && members[0].PID != 0 {
		whole.Owner = members[0].Owner
	}
	return whole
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
