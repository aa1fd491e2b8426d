package democmd

import (
	"fmt"
	"strings"

	"dlock/demo"
	"dlock/ui/cli/internal/output"
)

// writeVerdict writes what the checker has found. Modes with the same result share a sentence.
func (t results) writeVerdict(b *strings.Builder) {
	var verdicts []string
	modesOf := make(map[string][]string)
	for _, m := range t.Modes {
		verdict := m.verdict()
		if modesOf[verdict] == nil {
			verdicts = append(verdicts, verdict)
		}
		modesOf[verdict] = append(modesOf[verdict], m.Mode)
	}
	b.WriteByte('\n')
	for _, verdict := range verdicts {
		sentence := fmt.Sprintf("Checker's verdict for %s: %s.", strings.Join(modesOf[verdict], ", "), verdict)
		fmt.Fprintf(b, "%s\n", wrapAt(sentence, 2))
	}
}

// verdict names only what was checked: some modes allow overlaps, and some scenarios store nothing.
func (m demoModeJSON) verdict() string {
	if len(m.Broken) > 0 {
		return "BROKEN: " + strings.Join(m.Broken, "; ")
	}
	var findings []string
	info, _ := demo.Mode(m.Mode).Info()
	switch {
	case m.DoubleEntries > 0:
		findings = append(findings,
			"two workers were in one critical section "+output.Count(int(m.DoubleEntries), "time"))
	case info.Excludes && m.Visits+m.Operations > 0:
		findings = append(findings, "no two workers were ever in one critical section")
	}
	switch {
	case m.LostUpdates > 0:
		findings = append(findings, "the database lost "+output.Count(int(m.LostUpdates), "update"))
	case m.Updates > 0:
		findings = append(findings, "no update was lost")
	}
	if len(findings) == 0 {
		return "there was nothing to check"
	}
	return strings.Join(findings, ", and ")
}
