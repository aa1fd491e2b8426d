package whycmd

import (
	"dlock/inspect"
	"dlock/ui/cli/internal/doctorcmd"
	"dlock/ui/document"
	"dlock/ui/words"
)

// jsonAnswer is described by docs/why.schema.json.
type jsonAnswer struct {
	document.Head
	Complete  bool                    `json:"complete"`
	ElapsedMS int64                   `json:"elapsed_ms"`
	TracedMS  int64                   `json:"traced_ms"`
	Checked   int                     `json:"checked"`
	Verdicts  []jsonVerdict           `json:"verdicts"`
	Findings  []doctorcmd.JSONFinding `json:"findings"`
}

type jsonVerdict struct {
	document.Key
	Status   string   `json:"status"`
	Problem  bool     `json:"problem"`
	Text     string   `json:"text"`
	Advice   string   `json:"advice"`
	Commands []string `json:"commands"`
}

func newDocument(s *survey, options []string) jsonAnswer {
	doc := jsonAnswer{
		Head: document.HeadAt(s.At), Complete: s.scanned() && !s.hasNodeTrouble() && !s.interrupted, Checked: s.checked(),
		ElapsedMS: s.elapsed().Milliseconds(), TracedMS: s.sampled().Milliseconds(), Verdicts: []jsonVerdict{}, Findings: []doctorcmd.JSONFinding{},
	}
	for _, f := range s.blockers {
		doc.Findings = append(doc.Findings, doctorcmd.JSONFinding{Finding: document.FindingOf(f.Finding), Nodes: document.Texts(f.Nodes)})
	}
	locks := s.problems
	if s.asked != nil && (len(locks) == 0 || locks[0] != s.asked) {
		locks = append([]*inspect.Lock{s.asked}, locks...)
	}
	for _, l := range locks {
		c, key := s.subject(l, words.Voice{}, options), document.KeyOf(l.ID.Key)
		next := c.next()
		v := jsonVerdict{
			Key: key, Status: c.status.String(), Problem: s.isProblem(l), Text: string(c.verdict()), Advice: string(next.advice), Commands: []string{},
		}
		for _, command := range next.commands {
			v.Commands = append(v.Commands, string(command))
		}
		doc.Verdicts = append(doc.Verdicts, v)
		for _, f := range l.Findings {
			if v.Problem {
				doc.Findings = append(doc.Findings, doctorcmd.JSONFinding{Finding: document.FindingOf(f), Nodes: []string{}, Key: key})
			}
		}
	}
	return doc
}
