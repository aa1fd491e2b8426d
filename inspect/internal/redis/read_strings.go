package redis

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
)

// queryValues reads the strings, in as many round trips as their size needs. GETRANGE fetches only
// enough to see that a value is longer than any token. GET is the fallback if GETRANGE is rejected.
func (srv *server) queryValues(ctx context.Context, c *cost, questions []*question) error {
	rest := make([]*question, 0, len(questions))
	for _, q := range questions {
		_, wasCollection := collections[q.Before.Reading.Type()]
		if wasCollection && q.Before.Content() == evidence.Legible && !q.typeChanged {
			q.collection = q.Before.Reading.Type()
			continue
		}
		if q.early || q.collection != "" {
			continue
		}
		rest = append(rest, q)
	}

	for len(rest) > 0 {
		command := "GETRANGE"
		if !srv.allowed(command) {
			command = "GET"
		}
		n := min(srv.batchSize(command), len(rest))
		if err := srv.queryValue(ctx, c, command, rest[:n]); err != nil {
			return err
		}
		asked := rest[:n]
		rest = rest[n:]
		if command != "GET" && !srv.allowed(command) {
			for _, q := range asked {
				if q.Sample.Presence == evidence.Present && q.Sample.Content() == evidence.Unread {
					q.value = nil
					q.untyped = false
					rest = append(rest, q)
				}
			}
		}
	}
	return nil
}

func (srv *server) queryValue(ctx context.Context, c *cost, command string, questions []*question) error {
	b := srv.batch()
	allowed := srv.allowed(command)
	b.cmds = make([]redis.Cmder, 0, len(questions))
	for _, q := range questions {
		srv.queryIdle(b, q)
		switch {
		case !allowed:
		case command == "GET":
			q.get = b.ask(ctx, "get", q.Key)
		default:
			q.value = q.first.later
			q.value.SetErr(nil)
			b.add(q.value)
		}
	}

	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		// The replies may have been too large for the timeout.
		srv.recordReplySizes(command, batchBytes*len(questions), len(questions))
		return err
	}

	at := b.trip(sent, received)
	clock := srv.nodeTime(received)
	bytes := 0
	for _, q := range questions {
		if !q.Sample.IdleAsked {
			srv.readIdle(q, at)
		}
		cmd := q.value
		if cmd == nil {
			cmd = q.get
		}
		if cmd != nil {
			value, err := cmd.Text()
			bytes += srv.readValue(q, command, value, err, at, clock)
		} else {
			q.untyped = true
			srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: command + ": " + srv.refusal(command)}, "", at)
		}
	}
	srv.recordReplySizes(command, bytes, len(questions))
	return nil
}

// queryIdle adds OBJECT IDLETIME to the batch, for a key whose value is about to be read. It does nothing if this poll
// has already queried the key's idle time.
func (srv *server) queryIdle(b *batch, q *question) {
	if q.idle == nil && !q.plain && srv.allowed("OBJECT") {
		q.queryIdle(b)
	}
}

func (q *question) queryIdle(b *batch) {
	q.idle = q.first.idle
	b.add(q.idle)
}

// readValue parses the reply to GETRANGE or GET, and returns its length. clock is the server's time.
func (srv *server) readValue(q *question, command, value string, err error, at *evidence.Trip, clock time.Time) int {
	s := &q.Sample
	switch {
	case nilReply(err):
		q.markMissing(at)
		return 0
	case node.Classify(err) == node.Moved:
		q.moved = err
		srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: commandError(command, err), Elsewhere: true}, "", at)
	case node.Classify(err) == node.WrongType:
		q.untyped = true
		srv.keep(q, &evidence.Reading{Content: evidence.Foreign, Err: evidence.WhyNoString}, "", at)
	case err != nil:
		srv.recordRejection(command, err)
		q.untyped = true
		srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: commandError(command, err)}, "", at)
		s.Barred = node.Classify(err) == node.Forbidden && !refusesCommand(err)
	case len(value) > dialect.MaxToken:
		srv.keep(q, &evidence.Reading{Content: evidence.Foreign, Err: evidence.WhyLongValue}, "string", at)
	default:
		e := dialect.Text(q.Key, value)
		e.NodeTime = clock
		srv.keepEntry(q, e, at)
	}
	return len(value)
}

// markMissing records that a key has expired or was deleted after its TTL was read. The sample's time is extended to
// the round trip that showed this. Otherwise an expiry between the two round trips would look like a release before the
// expiry.
func (q *question) markMissing(at *evidence.Trip) {
	q.Sample.Presence = evidence.Absent
	q.Sample.Asked = &evidence.Trip{Sent: q.Sample.Sent(), Received: at.Received}
}

