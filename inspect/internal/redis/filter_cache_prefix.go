package redis

import (
	"strings"
	"unicode"

	"dlock/inspect/dialect"
)

// These bound the keys that one pass samples: of one form (see formOf), with the same first word, and in all.
const samplesPerForm, samplesPerFirstWord, maxCacheSamples = 3, 30, 500

// cacheSample picks a few keys to read under a prefix that a library, such as Laravel, uses for both its cache and its
// locks. There only the value tells a lock from a cache entry. SCAN returns names in a stable order, so each pass picks
// about the same keys.
type cacheSample struct {
	byForm, byFirstWord map[uint64]int
	total               int
}

// picks reports whether a key is to be read as part of the sample, and counts it if so.
func (s *cacheSample) picks(key string, of *dialect.Libraries) bool {
	if s.total >= maxCacheSamples {
		return false
	}
	name, isInCache := dialect.CutCachePrefix(key)
	if !isInCache || dialect.MatchesData(of.Data, key) {
		return false
	}
	form, firstWord := formOf(name)
	if s.byForm[form] >= samplesPerForm || s.byFirstWord[firstWord] >= samplesPerFirstWord {
		return false
	}

	if s.total == 0 {
		s.byForm = make(map[uint64]int)
		s.byFirstWord = make(map[uint64]int)
	}
	s.byForm[form]++
	s.byFirstWord[firstWord]++
	s.total++
	return true
}

// formOf hashes the words of a name without its IDs, so that user:17 and user:18 have the same form.
// Unlike [groupsOf], it also ignores the letters at the start of an ID, such as Kqzw in Kqzw7x9. Otherwise each session
// that is stored under a random ID would be a form of its own, and sessions would use up maxCacheSamples.
func formOf(name string) (form, firstWord uint64) {
	isSeparator := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }
	for word := range strings.FieldsFuncSeq(name, isSeparator) {
		if looksLikeID(word) {
			continue
		}
		for _, letter := range word {
			form = mix(form, uint64(letter))
		}
		if firstWord == 0 {
			firstWord = form
		}
	}
	return form, firstWord
}

// A word of shortestRandomID bytes is an ID even without a digit.
const shortestRandomID = 32

func looksLikeID(word string) bool {
	isHex := strings.Trim(word, "abcdef") == ""
	return isHex || len(word) >= shortestRandomID || strings.ContainsFunc(word, unicode.IsDigit)
}
