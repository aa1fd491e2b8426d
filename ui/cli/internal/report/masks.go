package report

import (
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/inspect/record"
	"dlock/ui/cli/internal/shared"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// A report is made to be shared, and a recording has exact names and values. This file writes all that comes from
// outside, and takes only what package shared has masked.

// masks are those of one report.
type masks struct {
	summary *record.Summary
	// numbers stand for the hashes of values. A file does not say which of them can be guessed, so none is shown.
	numbers map[string]int
}

func masksOf(s *record.Summary) masks { return masks{s, make(map[string]int)} }

func (m masks) lock(key string) *shared.Lock { return shared.LockOf(m.summary.Target.Store, key) }

// withHolders is for a finding, which can quote any holder or waiter of its lock.
func (m masks) withHolders(key string) *shared.Lock {
	masked := m.lock(key)
	for _, l := range m.summary.Locks {
		if l.Key != key {
			continue
		}
		masked.Holder(l.Longest.Token, l.Longest.Owner)
		for _, h := range l.Holds {
			masked.Holder(h.Token, h.Owner)
		}
	}
	for _, h := range m.summary.Stuck {
		if h.Key != key {
			continue
		}
		masked.Holder(h.Token, h.Owner)
		for _, w := range h.Queued {
			masked.Holder(w.Token, w.Owner)
		}
	}
	for _, w := range m.summary.Waits {
		if w.Key != key {
			continue
		}
		for _, h := range w.Waiters {
			masked.Holder(h.Token, h.Owner)
		}
	}
	return masked
}

// value returns what stands for a token that is a hash.
func (m masks) value(token string) (shown string, isHash bool) {
	if !dialect.IsHash(token) {
		return "", false
	}
	if m.numbers[token] == 0 {
		m.numbers[token] = len(m.numbers) + 1
	}
	return "(masked " + strconv.Itoa(m.numbers[token]) + ")", true
}

// sentence numbers the hashes in a text, and then truncates and escapes it.
func (m masks) sentence(masked shared.Text, most int) string {
	parts := strings.Split(masked.String(), " ")
	for i, word := range parts {
		token := strings.Trim(word, `.,;:()"'`)
		shown, isHash := m.value(token)
		if strings.Contains(word, ")") { // the sentence has its own parentheses
			shown = strings.Trim(shown, "()")
		}
		if isHash {
			parts[i] = strings.Replace(word, token, shown, 1)
		}
	}
	return escape(text.CleanMax(strings.Join(parts, " "), most))
}

// prose is what an operator, a server or dlock itself has said about a key, or about none if that is "".
func (r report) prose(key, raw string) string {
	return r.masks.sentence(r.masks.lock(key).FreeText(raw), 300)
}

// holdOutcome may have the note of an earlier version, which can quote a client.
func holdOutcome(key string, h record.Hold) string {
	masked := shared.LockOf(dialect.Redis, key)
	masked.Holder(h.Token, h.Owner)
	return inMarkdown(masked.Sentence(string(words.HoldOutcome(ending(h)))))
}

// own is for dlock's words and the names of nodes.
func own(s text.Safe) string { return escape(s) }

// inMarkdown escapes untrusted text, so that nothing in it is markup.
func inMarkdown(t shared.Text) string { return escape(text.Clean(t.String())) }

func escape(s text.Safe) string { return markupEscaper.Replace(string(s)) }

var markupEscaper = strings.NewReplacer(
	"://", `\://`, // no link
	"<", "&lt;", ">", "&gt;", "&", "&amp;",
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "|", `\|`, "~", `\~`, "$", `\$`,
)

func keyInMarkdown(key string) string { return asCode(shared.Name(key)) }

// groupOf is what a report calls the group of a key. Groups that have one label count as one.
func groupOf(s *record.Summary, key string) shared.Text { return shared.Group(key, s.GroupOf(key)) }

// asCode is a name as it is printed elsewhere.
func asCode(name shared.Text) string {
	shown := string(text.Argument(name.String()))
	if len(shown) > 200 {
		shown = string(text.CleanMax(name.String(), 200))
	}
	ticks := "`"
	for strings.Contains(shown, ticks) {
		ticks += "`"
	}
	if len(ticks) > 1 {
		shown = " " + shown + " "
	}
	return ticks + strings.ReplaceAll(shown, "|", `\|`) + ticks
}

// who is the name of a client of a key, or else its labelled token: a bare value such as 1 reads as a count.
func (r report) who(key, owner, token string) string {
	return r.label(r.masks.lock(key).Holder(token, owner))
}

func (r report) label(h shared.Holder) string {
	if h == (shared.Holder{}) {
		return "unknown"
	}
	if h.Name.String() == "" {
		number, isHash := r.masks.value(h.Token.String())
		if isHash {
			return "value " + number
		}
	}
	const longest = 200
	return escape(text.Fitter{}.Truncate(h.Describe().Label(lockdesc.Format{}), longest))
}

// client is who within a sentence.
func (r report) client(key, owner, token string) string {
	h := r.masks.lock(key).Holder(token, owner)
	switch {
	case h.Describe().IsKnown():
		return r.label(h)
	case token == "":
		return "an unknown client"
	}
	return "a client with " + r.label(h)
}
