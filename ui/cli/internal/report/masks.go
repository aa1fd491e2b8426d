package report

import (
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/record"
	"dlock/ui/internal/text"
)

// A report is made to be shared. This file keeps the IDs of sessions, the email addresses in names, and secrets and
// their hashes out of it.

// masks are those of one report.
type masks struct {
	secrets dialect.NameSecrets
	// numbers stand for the hashes of values. A file does not say which of them can be guessed, so none is shown.
	numbers map[string]int
}

func masksOf(s *record.Summary) masks {
	var keys []string
	for i := range s.Locks {
		keys = append(keys, s.Locks[i].Key)
	}
	for i := range s.Releases {
		keys = append(keys, s.Releases[i].Key)
	}
	return masks{dialect.SecretsInNames(keys...), make(map[string]int)}
}

// value returns what stands for a token that is a hash.
func (m masks) value(token string) (shown string, isHash bool) {
	_, isMasked := dialect.Masked(token)
	if !isMasked && !dialect.IsHashToken(token) {
		return "", false
	}
	if m.numbers[token] == 0 {
		m.numbers[token] = len(m.numbers) + 1
	}
	return "(masked " + strconv.Itoa(m.numbers[token]) + ")", true
}

// sentence masks a text that may quote keys and tokens, and then truncates and escapes it.
func (m masks) sentence(raw string, most int) string {
	words := strings.Split(raw, " ")
	for i, word := range words {
		token := strings.Trim(word, `.,;:()"'`)
		shown, isHash := m.value(token)
		if isHash {
			words[i] = strings.Replace(word, token, shown, 1)
		}
	}
	return inMarkdown(text.CleanMax(m.secrets.MaskSentence(strings.Join(words, " ")), most))
}
