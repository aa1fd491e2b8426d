package doctorcmd

import (
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/document"
)

// jsonDiagnosis is what `doctor -o json` prints.
type jsonDiagnosis struct {
	document.Head
	Complete bool            `json:"complete"`
	Target   document.Target `json:"target"`
	Scan     jsonScan        `json:"scan"`
	Findings []JSONFinding   `json:"findings"`
	Probe    *jsonProbe      `json:"probe"`
	Features []feature       `json:"features,omitempty"`
	Costs    []watchCost     `json:"costs,omitempty"`
}

// jsonScan is which names were looked at. Others is null where they were not counted.
type jsonScan struct {
	Match  []string `json:"match"`
	Others *int     `json:"others"`
	Unread int      `json:"unread"`
}

// JSONFinding is a finding about nodes (all of them if there are none named),
// or about a lock where Key is not null.
type JSONFinding struct {
	Deployment string `json:"deployment,omitempty"`
	document.Finding
	Nodes []string `json:"nodes"`
	document.Key
}

func newDiagnosis(f *cmdutil.Factory, of diagnosis) jsonDiagnosis {
	s := of.Snapshot
	found := of.found
	pr := of.probe
	d := jsonDiagnosis{
		Head:     document.HeadAt(s.At),
		Complete: s.Complete,
		Features: of.features,
		Costs:    of.costs,
		Target:   document.TargetOf(s),
		Findings: make([]JSONFinding, 0, len(found)),
		Scan:     jsonScan{Match: document.Texts(s.Scan.Match), Unread: s.Scan.Unread},
	}
	if f.Settings.Look.Survey && !s.Scan.Unsurveyed {
		d.Scan.Others = &s.Scan.Others
	}
	for _, a := range found {
		one := JSONFinding{
			Deployment: f.Deployment,
			Finding:    document.FindingOf(a.Finding),
			Nodes:      document.Texts(a.nodes),
		}
		if a.lock != nil {
			one.Key = document.KeyOf(a.lock.Key)
		}
		d.Findings = append(d.Findings, one)
	}
	if pr != nil {
		d.Probe = pr.json()
	}
	return d
}
