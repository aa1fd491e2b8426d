package record

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"dlock/inspect"
)

// Schema is the version of the format, the only one that is read. Members may be
// added to lines under one number; none changes its meaning.
const Schema = 3

// formatName is how a recording says what it is.
const formatName = "recording"

// ErrNoRecording is returned for a file that does not begin as a recording does.
var ErrNoRecording = errors.New("not a dlock recording")

// header is the first line of a file, and of each run that was appended to it.
type header struct {
	Dlock   string    `json:"dlock"`
	Schema  int       `json:"schema"`
	At      time.Time `json:"at"`
	Version string    `json:"version"`
	// Began is when the recording did, if there were older files of it than this
	// one; it stands in the first line of a file only.
	Began  time.Time     `json:"began,omitzero"`
	Target *headerTarget `json:"target"`
}

// headerTarget names the deployment; an address carries no user name and no
// password.
type headerTarget struct {
	Topology string       `json:"topology"`
	Quorum   int          `json:"quorum"`
	Nodes    []headerNode `json:"nodes"`
}

type headerNode struct {
	Name string `json:"name"`
	Addr string `json:"addr"`
}

// headerLine is what stands before the first key frame. began is when the
// recording did, if there were older files of it than this one, else zero.
func headerLine(s *inspect.Snapshot, version string, began time.Time) ([]byte, error) {
	h := header{Began: began.UTC().Truncate(time.Millisecond), Dlock: formatName, Schema: Schema, At: s.At.UTC().Truncate(time.Millisecond), Version: version,
		Target: &headerTarget{Topology: string(s.Target.Topology), Quorum: s.Target.Quorum, Nodes: []headerNode{}}}
	for _, n := range s.Target.Nodes {
		h.Target.Nodes = append(h.Target.Nodes, headerNode{n.Name, n.Addr})
	}
	b, err := json.Marshal(h)
	return append(b, '\n'), err
}

var headerStart = []byte(`{"dlock":`)

// begins is when the recording began that a file is of.
func (h *header) begins() time.Time {
	if h.Began.IsZero() {
		return h.At
	}
	return h.Began
}

// readHeader reads a line that may be a header; ok is false for one that is not.
func readHeader(b []byte) (h header, ok bool, err error) {
	if !bytes.HasPrefix(b, headerStart) {
		return h, false, nil
	}
	var says struct {
		Dlock  string `json:"dlock"`
		Schema int    `json:"schema"`
	}
	if json.Unmarshal(b, &says) != nil || says.Dlock != formatName || says.Schema == 0 {
		return h, false, nil
	}
	if says.Schema != Schema {
		return h, true, fmt.Errorf("it was recorded in format %d and this dlock reads format %d; use the dlock version that recorded it", says.Schema, Schema)
	}
	_ = json.Unmarshal(b, &h) // what cannot be read of the rest is not known
	return h, true, nil
}
