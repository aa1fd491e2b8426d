package output

import (
	"fmt"
	"slices"
	"strings"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/words"
)

// GlobList returns the globs of a scan, separated by spaces.
func GlobList(scan inspect.Progress) (globs text.Safe) {
	for _, g := range scan.Match {
		globs = words.Join(" ", globs, text.Argument(g))
	}
	return globs
}

// ScanScope says which names a scan was about, and what it left out.
func ScanScope(scan inspect.Progress) text.Safe {
	names := GlobList(scan)
	if words.AllKeys(scan) {
		names = "all keys"
	}
	return words.Join("; ", "scanned "+names, words.ShowsOthers(scan, "--all"), words.Unread(scan))
}

// CountUnsure counts the rows that may be data.
func CountUnsure(locks []*inspect.Lock) (n int) {
	for _, l := range locks {
		if !l.Sure() {
			n++
		}
	}
	return n
}

// QuorumWarnings are what a list of healthy rows does not show: that no new lock can be taken,
// and that locks have no vote to spare.
func QuorumWarnings(s *inspect.Snapshot) (blocked, margin string) {
	if i := slices.IndexFunc(s.Findings, func(f inspect.NodeFinding) bool { return f.ID == "bare-quorum" }); i >= 0 {
		margin = strings.TrimSuffix(string(words.Prose(s.Findings[i].Text)), ".")
	}
	return string(words.NoNewLocks(s)), margin
}

// NodesNeeded returns "1 is needed" or "3 are needed".
func NodesNeeded(nodes int) string {
	if nodes == 1 {
		return "1 is needed"
	}
	return fmt.Sprintf("%d are needed", nodes)
}
