package cli

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"dlock/inspect"
	"dlock/ui/text"
)

// jsonSchema is the version of the JSON output. Fields may be added under one
// number; none is renamed or changes its meaning.
const jsonSchema = 1

// jsonDocument is what `ls -o json` and `get -o json` print. In all of these
// types a pointer is a value that may be unknown, printed as null.
type jsonDocument struct {
	Schema   int        `json:"schema"`
	At       jsonTime   `json:"at"`
	Complete bool       `json:"complete"`
	Target   jsonTarget `json:"target"`
	Locks    []jsonLock `json:"locks"`
}

type jsonTarget struct {
	Topology string            `json:"topology"`
	Quorum   int               `json:"quorum"`
	Nodes    []jsonNode        `json:"nodes"`
	Findings []jsonNodeFinding `json:"findings"`
}

type jsonNode struct {
	Name          string  `json:"name"`
	Addr          string  `json:"addr"`
	State         string  `json:"state"`
	Error         *string `json:"error"`
	Role          *string `json:"role"`
	Version       *string `json:"version"`
	RTTMicros     *int64  `json:"rtt_us"`
	ClockOffsetMS *int64  `json:"clock_offset_ms"`
	Locks         *int    `json:"locks"`
	// Denied lists the commands that the node does not permit this user.
	Denied []string `json:"denied"`
}

type jsonLock struct {
	Key           string         `json:"key"`
	KeyB64        *string        `json:"key_b64"`
	Resource      string         `json:"resource"`
	Library       string         `json:"library"`
	Kind          *string        `json:"kind"`
	Type          *string        `json:"type"`
	State         string         `json:"state"`
	Flags         []string       `json:"flags"`
	Holder        *jsonHolder    `json:"holder"`
	Votes         jsonVotes      `json:"votes"`
	TTLMS         *int64         `json:"ttl_ms"`
	ValidMS       *int64         `json:"valid_ms"`
	HeldMS        *int64         `json:"held_ms"`
	HeldIsMinimum *bool          `json:"held_is_minimum"`
	Renewals      *int           `json:"renewals"`
	Fence         *int64         `json:"fence"`
	Waiters       *int           `json:"waiters"`
	IdleMS        *int64         `json:"idle_ms"`
	Nodes         []jsonLockNode `json:"nodes"`
	Findings      []jsonFinding  `json:"findings"`

	// Owners are all tokens that nodes store, whether or not one has a
	// quorum; Holder is the first where that is a holder.
	Owners      []jsonOwner     `json:"owners"`
	Shared      bool            `json:"shared"`
	Candidates  []string        `json:"candidates"`
	Confidence  *string         `json:"confidence"`
	WaiterList  []jsonWaiter    `json:"waiter_list"`
	CompanionOf *jsonKey        `json:"companion_of"`
	Companions  []jsonCompanion `json:"companions"`
}

type jsonHolder struct {
	Token    string    `json:"token"`
	TokenB64 *string   `json:"token_b64"`
	Owner    *string   `json:"owner"`
	Host     *string   `json:"host"`
	PID      *int      `json:"pid"`
	Since    *jsonTime `json:"since"`
	Count    *int      `json:"count"`
}

type jsonOwner struct {
	jsonHolder
	Thread *string   `json:"thread"`
	Mode   *string   `json:"mode"`
	Until  *jsonTime `json:"until"`
	Holds  bool      `json:"holds"`
	TTLMS  *int64    `json:"ttl_ms"`
	Nodes  []string  `json:"nodes"`
}

type jsonWaiter struct {
	Token    string    `json:"token"`
	TokenB64 *string   `json:"token_b64"`
	Owner    *string   `json:"owner"`
	Since    *jsonTime `json:"since"`
	Until    *jsonTime `json:"until"`
}

type jsonKey struct {
	Key    string  `json:"key"`
	KeyB64 *string `json:"key_b64"`
}

type jsonCompanion struct {
	jsonKey
	Role string  `json:"role"`
	Type *string `json:"type"`
}

type jsonVotes struct {
	Need        int `json:"need"`
	Agree       int `json:"agree"`
	Of          int `json:"of"`
	Unreachable int `json:"unreachable"`
}

type jsonLockNode struct {
	Node     string  `json:"node"`
	State    string  `json:"state"`
	Token    *string `json:"token"`
	TokenB64 *string `json:"token_b64"`
	TTLMS    *int64  `json:"ttl_ms"`
}

type jsonFinding struct {
	ID       string `json:"id"`
	Severity string `json:"severity"`
	Text     string `json:"text"`
	Advice   string `json:"advice"`
}

// jsonNodeFinding is about some nodes, or about all if Nodes is empty.
type jsonNodeFinding struct {
	jsonFinding
	Nodes []string `json:"nodes"`
}

// jsonTime prints RFC 3339 in UTC with milliseconds.
type jsonTime time.Time

func (t jsonTime) MarshalJSON() ([]byte, error) { return appendMoment(nil, time.Time(t)), nil }

// bytesForJSON returns a string that JSON can carry: the bytes themselves when
// they are valid UTF-8, else their quoted form and, beside it, their base64.
func bytesForJSON(raw string) (value string, b64 *string) {
	if utf8.ValidString(raw) {
		return raw, nil
	}
	return string(text.Argument(raw)), new(base64.StdEncoding.EncodeToString([]byte(raw)))
}

// textForJSON is for prose that may have bytes of a server in it.
func textForJSON(raw string) string {
	if utf8.ValidString(raw) {
		return raw
	}
	return string(text.Clean(raw))
}

// orNull turns a zero value into null, for fields whose zero means "not known".
func orNull[T comparable](v T) *T {
	var zero T
	if v == zero {
		return nil
	}
	return &v
}

