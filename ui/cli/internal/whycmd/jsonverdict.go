package whycmd

import (
	"slices"

	"dlock/inspect"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// This file has the verdicts in JSON. Each has the sentence, the evidence and the steps that print.go prints.

type jsonVerdict struct {
	document.Key
	DB      int    `json:"db"`
	Status  string `json:"status"`
	Problem bool   `json:"problem"`
	Text    string `json:"text"`
	Kind    string `json:"kind,omitempty"` // of a suspect
	// Cause is set if the evidence and the steps are about another lock.
	Cause    *document.Key `json:"cause,omitempty"`
	Evidence []jsonFact    `json:"evidence,omitempty"`
	Figures  *jsonFigures  `json:"figures,omitempty"`
	jsonSteps
	TokenCommands []text.Safe `json:"token_commands,omitempty"`
	Row           *jsonRow    `json:"row,omitempty"`
}

func newVerdict(s *diagnosis.Survey, w diagnosis.Writer, c diagnosis.Case) jsonVerdict {
	return verdictOf(s, w, c, w.Explain(c))
}

func verdictOf(s *diagnosis.Survey, w diagnosis.Writer, c diagnosis.Case, answer diagnosis.Answer) jsonVerdict {
	warning := diagnosis.Step{Advice: s.TwoHoldersWarning(c.Lock, w.Voice)}
	return jsonVerdict{
		Key:           document.KeyOf(c.Lock.ID.Key),
		Status:        c.Status.String(),
		Problem:       hasProblem(s, c),
		Text:          string(answer.Sentence),
		Evidence:      newEvidence(answer),
		Figures:       newFigures(w, c),
		jsonSteps:     newSteps(append([]diagnosis.Step{warning}, answer.Steps...)...),
		TokenCommands: w.TokenReleases(c, answer),
	}
}

func hasProblem(s *diagnosis.Survey, c diagnosis.Case) bool {
	return s.IsProblem(c) || c.IsOnlyDegraded() || s.TwoHoldersWarning(c.Lock, words.Voice{}) != ""
}

// addVerdicts adds that on the named key, and then those on the other locks with a problem.
func (doc *jsonAnswer) addVerdicts(s *diagnosis.Survey, w diagnosis.Writer) {
	if s.Asked != nil {
		doc.Verdicts = append(doc.Verdicts, askedVerdict(s, w))
	}
	if s.IsAmbiguous() {
		for _, c := range s.Matches {
			doc.Matches = append(doc.Matches, newVerdict(s, w, c))
		}
	} else if s.Literal != nil {
		doc.Matches = slices.Clone(doc.Verdicts)
	}

	isOneOfSeveral := make(map[*diagnosis.Case]bool)
	for _, alike := range s.Alike(s.Problems) {
		for _, c := range alike {
			isOneOfSeveral[c] = len(alike) > 1
		}
	}
	shared := s.SharedDegraded()
	isShared := make(map[*diagnosis.Case]bool)
	for _, c := range shared {
		isShared[c] = true
	}
	for _, c := range slices.Concat(s.Problems, s.Degraded) {
		isAsked := s.Asked != nil && c.Lock == s.Asked.Lock
		if !isAsked && !isShared[c] {
			own := w
			own.Several = w.Several || isOneOfSeveral[c]
			doc.Verdicts = append(doc.Verdicts, newVerdict(s, own, *c))
		}
		for _, f := range c.Lock.Findings {
			doc.Findings = append(doc.Findings, output.JSONFinding{
				Finding: document.FindingOf(f),
				Nodes:   []string{},
				Key:     document.KeyOf(c.Lock.ID.Key),
			})
		}
	}
	if len(shared) > 0 {
		doc.Verdicts = append(doc.Verdicts, sharedVerdict(w, shared))
	}
}

// sharedVerdict stands for many degraded locks, and has the key of the first. The findings name them all.
func sharedVerdict(w diagnosis.Writer, degraded []*diagnosis.Case) jsonVerdict {
	first := degraded[0]
	return jsonVerdict{
		Key:       document.KeyOf(first.Lock.ID.Key),
		Status:    first.Status.String(),
		Problem:   true,
		Text:      string(diagnosis.DegradedSentence(degraded, w.Voice)),
		jsonSteps: newSteps(diagnosis.Step{Advice: diagnosis.DegradedAdviceFor(degraded)}),
	}
}

// askedVerdict is the whole answer about the named key, or about the lock that it stands for.
func askedVerdict(s *diagnosis.Survey, w diagnosis.Writer) jsonVerdict {
	if s.IsAmbiguous() {
		return ambiguousVerdict(s, w)
	}
	answer := w.Explain(*s.Cause)
	answer.Sentence = words.Join(" ", s.CauseSentence(w.Voice), answer.Sentence)
	answer.Steps = s.WithSameName(w, answer.Steps)
	traced := s.TracedCommands(w.Voice)
	if traced != "" {
		answer.Evidence = append(answer.Evidence, diagnosis.Fact{Topic: diagnosis.AboutTraced, Text: traced})
	}

	// A key that has its leader is not to blame for the others that the same statement lacks.
	lacksLeader := len(s.MissingLeaders) > 0 && (s.Asked.Lock.State == inspect.Expired || s.Asked.Standing == inspect.Lapsed)
	if lacksLeader {
		answer = withMissingLeader(s, w, answer)
	}
	answer.Steps = append(answer.Steps, afterMissingKey(s, w), s.OtherKeys(w))

	v := verdictOf(s, w, *s.Cause, answer)
	v.Key = document.KeyOf(s.Asked.Lock.ID.Key)
	v.Status = s.Asked.Status.String()
	v.Problem = hasProblem(s, *s.Asked) || lacksLeader && s.LacksLeaderForLong()
	if s.Cause != s.Asked {
		v.Cause = new(document.KeyOf(s.Cause.Lock.ID.Key))
	}
	return v
}

// withMissingLeader begins the answer about a key with that about its leader.
func withMissingLeader(s *diagnosis.Survey, w diagnosis.Writer, own diagnosis.Answer) diagnosis.Answer {
	leader := s.ExplainLeader(w, s.MissingLeaders[0])
	if s.IsOnlyMissingLeader() {
		return leader
	}
	own.Sentence = words.Join(" ", leader.Sentence, own.Sentence)
	if len(s.Problems) == 0 {
		own.Steps = append(leader.Steps, own.Steps...)
	}
	return own
}

// ambiguousVerdict is about a name that several locks have. Those are in matches.
func ambiguousVerdict(s *diagnosis.Survey, w diagnosis.Writer) jsonVerdict {
	list := s.MatchList(w)
	var keys text.Safe
	for _, row := range list.Rows {
		keys = words.Join(", ", keys, row.Key)
	}
	list.Step.Advice = "" // it refers to this document
	return jsonVerdict{
		Key:       document.KeyOf(s.Asked.Lock.ID.Key),
		Status:    s.Asked.Status.String(),
		Problem:   hasProblem(s, *s.Asked),
		Text:      string(words.Join(" ", list.Title, keys)),
		jsonSteps: newSteps(list.Step, s.OtherKeys(w)),
	}
}
