package dialect

import (
	"iter"
	"slices"
	"strings"
	"unicode"

	"dlock/lockcore/metrics/group"
)

// The lock of a session has the session's ID in its name, and whoever reads that can log in. This file finds such
// parts of names, and email addresses, and masks them in what others may read.

// These are lengths in bytes.
const (
	// shortestRandomPart is that from which a word may be a session's ID or a secret.
	shortestRandomPart = 16
	// From these on, letters without a mark between them are unlikely to be a word, or even several.
	longerThanWords     = 20
	longerThanCompounds = 24
)

var (
	// loginWords complete credentialWords for a name, in which the random part is what grants access.
	loginWords = vocabularyOf("auth oauth sso magic magiclink reset invite activation phpsessid")
	// sessionLockEndings follow a session's ID in phpredis, Moodle, Symfony, oauth2-proxy and ASP.NET.
	// The application chooses the prefix, so nothing else in the name may say that it is a session.
	sessionLockEndings = []string{"_LOCK", ".lock", "}_Write_Lock"}
)

// span is a part of a name, in bytes.
type span struct{ from, to int }

func (s span) of(name string) string { return name[s.from:s.to] }

// MaskName returns a key with a [Mask] in place of each email address, and of each random part if it is named like a
// session or a secret. A masked name stays as it is.
func MaskName(key string) string {
	key = maskSessionIDs(key)
	return replaceSpans(key, emailSpans(key), Mask)
}

func maskSessionIDs(key string) string { return replaceSpans(key, secretSpans(key), Mask) }

// IsMaskedName reports whether a name has a part that [MaskName] has replaced, so that no server has such a key.
func IsMaskedName(name string) bool { return len(maskSpans(name)) > 0 }

// BeforeMask returns what precedes the first part of a name that [MaskName] has replaced.
func BeforeMask(name string) (before string, isMasked bool) {
	spans := maskSpans(name)
	if len(spans) == 0 {
		return name, false
	}
	return name[:spans[0].from], true
}

// NameSecrets is a set of the parts that [MaskName] replaces.
type NameSecrets map[string]bool

// SecretsInNames returns the secret parts of the keys, or nil if there are none.
func SecretsInNames(keys ...string) (secrets NameSecrets) {
	add := func(name string, spans []span) {
		for _, s := range spans {
			if secrets == nil {
				secrets = make(NameSecrets)
			}
			secrets[s.of(name)] = true
		}
	}
	for _, key := range keys {
		random := secretSpans(key)
		add(key, random)
		rest := replaceSpans(key, random, Mask)
		add(rest, emailSpans(rest))
	}
	return secrets
}

// Mask masks these parts wherever a value or a sentence repeats them, and the names of other sessions in it.
// Other addresses stay, since a holder's name such as celery@web-3.example.com has their form.
func (secrets NameSecrets) Mask(text string) string {
	text = secrets.maskAmong(text, randomSpans)
	if hasLongWord(text) {
		text = replaceWords(text, maskSessionIDs)
	}
	return secrets.maskAmong(text, emailSpans)
}

// MaskSentence is [NameSecrets.Mask] for a text that may name any other key. An address counts as part of one if its
// word has further letters.
func (secrets NameSecrets) MaskSentence(text string) string {
	text = secrets.Mask(text)
	if len(emailSpans(text)) == 0 {
		return text
	}
	return replaceWords(text, func(word string) string {
		spans := emailSpans(word)
		rest := replaceSpans(word, spans, func(string) string { return "" })
		if !strings.ContainsFunc(rest, unicode.IsLetter) {
			return word
		}
		return replaceSpans(word, spans, Mask)
	})
}

func (secrets NameSecrets) maskAmong(text string, find func(string) []span) string {
	if len(secrets) == 0 {
		return text
	}
	isUnknown := func(s span) bool { return !secrets[s.of(text)] }
	return replaceSpans(text, slices.DeleteFunc(find(text), isUnknown), Mask)
}

