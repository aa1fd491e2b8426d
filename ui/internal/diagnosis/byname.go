package diagnosis

import (
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/ui/internal/wording"
	"dlock/ui/text"
	"dlock/ui/words"
)

// Logs and code show a lock's name without the prefix that its library adds. This file finds the locks that such
// a name stands for.

// HasName reports whether a key contains a name as whole segments.
func HasName(key, name string) bool { return hasNameFrom(key, name, 0) }

// HasPrefixedName is [HasName] for a name that follows some prefix. The prefix may begin with that name too.
func HasPrefixedName(key, name string) bool { return hasNameFrom(key, name, 1) }

func hasNameFrom(key, name string, first int) bool {
	if !strings.ContainsFunc(name, isInWord) {
		return false
	}
	for start := first; start < len(key); start++ {
		if strings.HasPrefix(key[start:], name) && isBoundary(key, start) && isBoundary(key, start+len(name)) {
			return true
		}
	}
	return false
}

func isInWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// isBoundary reports whether a segment of the key begins or ends at an index.
func isBoundary(key string, i int) bool {
	before, _ := utf8.DecodeLastRuneInString(key[:i])
	after, _ := utf8.DecodeRuneInString(key[i:])
	splitsWord := isInWord(before) && isInWord(after)
	return !splitsWord && !joinsDigits(key, i) && !joinsDigits(key, i-1)
}

// joinsDigits reports whether the byte at an index is punctuation within one ID, such as a date or an address.
func joinsDigits(key string, i int) bool {
	if i < 1 || i+1 >= len(key) || !strings.ContainsRune("-._", rune(key[i])) {
		return false
	}
	return unicode.IsDigit(rune(key[i-1])) && unicode.IsDigit(rune(key[i+1]))
}

// ByName returns the survey of the locks that have the named key as their name, or s itself if there are none or that
// key is stored or in use. lastOverlap gives [Run.EarlierOverlap] for a key.
func (s *Survey) ByName(lastOverlap func(key string) time.Time) *Survey {
	if !s.isUnusedKey() {
		return s
	}
	var matches []Case
	for _, l := range s.Locks {
		if s.mayBeMeant(l) {
			matches = append(matches, newCase(l, s.assess(l), s.At))
		}
	}
	if len(matches) == 0 {
		return s
	}
	slices.SortFunc(matches, Compare)

	run := s.Run
	run.Literal = s
	run.Matches = matches
	if len(matches) == 1 {
		run.Keys = []string{matches[0].Lock.ID.Key}
		run.EarlierOverlap = lastOverlap(run.Keys[0])
	}
	return NewSurvey(s.Snapshot, run, s.assess)
}

// NamesNothing reports whether the named key is neither stored nor in use, and [Survey.ByName] has found no lock for it.
func (s *Survey) NamesNothing() bool { return s.Literal == nil && s.isUnusedKey() }

// isUnusedKey reports whether nothing shows that the user has meant the named key itself.
func (s *Survey) isUnusedKey() bool {
	if !s.IsMissing() || s.NamesTable() {
		return false
	}
	isElsewhere := slices.ContainsFunc(s.Target.Databases, func(db inspect.Database) bool { return len(db.Found) > 0 })
	isStored := isElsewhere || wording.KeyOutlivesLock(s.Asked.Lock)
	isInUse := len(s.Commands) > 0 || s.Reserved != nil || !s.EarlierOverlap.IsZero()
	return !isStored && !isInUse && s.Asked.Class() == Other
}

func (s *Survey) mayBeMeant(l *inspect.Lock) bool {
	name := s.Keys[0]
	hasName := HasName(l.ID.Key, name) || HasName(KnownName(l), name)
	if !hasName || l.ID.Key == name || l.Companion != nil {
		return false
	}
	// dlock why searches for NAME* and CANDIDATE*, which makes a lock of any token under such a key.
	extends := func(searched string) bool { return strings.HasPrefix(l.ID.Key, searched) }
	extendsSearch := extends(name) || slices.ContainsFunc(s.Candidates, extends)
	isCandidate := slices.Contains(s.Candidates, l.ID.Key)
	isLockBySearch := extendsSearch && !isCandidate && !l.SureWithoutGlob() && !l.Demand().Certain()
	return l.Sure() && !isLockBySearch || Case{Lock: l}.mayBeLock()
}

// IsAmbiguous reports whether several locks have the name that the user has given.
func (s *Survey) IsAmbiguous() bool { return len(s.Matches) > 1 }

// MatchSentence says which locks the answer is about instead of the named key, or is "".
func (s *Survey) MatchSentence(v words.Voice) text.Safe {
	if s.Literal == nil {
		return ""
	}
	noKey := "There is no key " + v.Key(s.Literal.Keys[0]) + ". "
	if s.IsAmbiguous() {
		return noKey + onlyIf(!s.isScanned(), "At least ") + text.Count(len(s.Matches)) + " locks have that name:"
	}
	unscanned := onlyIf(!s.isScanned(), ", but the scan did not finish")
	return noKey + "One lock with that name was found" + unscanned + ":"
}

// MatchList lists the locks that have an ambiguous name, first those with a problem.
func (s *Survey) MatchList(w Writer) List {
	const mostRows = 10
	list := List{Title: s.MatchSentence(w.Voice)}
	for _, c := range s.Matches[:min(len(s.Matches), mostRows)] {
		list.add(w, []Case{c}, 1)
	}
	list.Step = Step{Lead: "For the evidence and the next step, give the whole key:", Commands: w.Why("KEY")}
	list.Step.Advice = onlyIf(len(s.Matches) > mostRows, "-o json lists the rest.")
	return list
}