func maybeNull[T, U any](m inspect.Maybe[T], convert func(T) U) *U {
	if !m.Known {
		return nil
	}
	return new(convert(m.Value))
}

func same[T any](v T) T { return v }

func millis(d time.Duration) int64 { return d.Milliseconds() }

// newDocument is a document without locks.
func newDocument(s inspect.Snapshot) jsonDocument {
	return jsonDocument{Schema: jsonSchema, At: jsonTime(s.At), Complete: s.Complete, Target: newTarget(s), Locks: []jsonLock{}}
}

func newTarget(s inspect.Snapshot) jsonTarget {
	t := s.Target
	out := jsonTarget{
		Topology: string(t.Topology), Quorum: t.Quorum,
		Nodes: make([]jsonNode, 0, len(t.Nodes)), Findings: make([]jsonNodeFinding, 0, len(s.Findings)),
	}
	for _, f := range s.Findings {
		out.Findings = append(out.Findings, jsonNodeFinding{newFinding(f.Finding), texts(f.Nodes)})
	}
	for _, n := range t.Nodes {
		state := n.State
		if state == inspect.NodePending {
			// Whoever parses this has four words to expect, and a node
			// that has not answered yet is not up.
			state = inspect.NodeDown
		}
		out.Nodes = append(out.Nodes, jsonNode{
			Name:          n.Name,
			Addr:          n.Addr,
			State:         string(state),
			Error:         orNull(textForJSON(n.Error)),
			Role:          orNull(textForJSON(n.Role)),
			Version:       orNull(textForJSON(n.Version)),
			RTTMicros:     maybeNull(n.RTT, time.Duration.Microseconds),
			ClockOffsetMS: maybeNull(n.ClockOffset, millis),
			Locks:         maybeNull(n.Locks, same[int]),
			Denied:        texts(n.Denied),
		})
	}
	return out
}

func newFinding(f inspect.Finding) jsonFinding {
	return jsonFinding{ID: f.ID, Severity: string(f.Severity), Text: textForJSON(f.Text), Advice: textForJSON(f.Advice)}
}

// texts is a list for JSON, empty rather than null.
func texts(raw []string) []string {
	out := make([]string, 0, len(raw))
	for _, s := range raw {
		out = append(out, textForJSON(s))
	}
	return out
}

func remainingMS(e inspect.Expiry, now time.Time) *int64 {
	left, known := e.Remaining(now)
	if !known {
		return nil
	}
	return new(millis(left))
}

// writeJSON prints one value, indented or as one line.
func writeJSON(w io.Writer, v any, indent bool) error {
	var b bytes.Buffer
	encode := json.NewEncoder(&b)
	encode.SetEscapeHTML(false)
	if indent {
		encode.SetIndent("", "  ")
	}
	if err := encode.Encode(v); err != nil {
		return err
	}
	_, err := w.Write(escapeUnprintable(b.Bytes()))
	return err
}

// writeDocument prints a document lock by lock, since a lock takes many times as
// much memory as JSON.
func writeDocument(w io.Writer, s inspect.Snapshot) error {
	const none = "[]\n}\n" // what a document without locks ends with
	out := bufio.NewWriterSize(w, 64<<10)
	var b strings.Builder
	if err := writeJSON(&b, newDocument(s), true); err != nil {
		return err
	}
	out.WriteString(strings.TrimSuffix(b.String(), none))
	between := "[\n    "
	var one jsonText
	var indented bytes.Buffer
	for _, l := range s.Locks {
		out.WriteString(between)
		between = ",\n    "
		one.b = one.b[:0]
		one.lock(l, s.At)
		indented.Reset()
		if err := json.Indent(&indented, one.b, "    ", "  "); err != nil {
			return err
		}
		out.Write(indented.Bytes())
	}
	if len(s.Locks) > 0 {
		out.WriteString("\n  ]\n}\n")
	} else {
		out.WriteString(none)
	}
	return out.Flush()
}

// writeLines prints a line for each lock.
func writeLines(w io.Writer, s inspect.Snapshot) error {
	const enough = 64 << 10
	t := jsonText{b: make([]byte, 0, enough+enough/4)}
	for _, l := range s.Locks {
		t.lock(l, s.At)
		t.b = append(t.b, '\n')
		if len(t.b) >= enough {
			if _, err := w.Write(t.b); err != nil {
				return err
			}
			t.b = t.b[:0]
		}
	}
	_, err := w.Write(t.b)
	return err
}

// escapeUnprintable writes what a terminal would act upon or hide (C1
// controls, bidi and format characters, …) as \u escapes, which mean the same
// to a JSON parser. Outside of strings JSON has only ASCII, so the whole text
// can be treated alike.
func escapeUnprintable(s []byte) []byte {
	if !slices.ContainsFunc(s, func(c byte) bool { return c >= 0x7f }) {
		return s // nearly always
	}
	out := make([]byte, 0, len(s))
	for _, r := range string(s) {
		switch {
		case r < 0x7f || r > 0x7f && unicode.IsPrint(r):
			out = utf8.AppendRune(out, r)
		case r > 0xffff:
			hi, lo := utf16.EncodeRune(r)
			out = fmt.Appendf(out, `\u%04x\u%04x`, hi, lo)
		default:
			out = fmt.Appendf(out, `\u%04x`, r)
		}
	}
	return out
}

// answerName is a node's answer in the words of the JSON output. These are fewer: a
// node that was not asked yet counts as unreachable, and a replica, on which no
// lock can be taken, as denied.
func answerName(a inspect.Answer) string {
	switch a {
	case inspect.AnswerPending:
		a = inspect.AnswerUnreachable
	case inspect.AnswerReplica:
		a = inspect.AnswerDenied
	}
	return string(a)
}
