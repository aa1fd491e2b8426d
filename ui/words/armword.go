package words

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"dlock/inspect/dialect"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
)

// commonEndings are the words with which some libraries end all their keys.
var commonEndings = []string{"lock", "locked", "grabbed"}

// shortArmWord is [ArmWord] for a name whose last segment cannot be typed as a whole.
func shortArmWord(name, token string) (word string, what text.Safe) {
	const tokenLength = 4
	head := wording.FirstRunes(token, tokenLength)
	if typeable(head) && !hasCommonStart(token) {
		return head, "the first characters of the token"
	}
	end := endOfName(name)
	if end != "" {
		return end, "the end of the name"
	}
	random := wording.FirstRunes(lockdesc.UniquePart(token), tokenLength)
	if typeable(random) {
		return random, "a part of the token"
	}
	return "release", "the word"
}

// hasCommonStart reports whether the tokens of many locks begin as this one does: with a label, or as JSON, a JSON
// Web Token, a time or a constant value.
func hasCommonStart(token string) bool {
	const encodedJSON = "eyJ"
	isJSON := strings.HasPrefix(token, "{") || strings.HasPrefix(token, encodedJSON)
	return tokenLabel().MatchString(token) || isJSON || dialect.OnlyTime(token) || dialect.Filler(token)
}

// tokenLabel matches a word such as entry:, sha256: or worker-. It needs a letter after f, which a UUID lacks.
var tokenLabel = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-f]*[g-z][a-z]*[0-9]*[:_=/-]`) })

// endOfName returns the last words of a name, or "" if too little of it can be typed.
func endOfName(name string) string {
	const shortest, enough = 4, 8
	const separators = ":/._-{}"
	name = strings.TrimRight(name, separators)
	last := strings.LastIndexAny(name, separators)
	if last > 0 && slices.Contains(commonEndings, strings.ToLower(name[last+1:])) {
		name = strings.TrimRight(name[:last], separators)
	}

	start := len(name)
	for start > 0 && typeable(name[start-1:]) {
		beginsWord := strings.ContainsAny(name[start-1:start], separators)
		if beginsWord && len(name)-start >= enough {
			break
		}
		start--
	}
	end := strings.TrimLeft(name[start:], separators)
	if len(end) < shortest {
		return ""
	}
	return end
}
