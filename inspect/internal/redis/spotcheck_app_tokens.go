package redis

import (
	"regexp"
	"strings"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// An application's tokens, such as those of login links, look like possible locks. If a key's name or lifetime suggests
// such a token, the spot check counts the key but gives it no row.

const (
	// A token in a link that is sent to a person lasts longer than minLinkLifetime. Most locks do not.
	minLinkLifetime = 2 * time.Minute
	// minSecretLength is the length in bytes from which the end of a name may be a secret.
	minSecretLength = 20
)

// isOnlyCounted reports whether a possible lock is probably an application's token, such as that of a login link. Such
// a key is counted, but gets no row.
func (s *spotCheck) isOnlyCounted(f *form, name string, usualTTL time.Duration) bool {
	key := s.scan.forms.keys.get(name)
	if key.class != sampledPossible || key.sample.Never || s.of.libraries.Discovers(name) {
		return false
	}
	lifetime := key.sample.ReadAt().Sub(key.storedSince(usualTTL)) + key.ttl()
	mayBeLink := lifetime > minLinkLifetime && endsInToken(name)
	suggestsToken := mayBeLink || s.scan.forms.followed[f.id].mostlyExpires()
	// The locks of a crashed worker also expire instead of being deleted, just like tokens. So a key with any sign of a
	// lock holder keeps its row.
	return suggestsToken && !s.suggestsHolder(name, key.sample)
}

// suggestsHolder reports whether a key has a sign of a lock besides its random value: a name that suggests work, a
// library's format, or a worker's name in the value.
func (s *spotCheck) suggestsHolder(name string, sample *evidence.Sample) bool {
	isNamedLikeWork := s.of.libraries.Hints(name) || dialect.MentionsLock(name)
	hasLibraryFormat := sample.Reading.Recognised().Confidence == dialect.Likely
	return isNamedLikeWork || hasLibraryFormat || dialect.NamesWorker(sample.Reading.Entry().Value)
}

// namePatterns are compiled on first use, so that they do not slow every start.
type namePatterns struct{ link, digest, recordID *regexp.Regexp }

var secretPatterns = sync.OnceValue(func() namePatterns {
	return namePatterns{
		link:   regexp.MustCompile(`(?i:links?)([^a-z]|$)`),
		digest: regexp.MustCompile(`(?i)(^|[^0-9a-z])([0-9a-f]{20,23}|[0-9a-f]{25,})$`), // an ObjectId has 24 digits
		// A UUID, an ID with its type as in pi_3Mtw…, an address in hexadecimal, or words in camel case.
		recordID: regexp.MustCompile(`(-[[:xdigit:]]{4}){3}-|^[a-z]{2,}_[[:alnum:]]{14,26}$|` +
			`^0x[[:xdigit:]]+$|^([A-Z]?[a-z]{2,}[-_]?)+[-0-9]*$`),
	}
})

// endsInToken reports whether a name ends in a secret, as magiclink:TOKEN does. dlock masks secrets only in values, so
// listing the key would print the secret in its name.
// Secret tokens are usually hexadecimal or mix upper and lower case. Most IDs of records, such as ULIDs, use only one
// case.
func endsInToken(name string) bool {
	last := name[strings.LastIndexAny(name, ":/")+1:]
	if len(last) < minSecretLength || !dialect.StoresRandomToken(dialect.Clues{Entry: dialect.Text(name, last)}) {
		return false
	}
	patterns := secretPatterns()
	if patterns.link.MatchString(name) || patterns.digest.MatchString(last) {
		return true
	}
	hasBothCases := last != strings.ToLower(last) && last != strings.ToUpper(last)
	return hasBothCases && !patterns.recordID.MatchString(last)
}
