package node

import (
	"regexp"
	"strings"
	"sync"
)

// When a script fails, the server adds the script's hash and line number to the error. Redis since 7.0 and Valkey put
// them at the end (scriptTrace), while older servers and embedded nodes put them in front (scriptFrame). They do not
// help a user, and in front they also hide the error's code, such as NOPERM.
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
