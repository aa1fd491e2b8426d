package exported

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"dlock/inspect"
	"dlock/inspect/agecache"
	"dlock/inspect/textfile"
	"dlock/ui/internal/document"
)

// These bound a reply after decompression.
const (
	maxReplyBytes  = 512 << 20
	maxMemberBytes = 8 << 20 // of one lock, or another member
	maxDeployments = 64
	// An element of three bytes can take hundreds in memory. These bound one list of the head, and all together.
	maxListElements = 4 * inspect.MaxStatements
	maxHeadElements = 400_000
	maxDuration     = 10 * 365 * 24 * time.Hour
	// maxSnapshotAge allows for an exporter with a long interval.
	maxSnapshotAge = 5 * time.Minute
	// Servers compare each glob with each key, and older ones take exponential time in the number of stars.
	maxKeyBytes = 1024
	maxStars    = 8
)

// ErrCut says that the connection has ended or broken during the reply.
var ErrCut = errors.New("has ended its reply early; try again")

var (
	errInvalid  = errors.New("sends a reply that is not dlock's /locks; check the address")
	errTooLarge = errors.New("sends more than dlock reads; give it narrower globs")
	errNewer    = errors.New("is of a later version of dlock; upgrade this one")
	errOlder    = errors.New("is older than dlock 0.22.0; upgrade it")
	errGlob     = errors.New("has a glob with too many stars or bytes; shorten it")
)

// Reply is what an exporter knows about each of its deployments.
type Reply struct {
	now func() time.Time
	// sent and received are by this process's clock.
	sent, received time.Time
	deployments    []*Evidence
	locks          int
	// elements counts those of the lists in the head.
	elements int
}

// Evidence is what an exporter knows about one deployment, by this process's clock.
type Evidence struct {
	holds      *agecache.Reported
	groups     inspect.Groups
	statements inspect.Statements
	leaders    agecache.SeenLeaders
	// masked has the statements whose globs are masked, which statements lacks.
	masked inspect.Statements
	// problems is nil if there are none. It is the only field that changes later.
	problems atomic.Pointer[problemList]
	// globs say where the exporter finds locks.
	globs []string
	// firstKeys are those of its worst locks.
	firstKeys []string
	// StuckAfter is the exporter's setting, or zero if it is unknown or does not apply.
	StuckAfter time.Duration
	Sightings  Sightings
	// IsUnconfirmed says that nothing shows whether the servers are the same.
	IsUnconfirmed bool
	// ListsProblems is false for an exporter that is too old for that.
	ListsProblems bool

	// ownStuckAfter is StuckAfter even if that does not apply, and ownGlobs lacks those that were guessed.
	ownStuckAfter time.Duration
	ownGlobs      []string

	isIncomplete    bool
	hasMoreProblems bool

	name string
	// at is the latest possible time of the snapshot, and earliestAt allows for the way of the reply.
	at, earliestAt time.Time
	target         target
	// guessesGlobs says that globs may lack some of the locks. guessed counts those that were added for them.
	guessesGlobs bool
	guessed      int
	// witnesses has the keys of a few holds that other servers would lack, the lasting ones first.
	witnesses []string
	lasting   int
}

// limitedReader ends with errTooLarge.
type limitedReader struct {
	io.Reader
	total, member int64
	// failure is that of the connection or of the decompression, unlike an error in the JSON.
	failure error
}

func (r *limitedReader) Read(b []byte) (int, error) {
	if r.total > maxReplyBytes || r.member > maxMemberBytes {
		return 0, errTooLarge
	}
	n, err := r.Reader.Read(b)
	r.total += int64(n)
	r.member += int64(n)
	if err != nil && err != io.EOF {
		r.failure = err
	}
	return n, err
}

// read keeps one lock in memory at a time.
func (r *Reply) read(body io.Reader) error {
	in := &limitedReader{Reader: body}
	decoder := json.NewDecoder(textfile.Unfinished(in))
	err := r.readHead(decoder)
	for err == nil && decoder.More() {
		in.member = 0
		var j lock
		if err = decoder.Decode(&j); err == nil {
			err = r.add(&j)
		}
	}
	if err == nil {
		err = expect(decoder, ']')
	}

	switch {
	case err == nil, slices.Contains([]error{errTooLarge, errNewer, errOlder, errGlob}, err):
		return err
	case in.failure != nil && errors.Is(err, in.failure) && !errors.Is(err, gzip.ErrHeader):
		return ErrCut
	case len(r.deployments) > 0 && errors.Is(err, io.ErrUnexpectedEOF):
		return ErrCut
	}
	return errInvalid
}

func expect(decoder *json.Decoder, delimiter json.Delim) error {
	t, err := decoder.Token()
	if err == nil && t != delimiter {
		return errInvalid
	}
	return err
}

// readHead reads up to the first lock.
func (r *Reply) readHead(decoder *json.Decoder) error {
	var h head
	members := map[json.Token]any{
		"schema":      &h.Schema,
		"deployments": &h.Deployments,
	}
	if err := expect(decoder, '{'); err != nil {
		return err
	}
	for {
		name, err := decoder.Token()
		if err != nil {
			return err
		}
		if name == "locks" {
			break
		}
		if err := r.decodeMember(decoder, members[name]); err != nil {
			return err
		}
	}

	isOlder := func(d deployment) bool { return d.WatchedMS == nil }
	switch {
	case h.Schema > document.Schema:
		return errNewer
	case h.Schema != document.Schema, len(h.Deployments) > maxDeployments:
		return errInvalid
	case len(h.Deployments) == 0, slices.ContainsFunc(h.Deployments, isOlder):
		return errOlder
	}
	for i := range h.Deployments {
		e, err := r.evidenceOf(&h.Deployments[i])
		if err != nil {
			return err
		}
		r.deployments = append(r.deployments, e)
	}
	return expect(decoder, '[')
}

