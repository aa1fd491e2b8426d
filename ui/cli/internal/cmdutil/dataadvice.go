package cmdutil

import (
	"slices"
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/ui/internal/mute"
)

// maxAdvisedGlobs keeps the advice on one line of a mail. The next run names the rest.
const maxAdvisedGlobs = 10

// FailedKeys collects the keys for which a check fails. A search may have found data under a name with a lock word.
type FailedKeys struct {
	globs     []string
	hasChosen bool
}

// Add takes a key, and whether it is outside the chosen ones.
func (k *FailedKeys) Add(key string, isOnlyFound bool) {
	k.hasChosen = k.hasChosen || !isOnlyFound
	if k.hasChosen {
		return
	}
	glob := mute.GlobOf(dialect.GroupOf(key))
	if len(k.globs) < maxAdvisedGlobs && !slices.Contains(k.globs, glob) {
		k.globs = append(k.globs, glob)
	}
}

// DataAdvice is a clause with the line of a profile that marks the keys as data. It is "" unless all are outside
// the chosen ones. The line has the globs that are set already, since it replaces them.
func (f *Factory) DataAdvice(k FailedKeys) string {
	if k.hasChosen || len(k.globs) == 0 || f.readsRecording {
		return ""
	}
	var quoted []string
	for _, glob := range slices.Concat(f.Settings.Look.Data, k.globs) {
		quoted = append(quoted, strconv.Quote(glob))
	}
	return "if those keys are not locks, put this line in your profile: data = [" + strings.Join(quoted, ", ") + "]"
}
