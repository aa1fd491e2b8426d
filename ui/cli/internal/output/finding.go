package output

import "dlock/ui/internal/document"

// JSONFinding is a finding about nodes (all of them if there are none named),
// or about a lock where Key is not null.
type JSONFinding struct {
	Deployment string `json:"deployment,omitempty"`
	document.Finding
	Nodes []string `json:"nodes"`
	document.Key
	document.OtherLock
}
