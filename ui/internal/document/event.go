package document

import (
	"io"

	"dlock/inspect"
)

// jsonEvent is one line of `watch -o jsonl`.
type jsonEvent struct {
	Head
	Deployment string `json:"deployment,omitempty"`
	Event      string `json:"event"`
	Key
	Node *string `json:"node"`
	token
	Owner *string      `json:"owner"`
	Text  *string      `json:"text"`
	Doubt inspect.Flag `json:"doubt,omitempty"`

	Causes   []string      `json:"causes,omitempty"`
	UnseenMS int64         `json:"unseen_ms,omitempty"`
	Previous *jsonPrevious `json:"previous,omitempty"`
	LostOn   []string      `json:"lost_on,omitempty"`
	Failover *jsonFailover `json:"failover,omitempty"`
	Operator string        `json:"operator,omitempty"`

	Status     string `json:"status,omitempty"`
	Comparison string `json:"comparison,omitempty"`

	Other *jsonEvent `json:"other_lock,omitempty"`
}

// otherLockEvent is the kind of the line that wraps the event of a lock outside the chosen keys. A script that selects
// a kind gets no such lock, and one that reads each line finds all the required members.
const otherLockEvent = "other-lock"

type jsonFailover struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// jsonPrevious is the holder before a handover.
type jsonPrevious struct {
	token
	Owner *string `json:"owner"`
}

// WriteEvent prints an event as one line. deployment is "" unless there are several.
func WriteEvent(w io.Writer, deployment string, e *inspect.Event) error {
	out := jsonEvent{
		Head:       HeadAt(e.At),
		Deployment: deployment,
		Event:      string(e.Kind),
		Node:       Text(e.Node),
		Owner:      Text(e.Owner),
		Text:       Text(e.Text),
	}
	if e.Perhaps {
		out.Doubt = inspect.Perhaps
	}
	if e.Key != "" {
		out.Key = KeyOf(e.Key)
	}

	r := e.Why()
	out.token = tokenOrNull(e.Token)
	out.Causes = r.Cause.Names()
	out.UnseenMS = r.Unseen.Milliseconds()
	out.LostOn = Texts(r.LostOn)
	out.Operator = Prose(r.Operator)
	if status, alarm := e.Status(); alarm {
		out.Status = status.String()
		out.Comparison = Prose(r.Comparison)
	}
	if r.From+r.FromToken != "" {
		out.Previous = &jsonPrevious{tokenOrNull(r.FromToken), Text(r.From)}
	}
	if f := r.Failover; f != nil {
		out.Failover = &jsonFailover{Prose(f.From), Prose(f.To)}
	}
	if e.OnlyFound && e.Key != "" {
		return Write(w, jsonEvent{Head: out.Head, Deployment: deployment, Event: otherLockEvent, Other: &out}, false)
	}
	return Write(w, out, false)
}

func tokenOrNull(raw string) token {
	if raw == "" {
		return token{}
	}
	return token(KeyOf(raw))
}
