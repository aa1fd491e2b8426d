package cli

import (
	"time"

	"dlock/inspect"
	"dlock/ui/words"
)

// releaseJSON is what `release -o json` prints. In these types a pointer is a
// value that is not known or does not apply, printed as null.
type releaseJSON struct {
	Schema   int            `json:"schema"`
	At       jsonTime       `json:"at"`
	DryRun   bool           `json:"dry_run"`
	ExitCode int            `json:"exit_code"`
	Results  []releasedJSON `json:"results"`
}

// releasedJSON is what became of one token of one key.
type releasedJSON struct {
	Key      string  `json:"key"`
	KeyB64   *string `json:"key_b64"`
	Token    *string `json:"token"`
	TokenB64 *string `json:"token_b64"`
	Owner    *string `json:"owner"`
	Library  *string `json:"library"`
	Outcome  string  `json:"outcome"`
	Detail   *string `json:"detail"`
	Freed    *bool   `json:"freed"`
	// HeldBy names who has copies now, where that is somebody else.
	HeldBy   *string            `json:"held_by"`
	TookMS   *int64             `json:"took_ms"`
	ExitCode int                `json:"exit_code"`
	Audit    *string            `json:"audit_error"`
	Warnings []string           `json:"warnings"`
	Nodes    []releasedNodeJSON `json:"nodes"`
}

type releasedNodeJSON struct {
	Node        string  `json:"node"`
	Key         string  `json:"key"`
	KeyB64      *string `json:"key_b64"`
	Outcome     string  `json:"outcome"`
	Detail      *string `json:"detail"`
	Command     *string `json:"command"`
	ExpiresInMS *int64  `json:"expires_in_ms"`
}

// The outcomes that only `release -o json` has, and a dry run.
const (
	outcomeWouldRelease = "would-release"
	outcomeWouldSend    = "would-send"
	outcomeNothing      = "nothing-to-send"
	outcomeCondition    = "condition-not-met"
)

// outcomeWord is an outcome as scripts read it: one word, which does not change
// when the sentences for people do.
func outcomeWord(outcome string) string {
	switch outcome {
	case string(inspect.OutReleased):
		return outcomeReleased
	case string(inspect.OutAlreadyGone):
		return "already-gone"
	case string(inspect.OutChanged):
		return "owner-changed"
	case string(inspect.OutCameBack):
		return "came-back"
	case string(inspect.OutRefused):
		return outcomeRefused
	case string(inspect.OutNotReached):
		return "not-reached"
	case string(inspect.OutNotSent):
		return "not-sent"
	case notReleased:
		return outcomeCondition
	}
	return outcome
}

func newReleased(at time.Time, dryRun bool, code int, results []ended) releaseJSON {
	doc := releaseJSON{Schema: jsonSchema, At: jsonTime(at), DryRun: dryRun, ExitCode: code, Results: make([]releasedJSON, 0, len(results))}
	for _, e := range results {
		one := e.json
		one.ExitCode = e.code
		if e.recorded != nil {
			one.Audit = orNull(textForJSON(e.recorded.Error()))
		}
		doc.Results = append(doc.Results, one)
	}
	return doc
}

// newReleasedItem is an item of which nothing has been sent.
func newReleasedItem(it item, outcome, detail string) releasedJSON {
	r := releasedJSON{
		Library: orNull(textForJSON(it.lock.Library)), Outcome: outcome, Detail: orNull(textForJSON(detail)),
		Warnings: []string{}, Nodes: []releasedNodeJSON{},
	}
	r.Key, r.KeyB64 = bytesForJSON(it.lock.ID.Key)
	for _, o := range it.lock.Owners {
		// What was typed and is no token of this lock is not repeated: it may
		// be anything.
		if o.Token == it.token && it.token != "" {
			token, b64 := bytesForJSON(it.token)
			r.Token, r.TokenB64, r.Owner = &token, b64, orNull(textForJSON(o.Name))
		}
	}
	return r
}

// newReleasedResult is a plan that was carried out, or would have been.
func newReleasedResult(it item, res *words.Release) releasedJSON {
	if res.DryRun {
		r := newReleasedItem(it, outcomeWouldRelease, "")
		r.Warnings = texts(res.Plan.Warnings)
		for _, s := range res.Plan.Steps {
			n := releasedNodeJSON{Node: textForJSON(s.Node), Outcome: outcomeNothing, Detail: orNull(textForJSON(s.Why)), ExpiresInMS: remainingMS(s.Expiry, res.At)}
			if s.Send {
				n.Outcome, n.Command = outcomeWouldSend, orNull(textForJSON(s.Command))
			}
			n.Key, n.KeyB64 = bytesForJSON(s.Key)
			r.Nodes = append(r.Nodes, n)
		}
		return r
	}
	r := newReleasedItem(it, outcomeWord(string(res.Outcome)), res.Reserved)
	r.Freed, r.TookMS, r.Warnings = new(res.Freed), new(millis(res.Took)), texts(res.Plan.Warnings)
	r.HeldBy = orNull(textForJSON(string(words.Voice{}.Others(res))))
	for _, o := range res.Nodes {
		n := releasedNodeJSON{Node: textForJSON(o.Node), Outcome: outcomeWord(string(o.Outcome)), Detail: orNull(textForJSON(o.Detail)), ExpiresInMS: remainingMS(o.Expiry, res.At)}
		n.Key, n.KeyB64 = bytesForJSON(o.Key)
		r.Nodes = append(r.Nodes, n)
	}
	return r
}
