package redis

import (
	"strings"
	"unicode"

	"dlock/inspect/dialect"
)

// A pass samples so many keys of one form, so many with one first word, and so many in all.
const samplesPerForm, samplesPerFirstWord, maxCacheSamples = 3, 30, 500

// cacheSample picks a few keys under a prefix that a library uses for both its cache and its locks,
// where only the value tells them apart. SCAN keeps its order, so each pass picks about the same keys.
type cacheSample struct {
	byForm, byFirstWord map[uint64]int
	total               int
}

func (s *cacheSample) picks(key string, of *dialect.Libraries) bool {
	if s.total >= maxCacheSamples {
		return false
	}
	name, isInCache := dialect.CutCachePrefix(key)
	if !isInCache || dialect.MatchesAny(of.Data, key) {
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

// formOf hashes the words of a name without its IDs. Unlike [groupsOf], it ignores the letters at the start of an ID:
// sessions are stored under bare random IDs, and would use up the sample.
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
