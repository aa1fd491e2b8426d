package node

import (
	"regexp"
	"strings"
	"sync"
)

// A server wraps the error that ends a script: Redis since 7.0 and Valkey say behind
// it where the script failed, older ones and embedded nodes before it. Either tells a
// person nothing, and the latter hides the error's code.
var (
	scriptTrace = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\.? script: (?:[0-9a-f]{40}, )?on @user_script:[0-9]+\.?$`)
	})
	scriptFrame = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^ERR (?:Error running script \(call to f_[0-9a-f]{40}\): |` +
			`@?user_script: ?(?:[0-9]+: )?)+-?`)
	})
)

// unscripted is what a server said of a command, also where a script has sent it.
func unscripted(text string) string {
	if frame := scriptFrame().FindString(text); frame != "" {
		text = strings.TrimSuffix(text[len(frame):], ".")
	}
	return scriptTrace().ReplaceAllLiteralString(text, "")
}
