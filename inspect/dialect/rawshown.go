package dialect

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// This file decides what may be printed of a key in an unknown format, which may be user data.

// Excerpt truncates a name or a value. The result is raw bytes.
func Excerpt(s string) string {
	const most = 80
	if s == "" {
		return Quote(s)
	}
	head := fmt.Sprintf("%.*s", most, s)
	if len(head) < len(s) {
		return head + "..."
	}
	return s
}

// mayContainSecret reports a record with a confidential field, or a URL with a user.
func mayContainSecret(s string) bool {
	isSecretRecord := strings.ContainsAny(s, `"= `) && hasSecretWord(s, secretHint|secretField)
	isURLWithUser := strings.Contains(s, "://") && strings.Contains(s, "@")
	return isSecretRecord || isURLWithUser
}

// hidesName reports whether a name is too long for a command line, or may be a secret, as a member of a
// set of sessions is.
func (r *Raw) hidesName(e RawEntry) bool {
	const longest, longestWord = 256, 15
	isWord := len(e.Name) <= longestWord && !strings.ContainsAny(e.Name, "0123456789")
	isFieldName := r.Type == "hash" && (SaysLock(e.Name) || isWord)
	isLabel := r.Type == "stream" || isFieldName
	isPartOfSecret := NamedLikeSecret(r.Key) && !isLabel
	return len(e.Name) > longest || mayContainSecret(e.Name) || isPartOfSecret
}

// Shown returns an entry's name and value, truncated, or as a [Mask] if they may be secrets. Each is ""
// if the type has none.
func (r *Raw) Shown(e RawEntry) (name, value string) {
	if r.hidesName(e) {
		name = Mask(e.Name)
	} else if r.Length > 0 {
		name = Excerpt(e.Name)
	}

	isBareString := r.Type == "string" && !strings.ContainsAny(e.Value, " {[")
	isOpaque := isBareString && mayBeRandom(e.Value)
	isDump := r.Length == 0 && r.Type != "string"
	switch {
	case r.Type == "set" || r.Type == "list":
		return name, ""
	case r.Type == "zset":
		return name, e.Value
	case isOpaque, isDump, NamedLikeSecret(r.Key), hasSecretWord(e.Name, secretHint|secretField), mayContainSecret(e.Value):
		return name, Excerpt(Mask(e.Value))
	case SaysLock(r.Key) || SaysLock(e.Name):
		return name, Excerpt(e.Value)
	}
	return name, Excerpt(maskRandomParts(e.Value))
}

// mayBeRandom is false only for the forms that name a holder. Random digits can resemble a time, so a long run of
// letters and digits counts whatever it contains.
func mayBeRandom(value string) bool {
	const longRun = 16
	isOneRun := len(value) >= longRun && all(value, len(value), isAlnum) && !OnlyTime(value)
	return isOneRun || !LockForm(value) || hasRandomToken(value)
}

var longWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[\w+/-]{16,}`) })

// maskRandomParts masks what may be an API key under any name. It keeps the hosts, times and UUIDs that
// help to find a holder.
func maskRandomParts(value string) string {
	return longWord().ReplaceAllStringFunc(value, func(word string) string {
		if isRandomWord(word) {
			return Mask(word)
		}
		return word
	})
}

func isRandomWord(word string) bool { return (looksUnique(word) || scrambled(word)) && !LockForm(word) }

// RestoreCommands returns the lines for redis-cli that write the entry of a token again, unless it
// exists. expires is zero for no TTL. There are none if [Raw.Shown] does not show all of the entry, or
// if no command restores its position.
func (r *Raw) RestoreCommands(token string, expires time.Time) []string {
	e, _ := r.Find(token)
	name, value := r.Shown(e)
	write := r.write(e)
	isShownWhole := name == e.Name && (value == e.Value || r.Type == "list")
	if write == nil || !isShownWhole || e.Index > 0 {
		return nil
	}

	ifAbsent := map[string][]string{
		"SET":  {"SETNX", r.Key},
		"HSET": {"HSETNX", r.Key},
		"ZADD": {"ZADD", r.Key, "NX"},
	}[write[0]]
	if ifAbsent == nil {
		ifAbsent = []string{write[0], r.Key}
	}

	line := ifAbsent[0]
	for _, word := range slices.Concat(ifAbsent[1:], write[1:]) {
		line += " " + Quote(word)
	}
	lines := []string{line}
	if e.FieldExpiry != 0 {
		lines = append(lines, fmt.Sprintf("HPEXPIREAT %s %d NX FIELDS 1 %s", Quote(r.Key), e.FieldExpiry, Quote(e.Name)))
	}
	if r.Length > 1 || expires.IsZero() || r.Persistent {
		return lines
	}
	return append(lines, fmt.Sprintf("PEXPIREAT %s %d", Quote(r.Key), expires.UnixMilli()))
}