// keepEntry decodes a key's content and stores the reading in the key's sample. If the previous sample, or another
// server's reading (q.Twin), has the same content, it reuses that reading instead of decoding again.
func (srv *server) keepEntry(q *question, e dialect.Entry, at *evidence.Trip) {
	q.Sample.Read = at
	q.Sample.Barred = false
	q.decoded = false
	staysString := e.Type == "string" && q.Before.Content() == evidence.Legible && q.Before.Reading.Type() == "string"
	if staysString && q.Before.Reading.Entry().Value == e.Value {
		q.Sample.Reading = q.Before.Reading
		return
	}
	if q.Twin.Is(e) {
		q.Sample.Reading = q.Twin
		return
	}
	q.Sample.Reading = evidence.Decode(e, srv.of.libraries)
	q.decoded = true
}

// keep stores r in the sample of a key whose content was not read. r has only the reason, such as a value that is too
// large.
func (srv *server) keep(q *question, r *evidence.Reading, kind string, at *evidence.Trip) {
	r.Recognise(dialect.Entry{Key: q.Key, Type: kind}, srv.of.libraries)
	q.Sample.Read = at
	q.Sample.Reading = r
}

// nodeTime converts a local time to the server's clock. It is zero if that is unknown.
func (srv *server) nodeTime(at time.Time) time.Time {
	clock := srv.known().Clock
	if !clock.Known {
		return time.Time{}
	}
	return at.Round(0).Add(clock.Offset())
}

// queryKind reads the type of keys that are not strings. It also sends GET where GETRANGE has returned
// "", which can mean an empty value or a missing key.
func (srv *server) queryKind(ctx context.Context, c *cost, questions []*question) error {
	b := srv.batch()
	for _, q := range questions {
		s := &q.Sample
		if s.Presence != evidence.Present || q.collection != "" {
			continue
		}
		empty := s.Content() == evidence.Legible && s.Reading.Entry().Value == ""
		sentGetRange := q.value != nil || q.early
		if sentGetRange && empty && srv.allowed("GET") {
			q.get = b.ask(ctx, "get", q.Key)
		} else {
			q.get = nil
		}
		if q.untyped && srv.allowed("TYPE") {
			q.kind = b.ask(ctx, "type", q.Key)
		}
	}

	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		return err
	}
	at := b.trip(sent, received)
	for _, q := range questions {
		srv.readKind(q, at)
	}
	return nil
}

func (srv *server) readKind(q *question, at *evidence.Trip) {
	s := &q.Sample
	if s.Presence != evidence.Present {
		return
	}
	if q.kind != nil {
		kind, err := q.kind.Text()
		_, collection := collections[kind]
		switch {
		case err != nil:
			srv.recordRejection("TYPE", err)
		case kind == "none":
			q.markMissing(at)
			return
		case collection:
			q.collection = kind
			srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: s.Err()}, kind, at)
			return
		case kind != "string":
			srv.keep(q, &evidence.Reading{Content: evidence.Foreign}, kind, at)
			return
		default:
			srv.keep(q, &evidence.Reading{Content: s.Content(), Err: s.Err()}, kind, at)
		}
	}
	if q.untyped && s.Content() == evidence.Foreign && !srv.allowed("TYPE") {
		srv.keep(q, &evidence.Reading{
			Content: evidence.Foreign,
			Err:     "the key is not a string, and the server rejects TYPE, which dlock needs to read it",
		}, "", at)
	}
	if q.get != nil && s.Content() != evidence.Foreign {
		value, err := q.get.Text()
		srv.readValue(q, "GET", value, err, at, srv.nodeTime(at.Received))
	}
}

const (
	// batchBytes is the target size of one round trip's replies, so that large values cause no timeout.
	batchBytes = 256 << 10
	// maxWholeValues is how many values of unbounded size are fetched at once.
	maxWholeValues = 16
)

// replySize is the recent history of one command's replies.
type replySize struct {
	size int // average bytes per reply
	last int // how many replies to the command the last round trip had
}

// batchSize is how many values to read in one round trip, given the size of recent values. A reply to GET can have any
// size, so the batches of GET start with a single value, and at most double each time.
func (srv *server) batchSize(command string) int {
	srv.mu.Lock()
	defer srv.mu.Unlock()
	f, ok := srv.sizes[command]
	most := chunk
	if command == "GET" {
		most = min(maxWholeValues, max(1, 2*f.last))
	}
	if !ok {
		return most
	}
	return max(1, min(most, batchBytes/max(1, f.size)))
}

// recordReplySizes updates the average size of replies. It rises at once and falls gradually.
func (srv *server) recordReplySizes(command string, bytes, answers int) {
	if answers == 0 {
		return
	}
	mean := bytes / answers
	srv.mu.Lock()
	defer srv.mu.Unlock()
	if srv.sizes == nil {
		srv.sizes = make(map[string]replySize)
	}
	if f, ok := srv.sizes[command]; ok {
		mean = max(mean, (f.size+mean)/2)
	}
	srv.sizes[command] = replySize{size: mean, last: answers}
}
