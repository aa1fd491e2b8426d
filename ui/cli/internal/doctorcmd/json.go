package doctorcmd

import (
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/document"
)

// jsonDiagnosis is what `doctor -o json` prints.
type jsonDiagnosis struct {
	document.Head
	Complete   bool                 `json:"complete"`
	Target     document.Target      `json:"target"`
	Scan       jsonScan             `json:"scan"`
	Findings   []output.JSONFinding `json:"findings"`
	Probe      *jsonProbe           `json:"probe"`
	Features   []feature            `json:"features,omitempty"`
	Costs      []watchCost          `json:"costs,omitempty"`
	Exporter   *exporterCheck       `json:"exporter,omitempty"`
	Statements []statementMatches   `json:"statements,omitempty"`
}

// jsonScan is which names were looked at. Others is null where they were not counted.
type jsonScan struct {
	Match  []string `json:"match"`
	Others *int     `json:"others"`
	Unread int      `json:"unread"`
}

func newDiagnosis(f *cmdutil.Factory, of diagnosis) jsonDiagnosis {
	s := of.Snapshot
	found := of.found
	pr := of.probe
	d := jsonDiagnosis{
		Head:       document.HeadAt(s.At),
		Complete:   s.Complete,
		Features:   of.features,
		Costs:      of.costs,
		Exporter:   of.exporter,
		Statements: matchStatements(&s),
		Target:     document.TargetOf(s),
		Findings:   make([]output.JSONFinding, 0, len(found)),
		Scan:       jsonScan{Match: document.Texts(s.Scan.Match), Unread: s.Scan.Unread},
	}
	if f.Settings.Look.Survey && !s.Scan.Unsurveyed {
		d.Scan.Others = &s.Scan.Others
	}
	// Without a chosen lock, the others are all that a script can mean.
	hasChosen := hasChosenLock(s)
	for _, a := range found {
		one := output.JSONFinding{
			Deployment: f.Deployment,
			Finding:    document.FindingOf(a.Finding),
			Nodes:      document.Texts(a.nodes),
		}
		if a.lock != nil {
			one.Key, one.OtherLock = document.SubjectOf(a.lock.Key, hasChosen && s.Scan.OnlyFound(a.lock.Key))
		}
		d.Findings = append(d.Findings, one)
	}
	if pr != nil {
		d.Probe = pr.json()
	}
	return d
}
