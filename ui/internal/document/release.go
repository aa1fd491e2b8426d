package document

import (
	"bytes"
	"cmp"
	"io"
	"time"

	"dlock/inspect"
	"dlock/inspect/release"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/words"
)

// Attempt is a request to release one token of one key, with its outcome.
type Attempt struct {
	// Release has no more than the lock Before and the Outcome if nothing was sent or
	// rehearsed. Detail then says why.
	words.Release
	Detail string
	// Executed says that the plan was sent or rehearsed.
	Executed bool
	// MayBeData says that the key was skipped because it may not be a lock.
	MayBeData bool
	// NoSuchKey says that no node had the key when it was first read.
	NoSuchKey bool
	Token     string
	ExitCode  int
	// Holder is what the holder command said, if it was asked.
	Holder holder.Answer
	// AuditErr is why there is no line in the audit file.
	AuditErr error
	// Servers are the addresses of the servers that the lock was read from, or the release sent to.
	Servers []string
}

// FullPlan is Plan with its steps. Their commands take kilobytes, so a caller with thousands of
// attempts may set Plan.Steps to nil; they are then planned again from Before and Token.
func (a *Attempt) FullPlan() inspect.Plan { return release.WithSteps(a.Plan, a.Before, a.Token) }

// NotReleased is the outcome when a condition of the command line does not hold.
const NotReleased inspect.Outcome = "not released"

// outcomeWords are the outcomes as scripts read them: one word each, which does not
// change when the sentences for people do.
var outcomeWords = map[inspect.Outcome]string{
	inspect.OutReleased:    "released",
	inspect.OutAlreadyGone: "already-gone",
	inspect.OutChanged:     "owner-changed",
	inspect.OutCameBack:    "came-back",
	inspect.OutRefused:     "refused",
	inspect.OutNotReached:  "not-reached",
	inspect.OutNotSent:     "not-sent",
	NotReleased:            "condition-not-met",
}

// jsonRelease is what `release -o json` prints.
type jsonRelease struct {
	Head
	DryRun   bool          `json:"dry_run"`
	ExitCode int           `json:"exit_code"`
	Results  []jsonAttempt `json:"results"`
}

// jsonAttempt is the result for one token of one key.
type jsonAttempt struct {
	Key
	token
	Owner   *string `json:"owner"`
	Library *string `json:"library"`
	Outcome string  `json:"outcome"`
	Detail  *string `json:"detail"`
	Freed   *bool   `json:"freed"`
	// HeldBy names the current holder of the copies, if that is another client.
	HeldBy   *string           `json:"held_by"`
	TookMS   *int64            `json:"took_ms"`
	ExitCode int               `json:"exit_code"`
	Audit    *string           `json:"audit_error"`
	Warnings []string          `json:"warnings"`
	Nodes    []jsonAttemptNode `json:"nodes"`
	Holder   *HolderAnswer     `json:"holder,omitempty"`
	// Also names what else ends with the holder's session or lease.
	Also       []string `json:"also,omitempty"`
	Reacquired bool     `json:"reacquired,omitempty"`
	Servers    []string `json:"servers,omitempty"`
	DB         int      `json:"db"`
}

type jsonAttemptNode struct {
	Node string `json:"node"`
	Key
	Outcome     string  `json:"outcome"`
	Detail      *string `json:"detail"`
	Command     *string `json:"command"`
	ExpiresInMS *int64  `json:"expires_in_ms"`
}

// WriteRelease prints the outcomes of all attempts of one command. It asks for one at a time, since
// the commands of a large dry run take much memory.
func WriteRelease(w io.Writer, at time.Time, dryRun bool, exitCode, count int, attempt func(int) *Attempt) error {
	var failed error
	empty := jsonRelease{HeadAt(at), dryRun, exitCode, []jsonAttempt{}}
	err := writeWithLocks(w, empty, count, func(t *jsonText, i int) {
		b := bytes.NewBuffer(t.b)
		failed = cmp.Or(failed, Write(b, attempt(i).json(), false))
		t.b = bytes.TrimSpace(b.Bytes())
	})
	return cmp.Or(failed, err)
}

func (a *Attempt) json() jsonAttempt {
	r := jsonAttempt{
		Key:        KeyOf(a.Before.ID.Key),
		Library:    Text(a.Before.Library),
		Outcome:    outcomeWords[a.Outcome],
		Detail:     Text(a.Detail),
		ExitCode:   a.ExitCode,
		Warnings:   []string{},
		Nodes:      []jsonAttemptNode{},
		Also:       Texts(a.Plan.Also),
		Holder:     HolderAnswerOf(a.Holder),
		Reacquired: a.Reacquired,
		Servers:    Texts(a.Servers),
		DB:         a.Before.ID.DB,
	}
	for _, o := range a.Before.Owners {
		// What was typed and is no token of this lock is not repeated: it may
		// be anything.
		if o.Token == a.Token && a.Token != "" {
			r.token = token(KeyOf(o.Token))
			r.Owner = Text(o.Name)
		}
	}
	if a.AuditErr != nil {
		r.Audit = Text(a.AuditErr.Error())
	}
	switch {
	case a.DryRun:
		a.describeDryRun(&r)
	case a.Executed:
		a.describeExecution(&r)
	}
	return r
}

func (a *Attempt) describeDryRun(r *jsonAttempt) {
	r.Outcome = "would-release"
	r.Warnings = Texts(a.Plan.Warnings)
	for _, s := range a.FullPlan().Steps {
		n := jsonAttemptNode{
			Node:        Prose(s.Node),
			Key:         KeyOf(s.Key),
			Outcome:     "nothing-to-send",
			Detail:      Text(s.Why),
			ExpiresInMS: RemainingMS(s.Expiry, a.At),
		}
		if s.Send {
			n.Outcome = "would-send"
			n.Command = Text(s.Command)
		}
		r.Nodes = append(r.Nodes, n)
	}
}

func (a *Attempt) describeExecution(r *jsonAttempt) {
	r.Detail = Text(a.Reserved + a.Rejected)
	r.Warnings = Texts(a.Plan.Warnings)
	if a.Superseded() && a.Change() == inspect.ChangeGainedTTL {
		r.Outcome = outcomeWords[NotReleased]
	}
	r.Freed = Freed(&a.Result)
	r.TookMS = new(a.Took.Milliseconds())
	if a.Superseded() && a.Change().OfList() {
		r.Outcome = outcomeWords[inspect.OutNotSent]
	}
	r.HeldBy = Text(string(words.Voice{}.Others(&a.Release)))
	for _, o := range a.Nodes {
		r.Nodes = append(r.Nodes, jsonAttemptNode{
			Node:        Prose(o.Node),
			Key:         KeyOf(o.Key),
			Outcome:     outcomeWords[o.Outcome],
			Detail:      Text(o.Detail),
			ExpiresInMS: RemainingMS(o.Expiry, a.At),
		})
	}
}

// Freed is whether a release has left the lock free, or nil if that is unknown.
func Freed(r *inspect.Result) *bool {
	if r.Unverified || r.Outcome == inspect.OutNotSent {
		return nil
	}
	return new(r.Freed)
}