func replaceWords(text string, replace func(string) string) string {
	words := strings.Split(text, " ")
	for i, word := range words {
		words[i] = replace(word)
	}
	return strings.Join(words, " ")
}

// emailSpans leaves out a quote before an address and a full stop after it, so that a sentence has the mask of the key.
func emailSpans(name string) (spans []span) {
	for at := 0; ; {
		from, to := group.FindEmail(name[at:])
		if from == to {
			return spans
		}
		address := name[at+from : at+to]
		at += to
		start := at - len(strings.TrimLeft(address, "'"))
		spans = append(spans, span{start, start + len(strings.TrimRight(name[start:at], "."))})
	}
}

// FoldSecrets returns a name with * in place of what [MaskName] replaces or has replaced. The rules for groups miss
// an ID with few digits, and would show all of its letters.
func FoldSecrets(name string) string {
	star := func(string) string { return "*" }
	name = replaceSpans(name, maskSpans(name), star)
	for word := range longWords(name) {
		// Most names end here, which keeps the slower rules out of each poll.
		part := word.of(name)
		if !isUUID(part) && !isPlainWords(part) && len(group.Of(part)) >= shortestRandomPart/2 {
			return replaceSpans(name, secretSpans(name), star)
		}
	}
	return name
}

func secretSpans(name string) []span {
	random := randomSpans(name)
	if len(random) == 0 {
		return nil
	}
	// Random letters can spell a short word such as pin.
	chosen := replaceSpans(name, random, func(string) string { return ":" })
	if namesLogin(chosen) || strings.Contains(strings.ToLower(name), "session") {
		return random
	}

	// A mere hint such as api or state is in the names of ordinary locks too, whose UUIDs are those of records.
	hasHint := NamedLikeSecret(chosen)
	return slices.DeleteFunc(random, func(s span) bool {
		part := s.of(name)
		follows := func(ending string) bool { return strings.HasPrefix(name[s.to:], ending) }
		isSessionID := slices.ContainsFunc(sessionLockEndings, follows) && !isUUID(strings.ToLower(part))
		mayBeSecret := hasHint && isRandomWord(part)
		return !isSessionID && !mayBeSecret
	})
}

func namesLogin(name string) bool {
	for word := range wordsOf(name) {
		isAnyKey := strings.EqualFold(word, "key") || strings.EqualFold(word, "keys") // as in idempotency_key
		if credentialWords.has(word) && !isAnyKey || loginWords.has(word) {
			return true
		}
	}
	return namesSecret(name)
}

// randomSpans finds what may be a session's ID.
func randomSpans(name string) (spans []span) {
	for word := range longWords(name) {
		s := withoutChosenEnds(name, word)
		if !isMaskAt(name, s.from) && mayBeSessionID(s.of(name)) {
			spans = append(spans, s)
		}
	}
	return spans
}

// mayBeSessionID adds to [isRandomWord] the forms that it leaves to holders, and IDs that have few digits by chance.
func mayBeSessionID(word string) bool {
	if isPlainWords(word) {
		return false
	}
	if uuidLength(word) == len(word) || isHex(word, len(word)) || isRandomWord(word) {
		return true
	}
	if len(word) >= longerThanCompounds && !hasOneCase(word) && !readsAsWords(word) {
		return true
	}
	return slices.ContainsFunc(strings.FieldsFunc(word, isWordMark), func(piece string) bool {
		mayBeCompound := len(piece) < longerThanCompounds && all(piece, len(piece), isLetter) && pronounceable(piece)
		return len(piece) >= longerThanWords && hasOneCase(piece) && !mayBeCompound
	})
}

// isPlainWords is a quick test for names such as nightly_invoice_export.
func isPlainWords(word string) bool {
	isPlain := func(c byte) bool { return isSmall(c) || isWordMark(rune(c)) }
	return all(word, len(word), isPlain) && longestRun(word, isSmall) < longerThanWords
}

func hasOneCase(s string) bool { return s == strings.ToLower(s) || s == strings.ToUpper(s) }

