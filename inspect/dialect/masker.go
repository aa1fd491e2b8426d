package dialect

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"dlock/lockcore/metrics/group"
)

// Masker makes what others may read of one lock: plain text, and a fingerprint of everything else. It remembers the
// keys and holders that it has masked, and replaces them where a later sentence quotes them.
// The zero value is for texts about no lock.
type Masker struct {
	store Store
	// key is the lock's own, and masked its mask.
	key, masked string
	// secrets are the random parts of masked keys, which a value may repeat.
	secrets []string
	quotes  []quote
}

// quote is a client's text, with what stands for it.
type quote struct{ raw, shown string }

// NewMasker returns the masker of a lock.
func NewMasker(store Store, key string) Masker {
	m := Masker{store: store, key: key}
	m.masked = m.Key(key)
	m.remember(strings.TrimPrefix(key, DlockPrefix), strings.TrimPrefix(m.masked, DlockPrefix))
	return m
}

// Name is the [MaskName] of the lock's key.
func (m *Masker) Name() string { return m.masked }

// Key is [MaskName] for another key that belongs to the lock.
func (m *Masker) Key(key string) string {
	masked := MaskName(key)
	if masked == key {
		return key
	}
	m.remember(key, masked)
	for _, s := range privateSpans(key) {
		m.secrets = append(m.secrets, s.of(key))
		m.remember(s.of(key), fingerprint(s.of(key)))
	}
	return masked
}

// Holder returns what others may read of a holder or a waiter. Its token is whole or a hash, and its name is whole or
// "". Either may be "" if it is not known.
func (m *Masker) Holder(token, name string) (sharedToken, sharedName string) {
	sharedName = m.Client(name)
	if m.store == Redis {
		sharedName = SharedName(m.key, token, sharedName)
	}
	if sharedName != name {
		m.remember(name, "a client")
	}
	sharedToken = m.token(token)
	m.remember(token, sharedToken)
	return sharedToken, sharedName
}

// Client returns a client's name, or another text that it has chosen, if others may read that, and else "".
func (m *Masker) Client(name string) string {
	if name == "" || m.repeatsSecret(name) || !isPlainName(name) {
		return ""
	}
	return name
}

func (m *Masker) token(token string) string {
	switch {
	case token == "" || IsHash(token):
		return token
	case m.store != Redis: // the token is no value, but has the IDs of a session, a lease or a node
		if withoutUser(token) != token && isPlainName(token) {
			return token
		}
		return MaskName(token)
	case isPlainValue(token) && !m.repeatsSecret(token) && !HasPrivateValues(m.key):
		return token
	case IsGuessable(token):
		return hidden(Mask(token))
	}
	return Mask(token)
}

func (m *Masker) repeatsSecret(text string) bool {
	return slices.ContainsFunc(m.secrets, func(secret string) bool { return strings.Contains(text, secret) })
}

func (m *Masker) remember(raw, shown string) {
	const shortest = 4 // or the words of the sentence itself would be replaced
	if raw != shown && len(raw) >= shortest && !slices.Contains(m.quotes, quote{raw, shown}) {
		m.quotes = append(m.quotes, quote{raw, shown})
	}
}

// MaskFreeText masks a text that an operator or a server has written. That may have a URL of its own, so only the remembered
// texts and the IDs of sessions are replaced.
func (m *Masker) MaskFreeText(text string) string {
	words := strings.Split(m.replaceQuotes(text), " ")
	for i, word := range words {
		words[i] = replaceSpans(word, secretSpans(word), fingerprint)
	}
	return strings.Join(words, " ")
}

// Sentence masks a text that may quote any client, such as a finding. What is not remembered goes by the rule for
// names. Nothing shows where such a name ends, so the text ends with the first word that is not plain.
func (m *Masker) Sentence(text string) string {
	text = m.replaceQuotes(text)
	if hasOnlyShortPlainWords(text) {
		return text
	}
	words := strings.Split(quotedBytes().ReplaceAllString(text, "…"), " ")
	for i, word := range words {
		core := withoutPunctuation(word)
		if isPlainWord(core) || slices.Contains(ownWords, core) {
			words[i] = strings.Replace(word, core, m.maskRandomParts(core), 1)
			continue
		}
		masked := MaskName(core)
		words[i] = strings.Replace(word, core, masked, 1)
		if masked != core && i+1 < len(words) {
			return strings.Join(words[:i+1], " ") + " …"
		}
	}
	return strings.Join(words, " ")
}

