package document

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"dlock/inspect"
	"dlock/inspect/textfile"
)

// valueMost bounds what is in memory of a document at a time: a lock, or another member.
const valueMost = 256 << 20

var (
	errNoDocument = errors.New("this is neither a recording nor the output of dlock ls -o json")
	errCut        = errors.New("the file ends in the middle of a document")
	errLines      = errors.New("it contains individual locks or events (as in -o jsonl or the audit log), not a full snapshot; " +
		"save one with dlock ls -o json or --record")
	errLock = errors.New("a lock has no key or an unrecognized state")
	errTime = errors.New("a timestamp is not in the format 2026-03-14T12:30:05Z")
)

// walk goes through one document, whose members may have any order.
type walk struct {
	*json.Decoder
	text   io.ReaderAt
	offset int64
	room   io.LimitedReader
	value  int64 // where the value begins that was read last

	member  string // the one being read, if it is known
	schema  int
	single  Deployment
	several []Deployment
}

func newWalk(text io.ReaderAt, offset int64) *walk {
	w := &walk{text: text, offset: offset}
	// encoding/json would replace invalid bytes, and so change a key.
	valid := transform.NewReader(bufio.NewReaderSize(textfile.From(text, offset), 16<<10), encoding.UTF8Validator)
	w.room = io.LimitedReader{R: valid, N: valueMost}
	w.Decoder = json.NewDecoder(textfile.Unfinished(&w.room))
	return w
}

func (w *walk) decode(into any) error {
	w.More() // passes over white space
	w.room.N = valueMost
	w.value = w.InputOffset()
	return w.Decode(into)
}

func (w *walk) token() (json.Token, error) {
	t, err := w.Token()
	w.value = w.InputOffset()
	return t, err
}

// lockTaker gets a lock, and whether it is one of other_locks.
type lockTaker func(j *jsonLock, onlyFound bool) error

// document reads the head, and hands each lock to take. Without take locks are passed over.
func (w *walk) document(take lockTaker) error {
	known := map[string]any{
		"schema":      &w.schema,
		"at":          &w.single.At,
		"complete":    &w.single.Complete,
		"target":      &w.single.Target,
		"statements":  &w.single.Statements,
		"leaders":     &w.single.Leaders,
		"deployments": &w.several,
	}
	listed := false
	line := false
	_, err := w.token()
	for err == nil && w.More() {
		var t json.Token
		if t, err = w.token(); err != nil {
			break
		}
		switch name, _ := t.(string); {
		case name == "locks":
			w.member = name
			listed = true
			err = w.locks(take, false)
		case name == "other_locks":
			w.member = name
			err = w.locks(take, true)
		case known[name] != nil:
			w.member = name
			err = w.decode(known[name])
		default:
			line = line || name == "key" || name == "other_lock"
			err = w.decode(new(json.RawMessage))
		}
	}

	if err == nil {
		_, err = w.token()
	}
	switch {
	case w.schema > Schema:
		return fmt.Errorf("it was written by another version of dlock, in schema %d; this one reads schema %d",
			w.schema, Schema)
	case line && !listed:
		return errLines
	case err != nil:
		return err
	case !listed:
		return errNoDocument
	case w.schema != Schema || time.Time(w.single.At).IsZero():
		return errors.New(`it is missing "schema" or "at", which dlock ls -o json prints before the locks`)
	}
	return nil
}

func (w *walk) locks(take lockTaker, onlyFound bool) error {
	if t, err := w.token(); err != nil {
		return err
	} else if t != json.Delim('[') {
		return errNoDocument
	}
	var passed json.RawMessage
	for w.More() {
		var err error
		if take == nil {
			err = w.decode(&passed)
		} else {
			err = w.lock(take, onlyFound)
		}
		if err != nil {
			return err
		}
	}
	_, err := w.token()
	return err
}

// lock refuses states that are not known, since such a lock would pass for healthy.
func (w *walk) lock(take lockTaker, onlyFound bool) error {
	var j jsonLock
	if err := w.decode(&j); err != nil {
		return err
	}
	states := []inspect.State{inspect.Held, inspect.Split, inspect.Partial, inspect.Unknown, inspect.Expired}
	answers := []inspect.Answer{
		inspect.AnswerHeld, inspect.AnswerOther, inspect.AnswerFree, inspect.AnswerUnreachable,
		inspect.AnswerDenied, inspect.AnswerPending, inspect.AnswerReplica,
	}
	hasUnknownAnswer := slices.ContainsFunc(j.Nodes, func(n jsonLockNode) bool {
		return !slices.Contains(answers, inspect.Answer(n.State))
	})
	if j.Value == nil || !slices.Contains(states, inspect.State(j.State)) || hasUnknownAnswer {
		return errLock
	}
	return take(&j, onlyFound)
}

// explain words a fault, and repeats nothing of the file.
func (w *walk) explain(err error) error {
	_, syntax := errors.AsType[*json.SyntaxError](err)
	switch kind, mistyped := errors.AsType[*json.UnmarshalTypeError](err); {
	case w.room.N == 0:
		err = fmt.Errorf("a value is larger than %d MiB", valueMost>>20)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errCut
	case errors.Is(err, encoding.ErrInvalidUTF8):
		err = textfile.ErrEncoding
	case syntax:
		err = errors.New("invalid JSON")
	case mistyped:
		field := strings.TrimSuffix(w.member+"."+kind.Field, ".")
		err = fmt.Errorf("%s has the wrong type, such as 1.0 or \"1\" instead of 1", field)
	case !errors.Is(err, errLock) && !errors.Is(err, errTime):
		return err
	}

	line := 1
	for in := bufio.NewReader(io.NewSectionReader(w.text, 0, w.offset+w.value)); ; {
		if _, end := in.ReadSlice('\n'); end == nil {
			line++
		} else if !errors.Is(end, bufio.ErrBufferFull) {
			return fmt.Errorf("at or shortly after line %d: %w", line, err)
		}
	}
}
