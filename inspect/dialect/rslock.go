package dialect

import (
	"strings"
	"unicode/utf8"
)

// rslock is hexcowboy/rslock for Rust: 20 random bytes as they are.
type rslock struct{ text }

// repeats: a name that Java or Python has serialized may be as long.
func (rslock) repeats(token string) bool {
	return strings.HasPrefix(token, "\xac\xed") || strings.HasPrefix(token, "\x80") && strings.HasSuffix(token, ".")
}

func (rslock) Name() string { return "rslock" }

func (rslock) naming() Naming { return NamedByApplication }

func (rslock) Recognise(e Entry) (Decoded, bool) {
	if v := e.text(); len(v) != 20 || utf8.ValidString(v) {
		return Decoded{}, false
	}
	return mutex(e, Possible, Holder{}), true
}
