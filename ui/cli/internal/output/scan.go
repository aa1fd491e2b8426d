package output

import (
	"fmt"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// GlobList returns the globs of a scan, separated by spaces. A scan that finds its own may have dozens.
func GlobList(scan inspect.Progress) (globs text.Safe) {
	const most = 6
	for _, g := range scan.Match[:min(len(scan.Match), most)] {
		globs = words.Join(" ", globs, text.Argument(g))
	}
	if more := len(scan.Match) - most; more > 0 {
		globs += " and " + words.Number(more) + " more"
	}
	return globs
}

// ScanScope says which names a scan was about, and what it left out.
func ScanScope(scan inspect.Progress) text.Safe {
	names := GlobList(scan)
	if words.AllKeys(scan) {
		names = "all keys"
	} else if scan.BeyondMatch {
		names += " and some other names"
	}
	return words.Join("; ", "scanned "+names, words.ShowsOthers(scan, "--all"), words.Unread(scan))
}

// CountLocks is "36 locks (plus 1 possible lock)", counted as in the live view.
func CountLocks(locks []*inspect.Lock) string {
	var rows words.Rows
	for _, l := range locks {
		rows.Add(l, 1)
	}
	if rows.Possible > 0 {
		return Count(rows.Locks, "lock") + " (plus " + Count(rows.Possible, "possible lock") + ")"
	}
	return Count(rows.Locks, "lock")
}

// QuorumWarnings are what a list of healthy rows does not show: that no new lock can be taken,
// and that locks have no vote to spare.
func QuorumWarnings(s *inspect.Snapshot) (blocked, margin string) {
	i := slices.IndexFunc(s.Findings, func(f inspect.NodeFinding) bool { return f.ID == evidence.FindingBareQuorum })
	if i >= 0 {
		margin = strings.TrimSuffix(string(words.Prose(s.Findings[i].Text)), ".")
	}
	return string(words.NoNewLocks(s)), margin
}

// NodesNeeded returns "1 is needed" or "3 are needed".
func NodesNeeded(nodes int) string {
	return fmt.Sprintf("%d %s needed", nodes, words.Verb(nodes, "is", "are"))
}
