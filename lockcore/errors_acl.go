package lockcore

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dlock/lockcore/node"
)

// A server does not say which key an ACL denies, nor before Redis 7.2 which of a script's commands. The
// client knows the keys, and finds the command in the line of the script that the error names.

const commandDenial = "can't run this command"

// isKeyDenial knows the texts from before and since Redis 7.2.
func isKeyDenial(text string) bool {
	return strings.Contains(text, "one of the keys") || strings.Contains(text, "to access a key")
}

var (
	scriptLine    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`@user_script: ?(\d+)`) })
	scriptCommand = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`redis\.call\('(\w+)'`) })
)

// nameDenied adds the missing permission to the error of a call, if the server has left it out.
func (c *call) nameDenied(err error) error {
	if node.Classify(err) != node.Forbidden {
		return err
	}

	var missing string
	switch text := err.Error(); {
	case strings.Contains(text, commandDenial):
		missing = strings.Join(c.script.commandsAt(text), " or ")
	case isKeyDenial(text) && c.entry != nil:
		missing = c.entry.keyPermission()
	}
	if missing == "" {
		return err
	}

	named := callError(node.Explain(err) + ": " + missing)
	server := node.ServerOf(err)
	if server != "" {
		return &node.ServerError{Addr: server, Err: named}
	}
	return named
}

// countDenied counts the nodes whose ACL has rejected a request.
func countDenied(nodes []NodeError) int {
	denied := 0
	for _, n := range nodes {
		if node.Classify(n.Err) == node.Forbidden {
			denied++
		}
	}
	return denied
}

// recordMarkerReply records whether the node has refused to write its marker, for a reason that waiting does not change.
func (v voter) recordMarkerReply(err error) {
	switch node.Classify(err) {
	case node.Forbidden, node.Refused:
		v.markerRefusal.Store(&err)
	default:
		v.markerRefusal.Store(nil)
	}
}

// unmarkedError is why a node without a marker does not vote. An acquire ends early on such a node, so a
// missing permission shows only in the reply to the script that writes the marker.
func (v voter) unmarkedError() error {
	refusal := v.markerRefusal.Load()
	if refusal != nil {
		return *refusal
	}
	return &QuarantineError{}
}

// commandsAt lists the commands in the line at which the script has failed.
func (s *luaScript) commandsAt(failure string) (commands []string) {
	match := scriptLine().FindStringSubmatch(failure)
	if match == nil {
		return nil
	}
	lines := strings.Split(s.load().source, "\n")
	number, _ := strconv.Atoi(match[1])
	if number < 1 || number > len(lines) {
		return nil
	}
	for _, call := range scriptCommand().FindAllStringSubmatch(lines[number-1], -1) {
		commands = append(commands, call[1])
	}
	return slices.Compact(commands)
}

func (e *entry) keyPermission() string {
	keys := e.keys[:]
	if e.terms.marker != "" {
		keys = append(keys, e.terms.marker)
	}
	return strings.Join(keys, ", ") + "; allow the pattern ~" + patternUnder(e.prefix)
}

// patternUnder is the glob pattern for all keys with a prefix.
func patternUnder(prefix string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(prefix) + "*"
}
