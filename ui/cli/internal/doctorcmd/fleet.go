package doctorcmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
)

// jsonDiagnoses is what `doctor -o json` prints of several deployments.
type jsonDiagnoses struct {
	document.Several[jsonExamined]
	Findings []output.JSONFinding `json:"findings"`
}

type jsonExamined struct {
	document.Deployment
	Scan       jsonScan           `json:"scan"`
	Probe      *jsonProbe         `json:"probe"`
	Features   []feature          `json:"features,omitempty"`
	Costs      []watchCost        `json:"costs,omitempty"`
	Statements []statementMatches `json:"statements,omitempty"`
}

// printDiagnoses prints the diagnosis of each deployment, the worst first.
func printDiagnoses(f *cmdutil.Factory, all []diagnosis, ends []error) error {
	rank := func(i int) int {
		switch {
		case ends[i] != nil:
			return -1
		case len(all[i].found) == 0:
			return inspect.Low.Rank() + 1
		}
		return all[i].found[0].Severity.Rank()
	}
	order := make([]int, len(all))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return rank(a) - rank(b) })
	pg := f.NewPage(f.Stdout)
	for _, i := range order {
		pg.DeploymentHeading(f.Deployments()[i].Deployment)
		if ends[i] == nil {
			writeDiagnosis(pg, all[i])
		} else {
			pg.Table(nodeTable(all[i].Snapshot))
			pg.Line("\nnot checked")
		}
	}
	return pg.Print(f.Stdout)
}

func newDiagnoses(f *cmdutil.Factory, all []diagnosis) jsonDiagnoses {
	parts := make([]document.Part, len(all))
	for i, d := range f.Fleet {
		parts[i] = document.Part{Deployment: d.Deployment, Snapshot: all[i].Snapshot}
	}
	findings := []output.JSONFinding{}
	head := document.SeveralOf(parts, func(i int, d document.Deployment) jsonExamined {
		one := newDiagnosis(f.Fleet[i], all[i])
		findings = append(findings, one.Findings...)
		return jsonExamined{d, one.Scan, one.Probe, one.Features, one.Costs, one.Statements}
	})
	slices.SortStableFunc(findings, func(a, b output.JSONFinding) int {
		return inspect.Severity(a.Severity).Rank() - inspect.Severity(b.Severity).Rank()
	})
	return jsonDiagnoses{head, findings}
}
