package whycmd

import (
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/words"
)

// jsonReach has the members about the servers that were traced. Most answers have none.
type jsonReach struct {
	TracedNodes    []string   `json:"traced_nodes,omitempty"`
	UncheckedNodes []string   `json:"unchecked_nodes,omitempty"`
	SkippedNodes   []jsonSkip `json:"skipped_nodes,omitempty"`
	StalledByTrace []string   `json:"stalled_by_trace,omitempty"`
}

type jsonSkip struct {
	document.Key
	Hosts       []string `json:"hosts"`
	Reached     []string `json:"reached"`
	Missed      []string `json:"missed"`
	LacksQuorum bool     `json:"lacks_quorum"`
	OtherHosts  []string `json:"other_hosts"`
	Text        string   `json:"text"`
	Advice      string   `json:"advice"`
}

func newReach(s *diagnosis.Survey, v words.Voice) jsonReach {
	out := jsonReach{TracedNodes: document.Texts(s.TracedNodes()), UncheckedNodes: document.Texts(s.UncheckedNodes())}
	for _, srv := range s.StalledByTrace {
		out.StalledByTrace = append(out.StalledByTrace, document.Prose(srv.Addr))
	}
	for _, k := range s.Skipped {
		for _, skip := range k.Skips {
			out.SkippedNodes = append(out.SkippedNodes, jsonSkip{
				Key:         document.KeyOf(k.Lock.ID.Key),
				Hosts:       document.Texts(skip.Hosts),
				Reached:     document.Texts(skip.Reached),
				Missed:      document.Texts(skip.Missed),
				LacksQuorum: k.Stops(skip),
				OtherHosts:  document.Texts(skip.OtherHosts),
				Text:        string(k.Statement(v.Key(k.Lock.ID.Key))),
				Advice:      string(k.Advice()),
			})
		}
	}
	return out
}