var (
	// quotedBytes matches the rest of a sentence from where [Quote] has made plain text of a byte that is none, and
	// from b'text', whose first quote would pass for an apostrophe in a word by itself.
	quotedBytes = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s)(\\[xnrt]|\b[bru]'|\b'\w\S*').*`) })
	// sqlComment takes all between the first and the last mark, since comments can be nested.
	sqlComment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s)/\*.*\*/|(/\*|--|#).*`) })
)

// hasOnlyShortPlainWords is a quick test, since each of very many locks may have the same findings.
func hasOnlyShortPlainWords(text string) bool {
	for range longWords(text) {
		return false
	}
	text = strings.ReplaceAll(text, "; ", " ")
	text = strings.ReplaceAll(text, "'s ", " ")
	return group.PlainLength(text) == len(text) && !strings.ContainsAny(text, `\'`)
}

// ownWords are the words of dlock's own findings and advice that are not plain.
var ownWords = []string{
	"<1ms", "<1s", "auto_renewal=True", "once['timeout']",
	"redis+cluster://HOST1,HOST2", "zk://user:password@host", "zk://user:password@host/path", "zk://host/locks",
	"performance_schema=ON", "performance_schema_instrument='wait/lock/metadata/sql/mdl=ON",
}

// withoutPunctuation leaves out what a sentence puts around a word. A quote after a bracket begins a payload.
func withoutPunctuation(word string) string {
	word = strings.TrimLeft(strings.TrimLeft(word, `"'`), "(")
	word = strings.TrimRight(word, `.,;:?%)"'`)
	return strings.TrimSuffix(strings.TrimSuffix(word, "'s"), "'t")
}

// isPlainWord includes a sign that stands alone, and a holder such as celery@web-3.
func isPlainWord(word string) bool {
	isAlphanumeric := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	word = withoutUser(word)
	return group.PlainLength(word) == len(word) || !strings.ContainsFunc(word, isAlphanumeric)
}

// maskRandomParts takes a plain word, which may be a key, a holder or a token.
func (m *Masker) maskRandomParts(word string) string {
	if len(word) < shortestRandomPart {
		return word
	}
	host, _, _ := strings.Cut(strings.ReplaceAll(word, "/", ":"), ":")
	if !podName().MatchString(host) {
		word = replaceSpans(word, privateSpans(word), fingerprint)
	}
	if m.key == "" {
		return word // a text about servers has their IDs, and no token
	}
	// The IDs of leases and sessions are shorter than a random token.
	isNoToken := func(s span) bool {
		part := s.of(word)
		return longestRun(part, isAlnum) < longerThanWords || strings.Contains(m.masked, part) || !isUnexplained(part)
	}
	return replaceSpans(word, slices.DeleteFunc(slices.Collect(longWords(word)), isNoToken), fingerprint)
}

func (m *Masker) replaceQuotes(text string) string {
	if text == "" {
		return ""
	}
	if m.masked != m.key {
		m.remember(GroupOf(m.key), LabelOf(m.key))
	}
	slices.SortStableFunc(m.quotes, func(a, b quote) int { return cmp.Compare(len(b.raw), len(a.raw)) })
	for _, q := range m.quotes {
		for _, form := range slices.Compact([]string{Quote(q.raw), q.raw, Excerpt(q.raw)}) {
			text = replaceWhole(text, form, q.shown)
		}
	}
	return text
}

// replaceWhole replaces a phrase wherever it is not part of a longer word.
func replaceWhole(text, phrase, with string) string {
	before, after, isFound := strings.Cut(text, phrase)
	if !isFound {
		return text
	}
	continuesWord := before != "" && isAlnum(before[len(before)-1]) || after != "" && isAlnum(after[0])
	if continuesWord {
		return before + phrase + replaceWhole(after, phrase, with)
	}
	return before + with + replaceWhole(after, phrase, with)
}

// Excerpt returns the plain beginning of a text that no command looks up, such as a statement in SQL, without
// its comments.
func (m *Masker) Excerpt(text string) string {
	text = sqlComment().ReplaceAllString(text, "…")
	plain := group.PlainLength(text)
	if plain == len(text) {
		return m.Sentence(text)
	}
	return m.Sentence(text[:plain]) + "…"
}
