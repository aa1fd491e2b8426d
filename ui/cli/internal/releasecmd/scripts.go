package releasecmd

import (
	"crypto/sha1"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect"
)

// printedScripts has the scripts that a dry run has printed for each node, and their hashes.
type printedScripts map[nodeScript]string

type nodeScript struct{ node, quoted string }

// shortened returns a copy of the attempts for printing, in which each script appears once.
func (printed printedScripts) shortened(attempts []attempt) []attempt {
	attempts = slices.Clone(attempts)
	for i := range attempts {
		if a := &attempts[i]; a.DryRun {
			a.Plan = a.FullPlan()
			printed.shorten(a.Plan.Steps)
		}
	}
	return attempts
}

// shorten replaces EVAL by EVALSHA where the node's script was printed before. The commands
// still work in redis-cli if they are sent in order.
func (printed printedScripts) shorten(steps []inspect.Step) {
	for i := range steps {
		s := &steps[i]
		rest, isEval := strings.CutPrefix(s.Command, "EVAL ")
		quoted, err := strconv.QuotedPrefix(rest)
		if !s.Send || !isEval || err != nil {
			continue
		}
		if hash, again := printed[nodeScript{s.Node, quoted}]; again {
			s.Command = "EVALSHA " + hash + rest[len(quoted):]
		} else if script, err := strconv.Unquote(quoted); err == nil {
			sum := sha1.Sum([]byte(script))
			printed[nodeScript{s.Node, quoted}] = hex.EncodeToString(sum[:])
		}
	}
}
