// Package policy has the table that decides what a release may delete, and what it saves first. dlock release, the
// live view and the commands that dlock why prints all follow it.
// Its Go API is for dlock itself, and may change in any release.
//
// policy.go has the table, and kind.go finds the row of a key.
package policy

import (
	"slices"

	"dlock/inspect"
)

// table has a row for each [kind] and a column for each [Choice]. What one column refuses, no other deletes without
// a saved copy.
var table = [numKinds][numChoices]Action{
	// InList, ByCondition, ByToken, AtPrompt, ByForce
	plainLock:         {Delete, Delete, Delete, Delete, Delete},
	valuableLock:      {Delete, TryCopy, TryCopy, TryCopy, TryCopy},
	lockOutside:       {TryCopy, TryCopy, TryCopy, TryCopy, TryCopy},
	guessedLock:       {MustCopy, MustCopy, MustCopy, MustCopy, MustCopy},
	credentialOutside: {MustCopy, MustCopy, MustCopy, MustCopy, Refuse},
	lockByName:        {Refuse, Refuse, MustCopy, MustCopy, MustCopy},
	dataOutside:       {Refuse, Refuse, MustCopy, MustCopy, Refuse},
	unknownHash:       {Refuse, Refuse, Refuse, MustCopy, MustCopy},
	otherCollection:   {Refuse, Refuse, Refuse, Refuse, MustCopy},
}

// Choice is how the user has chosen a key.
type Choice uint8

// The columns of the table.
const (
	InList      Choice = iota // among several keys, or by a search
	ByCondition               // alone; --yes adds nothing to that, since xargs may pass a list of one
	ByToken                   // alone, and its value is in --token or is shown before the release
	AtPrompt                  // alone, by a person who selects its holder
	ByForce                   // by its exact name
	numChoices
)

// Action is what a release does with a key.
type Action uint8

// The cells of the table.
const (
	Refuse   Action = iota
	MustCopy        // delete it only after saving a copy
	TryCopy         // save a copy, and delete it even if that fails
	Delete
)

// For returns what the release of one token may do.
func For(l *inspect.Lock, token string, c Choice) Action { return table[kindOf(l, token)][c] }

// Allows reports whether each token of a key may be released. The nodes may store different kinds.
func Allows(l *inspect.Lock, c Choice) bool {
	if len(l.Owners) == 0 {
		return For(l, "", c) != Refuse
	}
	return !slices.ContainsFunc(l.Owners, func(o inspect.Owner) bool { return For(l, o.Token, c) == Refuse })
}

// NeedsCheck reports whether advice to release a key must first ask the user to make sure that it is a lock.
func NeedsCheck(l *inspect.Lock) bool { return !Allows(l, InList) || mayBeCredential(l) }
