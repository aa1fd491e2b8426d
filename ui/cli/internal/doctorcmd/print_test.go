package doctorcmd

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/output"
)

func TestProblemsComeFirstAndEachOnce(t *testing.T) {
	d := diagnosis{Snapshot: clitest.Snapshot(3, nil)}
	for _, name := range []string{"n1", "n2", "n3"} {
		f := inspect.Finding{ID: evidence.FindingNoPersistence, Severity: inspect.Medium, Text: name + " has no AOF."}
		f.Advice = "Enable it."
		d.found = append(d.found, finding{Finding: f, nodes: []string{name}})
		for _, o := range optional[:3] {
			d.features = append(d.features, feature{Node: name, Name: o.name, State: available})
		}
	}
	d.features[1].State = denied

	parts := []string{
		"n1 has no AOF. Also affects n2 and n3.\n  Enable it.\n\nNODE", "features\n  CONFIG: denied on n1",
		"available on n1 n2 n3: INFO, OBJECT\n", "1 medium",
	}
	for _, width := range []int{0, 80} {
		pg := &output.Page{Options: output.Options{Width: width}}
		writeDiagnosis(pg, d)
		rest := pg.String()
		for _, part := range parts {
			_, after, found := strings.Cut(rest, part)
			if !found {
				t.Fatalf("at width %d, %q is missing or out of order in:\n%s", width, part, pg.String())
			}
			rest = after
		}
	}
}

func TestTheRiskOfDegradedLocksIsStatedOnce(t *testing.T) {
	for _, c := range []struct {
		width, locks int
		hasSum       bool
	}{{80, 0, true}, {80, 1, false}, {80, maxAlike, false}, {80, maxAlike + 1, true}, {0, 1, false}} {
		sum := inspect.Finding{ID: evidence.FindingBareQuorum, Severity: inspect.Medium}
		d := diagnosis{Snapshot: clitest.Snapshot(3, nil), found: []finding{{Finding: sum, nodes: []string{"n1", "n2"}}}}
		for range c.locks {
			f := inspect.Finding{ID: evidence.FindingDegraded, Severity: inspect.Medium, Text: "At risk."}
			d.found = append(d.found, finding{Finding: f, lock: &inspect.ID{Key: "lock:a"}})
		}
		pg := &output.Page{Options: output.Options{Width: c.width}}
		writeDiagnosis(pg, d)
		out := pg.String()
		if strings.Contains(out, sum.ID) != c.hasSum || strings.Count(out, "At risk.") != min(c.locks, maxAlike) {
			t.Errorf("%+v:\n%s", c, out)
		}
	}
}

func TestTheScopeSaysWhichOtherNamesWereChecked(t *testing.T) {
	globs := []string{"lock:*"}
	for want, scan := range map[string]inspect.Progress{
		"also checked the other keys that are named like locks\n":     {},
		`also checked the other names with "lock", but the server is`: {Unsampled: true},
		"--all searches for them\n":                                   {Unsampled: true, Unsurveyed: true},
	} {
		scan.Match = globs
		scan.Chosen = globs
		pg := &output.Page{}
		writeScope(pg, diagnosis{Snapshot: inspect.Snapshot{Scan: scan}})
		if !strings.Contains(pg.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, pg.String())
		}
	}
}
