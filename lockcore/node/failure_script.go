package node

import (
	"regexp"
	"strings"
	"sync"
)

// A server adds to a script's error where the script failed. Redis since 7.0 and Valkey append that (scriptTrace),
// while older servers and embedded nodes put it in front (scriptFrame).
// Neither helps a user, and the text in front also hides the error's code.
var (
	scriptTrace = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\.? script: (?:[0-9a-f]{40}, )?on @user_script:[0-9]+\.?$`)
	})
	scriptFrame = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^ERR (?:Error running script \(call to f_[0-9a-f]{40}\): |` +
			`@?user_script: ?(?:[0-9]+: )?)+-?`)
	})
)

// unscripted returns a server's error without the text that says where a script failed.
func unscripted(text string) string {
	if frame := scriptFrame().FindString(text); frame != "" {
		text = strings.TrimSuffix(text[len(frame):], ".")
	}
	return scriptTrace().ReplaceAllLiteralString(text, "")
}