// decodeMember skips the value if into is nil.
func (r *Reply) decodeMember(decoder *json.Decoder, into any) error {
	var value json.RawMessage
	if err := decoder.Decode(&value); err != nil || into == nil {
		return err
	}
	tokens := json.NewDecoder(bytes.NewReader(value))
	tokens.UseNumber()
	if err := r.countElements(tokens); err != nil {
		return err
	}
	return json.Unmarshal(value, into)
}

// countElements reads one value, and fails as soon as its lists are too long. The decoder has bounded its depth.
func (r *Reply) countElements(tokens *json.Decoder) error {
	first, err := tokens.Token()
	isList := first == json.Delim('[')
	if err != nil || !isList && first != json.Delim('{') {
		return err
	}
	for n := 1; tokens.More(); n++ {
		if isList {
			r.elements++
		}
		if isList && n > maxListElements || r.elements > maxHeadElements {
			return errInvalid
		}
		if err := r.countElements(tokens); err != nil {
			return err
		}
	}
	_, err = tokens.Token()
	return err
}

func (r *Reply) evidenceOf(d *deployment) (*Evidence, error) {
	theirs, err := time.Parse(time.RFC3339Nano, d.At)
	if err != nil || len(d.Target.Nodes) == 0 {
		return nil, errInvalid
	}
	e := &Evidence{name: d.Name, target: d.Target, holds: agecache.NewReported(r.now)}
	e.at = r.received.Add(-duration(d.AgeMS))
	e.earliestAt = r.sent.Add(-duration(d.AgeMS))
	e.leaders.At = e.at
	if duration(d.StuckAfterMS) >= time.Second {
		e.StuckAfter = duration(d.StuckAfterMS)
	}
	if e.statements, e.leaders.Leaders, err = d.Checked(e.at); err != nil {
		return nil, err
	}

	// A masked glob matches no key, so its leader would seem to be missing.
	e.masked = slices.DeleteFunc(slices.Clone(e.statements), func(s inspect.Statement) bool { return !s.IsMasked() })
	e.statements = slices.DeleteFunc(e.statements, inspect.Statement.IsMasked)
	e.Sightings = d.sightings()

	if len(d.Match) > 2*inspect.MaxStatements { // it scans for its statements too
		return nil, errInvalid
	}
	e.takeGlobs(d.Match)
	e.isIncomplete = d.IsIncomplete
	e.ownStuckAfter = e.StuckAfter
	e.ownGlobs = slices.Sorted(slices.Values(e.globs))
	switch {
	case CheckStatements(e.statements) != nil || slices.ContainsFunc(e.globs, isCostly):
		return nil, errGlob
	case d.Groups != nil:
		e.groups, err = agecache.DecodeGroups(d.Groups, theirs, e.at)
	}
	e.takeProblems(d.Problems)
	e.hasMoreProblems = d.HasMore
	return e, err
}

// CheckStatements returns an error if commands would reject the reply of an exporter with these statements.
func CheckStatements(all inspect.Statements) error {
	if slices.ContainsFunc(all, func(s inspect.Statement) bool { return isCostly(s.Glob) }) {
		return fmt.Errorf("a stated glob has more than %d stars or %d bytes; shorten it", maxStars, maxKeyBytes)
	}
	return nil
}

func isCostly(glob string) bool {
	return len(glob) > maxKeyBytes || strings.Count(glob, "*") > maxStars
}

func duration(ms int64) time.Duration {
	return time.Duration(min(max(0, ms), maxDuration.Milliseconds())) * time.Millisecond
}

func (r *Reply) add(j *lock) error {
	r.locks++
	at := slices.IndexFunc(r.deployments, func(e *Evidence) bool { return e.name == j.Deployment })
	if len(r.deployments) == 1 {
		at = 0
	}
	switch {
	case r.locks > agecache.MaxReported:
		return errTooLarge
	case at >= 0:
		r.deployments[at].add(j)
	}
	return nil
}

func (e *Evidence) add(j *lock) {
	h := agecache.ReportedHold{
		Key:    raw(j.Key, j.KeyBytes),
		Token:  raw(j.Holder.Token, j.Holder.TokenBytes),
		Expiry: inspect.Expiry{Never: j.TTLMS == nil},
		Period: duration(j.Lease.PeriodMS),
	}
	if j.TTLMS != nil {
		h.Expiry.At = e.at.Add(duration(*j.TTLMS))
	}
	if j.Lease.RenewedMS != nil {
		h.LastRenewal = e.at.Add(-duration(*j.Lease.RenewedMS))
	}
	isAssumed := j.HeldMS != nil && j.EstimatedMS != nil && *j.HeldMS == *j.EstimatedMS
	if j.HeldMS != nil && !isAssumed {
		h.Since = e.at.Add(-duration(*j.HeldMS))
		h.StartSeen = !j.HeldIsMinimum
	}
	if j.NotBeforeMS != nil {
		h.NotBefore = e.earliestAt.Add(-duration(*j.NotBeforeMS))
	}

	if len(h.Key) <= maxKeyBytes {
		if isComparable(h.Key, h.Token) {
			e.addWitness(h)
		}
		e.addKey(h.Key, inspect.StatusName(cmp.Or(j.Status, string(inspect.StatusHeld))))
	}
	if !e.isOfRedis() && len(j.HoldName) > 0 {
		h.Token = string(j.HoldName)
		h.Key = ""
	}
	if h.Token != "" {
		e.holds.Add(e.at, h)
	}
}
