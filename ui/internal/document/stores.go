package document

import (
	"dlock/inspect"
	"dlock/inspect/dialect"
)

// jsonStore is what only locks of other stores than Redis have.
type jsonStore struct {
	Name    string       `json:"name"`
	Session bool         `json:"while_connected"`
	Release *string      `json:"release"`
	Refusal *string      `json:"refusal"`
	Details []jsonDetail `json:"details"`
}

type jsonDetail struct {
	Label string `json:"label"`
	Text  string `json:"text"`
}

func (t *jsonText) store(l *inspect.Lock) {
	details := valueOf(l.Told)
	t.begin("store", '{')
	t.prose("name", l.Habits.Store.String())
	t.truth("while_connected", l.Habits.Session)
	t.proseOr("release", details.Does)
	t.proseOr("refusal", details.Refusal)
	t.begin("details", '[')
	for _, d := range details.Details {
		t.item()
		t.prose("label", d.Label)
		t.prose("text", d.Text)
		t.end('}')
	}
	t.end(']')
	t.end('}')
}

// addTo completes a lock that was read from a document.
func (j *jsonStore) addTo(l *inspect.Lock) {
	if j == nil {
		return
	}
	l.Habits.Store = dialect.StoreOf(j.Name)
	l.Habits.Session = j.Session
	l.Expiry.Never = l.Expiry.Never || j.Session
	l.Told = &inspect.Told{Does: valueOf(j.Release), Refusal: valueOf(j.Refusal)}
	for _, d := range j.Details {
		l.Told.Details = append(l.Told.Details, inspect.Detail(d))
	}
}