// readsAsWords reports whether most letters of a name are in words that a person could say.
func readsAsWords(name string) bool {
	const mostRareLetters, mostTurns = 2, 8
	letters := 0
	spoken := 0
	rare := 0
	for word := range wordsOf(name) {
		if !isLetter(word[0]) {
			continue
		}
		letters += len(word)
		for _, letter := range []string{"j", "q", "x", "z"} {
			rare += strings.Count(strings.ToLower(word), letter)
		}
		if pronounceable(word) {
			spoken += len(word)
		}
	}
	turns, _ := turnsIn(name)
	return 4*spoken >= 3*letters && rare <= mostRareLetters && turns <= mostTurns
}

// isWordMark reports the marks that are in the alphabets of base64.
func isWordMark(r rune) bool { return r == '-' || r == '_' || r == '+' || r == '/' }

// longWords yields the long runs of letters, digits and [isWordMark]. A UUID is a run of its own.
func longWords(name string) iter.Seq[span] {
	const dashedUUID = 36
	return func(yield func(span) bool) {
		offer := func(s span) bool { return s.to-s.from < shortestRandomPart || yield(s) }
		from := 0
		for i := 0; i <= len(name); i++ {
			if i == len(name) || !isAlnum(name[i]) && !isWordMark(rune(name[i])) {
				if !offer(span{from, i}) {
					return
				}
				from = i + 1
				continue
			}
			beginsPiece := i == from || !isAlnum(name[i-1])
			mayBeUUID := beginsPiece && i+dashedUUID <= len(name) && name[i+8] == '-'
			if mayBeUUID && uuidLength(name[i:]) == dashedUUID {
				if !offer(span{from, i}) || !offer(span{i, i + dashedUUID}) {
					return
				}
				from = i + dashedUUID
				i = from - 1
			}
		}
	}
}

func hasLongWord(text string) bool {
	for range longWords(text) {
		return true
	}
	return false
}

// withoutChosenEnds leaves out words such as sess_ and _LOCK, so that a masked name still matches its globs.
func withoutChosenEnds(name string, s span) span {
	for {
		word := s.of(name)
		first := strings.IndexFunc(word, isWordMark)
		last := strings.LastIndexFunc(word, isWordMark)
		switch {
		case first < 0 || uuidLength(word) == len(word):
			return s
		case last >= shortestRandomPart && isChosenWord(word[last+1:]):
			s.to = s.from + last
		case len(word)-first > shortestRandomPart && isChosenWord(word[:first]):
			s.from += first + 1
		default:
			return s
		}
	}
}

// isChosenWord reports a short word, such as sess, LOCK, Write or oauth2, or none.
func isChosenWord(piece string) bool {
	const longest, longestAbbreviation = 12, 4
	if piece == "" {
		return true
	}
	letters := strings.TrimRight(piece, "0123456789")
	if len(piece) > longest || letters == "" || !all(letters, len(letters), isLetter) {
		return false
	}
	return hasOneCase(letters[1:]) && (len(letters) <= longestAbbreviation || pronounceable(letters))
}

// isMaskAt reports whether the hash of a [Mask] begins at a byte of a name.
func isMaskAt(name string, at int) bool {
	return strings.HasSuffix(name[:at], maskPrefix) && isHex(wordAt(name, at), maskDigits)
}

func maskSpans(name string) (spans []span) {
	for at := 0; ; {
		i := strings.Index(name[at:], maskPrefix)
		if i < 0 {
			return spans
		}
		at += i + len(maskPrefix)
		if isMaskAt(name, at) {
			spans = append(spans, span{at - len(maskPrefix), at + maskDigits})
		}
	}
}

func replaceSpans(name string, spans []span, replace func(string) string) string {
	if len(spans) == 0 {
		return name
	}
	var out strings.Builder
	end := 0
	for _, s := range spans {
		out.WriteString(name[end:s.from])
		out.WriteString(replace(s.of(name)))
		end = s.to
	}
	return out.String() + name[end:]
}
