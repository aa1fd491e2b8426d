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
}

// WriteEvent prints an event as one line. deployment is "" unless there are several.
func WriteEvent(w io.Writer, deployment string, e *inspect.Event) error {
	out := jsonEvent{Head: HeadAt(e.At), Deployment: deployment, Event: string(e.Kind), Node: Text(e.Node), Owner: Text(e.Owner), Text: Text(e.Text)}
	if e.Perhaps {
		out.Doubt = inspect.Perhaps
	}
	if e.Key != "" {
		out.Key = KeyOf(e.Key)
	}
	if e.Token != "" {
		out.token = token(KeyOf(e.Token))
	}
	return Write(w, out, false)
}
