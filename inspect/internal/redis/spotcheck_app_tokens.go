package redis

import (
	"regexp"
	"strings"
	"sync"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// An application's tokens look like possible locks. Where more suggests a token, the search only counts the key.

const (
	// A token that a person is to use lasts longer than minLinkLifetime, and most locks do not.
	minLinkLifetime = 2 * time.Minute
	// minSecretLength is in bytes.
	minSecretLength = 20
)

// isOnlyCounted is for a key that otherwise deserves a row.
func (s *spotCheck) isOnlyCounted(f *form, name string, usualTTL time.Duration) bool {
	key := s.scan.forms.keys.get(name)
	if key.class != sampledPossible || key.sample.Never || s.of.libraries.Discovers(name) {
		return false
	}
	lifetime := key.sample.ReadAt().Sub(key.storedSince(usualTTL)) + key.ttl()
	mayBeLink := lifetime > minLinkLifetime && endsInToken(name)
	suggestsToken := mayBeLink || s.scan.forms.followed[f.id].mostlyExpires()
	// The locks of a crashed worker expire too.
	return suggestsToken && !s.suggestsHolder(name, key.sample)
}

// suggestsHolder reports whether more than a random value makes a possible lock of a key.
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

// endsInToken reports a name such as magiclink:TOKEN. Masking protects only values, so its row would show the secret.
// Tokens are in hexadecimal or have both cases. Most IDs of records, such as ULIDs, have one case.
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
