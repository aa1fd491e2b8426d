package redis

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

const (
	// chunk is how many keys are read in one round trip.
	chunk = 500
	// A poll of at most maxDetailedKeys keys also reads idle times and companions. A larger poll does so only for about
	// that many of its keys.
	maxDetailedKeys = 2000
	// A poll of at most fewKeys keys reads the idle time of each key, even without a sign of waiters.
	fewKeys = 200
	// A lock whose TTL is at least blockingTTL may block clients for long. Even in a poll of more than maxDetailedKeys
	// keys, its idle time is therefore read to detect waiters, but only once in checkOneIn polls on average.
	blockingTTL, checkOneIn = time.Minute, 16
	// forbiddenAge is how long a denied key is not retried. Each attempt adds to the server's ACL log.
	forbiddenAge = 30 * time.Second
	// maxTTL caps a TTL, so that arithmetic on it cannot overflow.
	maxTTL = 100 * 365 * 24 * time.Hour
	// maxIdleSeconds is a day short of the 194 days at which idle times wrap around. After the server's clock is set
	// back, the keys that were used most recently report nearly that much.
	maxIdleSeconds = 1<<24 - 24*60*60
)

// question is the state of one key during the round trips of a request.
type question struct {
	*store.Question
	keys int // the number of keys in the poll

	first                                 *firstCommands
	idle                                  *redis.Cmd
	value, get, kind, size, memory, items *redis.Cmd

	lastTouch time.Time // when the key was last accessed, computed from its idle time
	read      bool      // the value is to be read
	// idleIsOptional says that the idle time is read only to detect waiting clients. It is then left out of the sample
	// if it shows no new access, see idleSinceOwnRead.
	idleIsOptional bool
	// hasItsTurn applies to a lock that no user is looking at. Most polls read only the TTL of such a lock. hasItsTurn
	// is true in the occasional poll that also reads its idle time, to detect waiting clients.
	hasItsTurn  bool
	untyped     bool // the key is not known to be a string, so TYPE is to be sent
	typeChanged bool
	// collection is "hash", "set", "zset", "list" or "". length and bytes are its size, -1 if unknown.
	collection    string
	length, bytes int64
	extras        extraQueries
	idleIsRecent  bool  // the idle time was not queried, since Before has a recent enough value
	plain         bool  // only the key's TTL and value are read, and not its idle time
	once          bool  // the caller reads the key for a one-time result and does not poll, see sampleOptions.once
	early         bool  // the value is read in the same round trip as the TTL
	decoded       bool  // the value was just decoded, rather than reused from another sample
	moved         error // the MOVED or ASK reply for the key
}

// questionBuffer is pooled memory for the keys of one round trip.
type questionBuffer struct {
	questions [chunk]question
	first     [chunk]firstCommands
}

var questionBuffers = sync.Pool{New: func() any { return new(questionBuffer) }}

// firstCommands are the commands sent for nearly every key. They are reused, because allocating them
// takes longer than running them.
type firstCommands struct {
	key   string
	pttl  *redis.IntCmd
	idle  *redis.Cmd // a typed command would fail the whole pipeline on a reply of another type
	value *redis.StringCmd
	later *redis.Cmd // the same GETRANGE as value, for use in a later round trip
}

// about makes the reusable commands refer to key, and clears their errors from the previous use.
func (c *firstCommands) about(key string) {
	c.key = key
	if c.pttl == nil {
		c.pttl = redis.NewIntCmd(context.Background(), "pttl", &c.key)
		c.idle = redis.NewCmd(context.Background(), "object", "idletime", &c.key)
		c.value = redis.NewStringCmd(context.Background(), "getrange", &c.key, 0, dialect.MaxToken)
		c.later = redis.NewCmd(context.Background(), c.value.Args()...)
	}
	c.pttl.SetErr(nil)
	c.idle.SetErr(nil)
	c.value.SetErr(nil)
}

// sampleOptions select what [server.sample] reads.
type sampleOptions struct {
	// keys is the total number of keys that a Watch polls, if this call gets only a part of them. The larger it is, the
	// less often unchanged values are read again.
	keys int
	// quiet skips the optional reads: the locks' companions, and most idle times that would only show waiting clients.
	quiet bool
	// plain reads only the TTLs and values of new keys, in one round trip.
	plain bool
	// early reads the values of new keys in the same round trip as their TTLs. Unlike plain, it reads idle times too.
	early bool
	// once is for a caller that does not poll, and so sees only a key's last sample. A second read of a key must then
	// query the idle time again, since the first read may have reset it.
	once bool
	// collection, unless empty, is the type that all keys are known to have, which saves two round trips.
	collection string
	// unchanged, if not nil, fills in the samples of the keys that are known to be unchanged, which are then not read.
	unchanged *unchangedKeys
}

// sample reads keys on one node and fills in their samples. read_again.go decides which values are read.
// The error is an [evidence.Failure], and means that nothing is known of any key.
func (srv *server) sample(ctx context.Context, c *cost, about []store.Question, how sampleOptions) error {
	how.keys = max(how.keys, len(about))
	for len(about) > 0 {
		offered := about
		isAmongMany := len(about) > maxDetailedKeys
		if isAmongMany {
			offered = about[:max(chunk, len(about)-maxDetailedKeys)]
		}
		detailed := !how.quiet && !how.plain && !isAmongMany
		done, err := srv.sampleChunk(ctx, c, offered, how, detailed)
		if err != nil {
			return err
		}
		about = about[done:]
	}
	return nil
}

// sampleChunk samples one chunk of keys from the start of about, and returns how many keys it has covered. Keys that
// need no read do not count towards the chunk, since each further chunk lengthens a poll by several round trips.
func (srv *server) sampleChunk(
	ctx context.Context, c *cost, about []store.Question, how sampleOptions, detailed bool,
) (done int, err error) {
	questions := make([]*question, 0, min(chunk, len(about)))
	buffer := questionBuffers.Get().(*questionBuffer)
	defer func() {
		clear(buffer.questions[:len(questions)])
		questionBuffers.Put(buffer)
	}()

	now := srv.Now()
	for ; done < len(about) && len(questions) < chunk; done++ {
		a := &about[done]
		// A key that the ACL has denied is not tried again for forbiddenAge. A key whose MOVED or ASK could not be
		// followed is marked Forbidden too, but is tried again at once, since that error ends with the slot's
		// migration.
		redirected := a.Before.Reading != nil && a.Before.Reading.Elsewhere
		wasDenied := a.Known && a.Before.Presence == evidence.Forbidden && !redirected
		if wasDenied && now.Sub(a.Before.Sent()) < forbiddenAge {
			a.Sample = a.Before
			continue
		}
		if how.unchanged.answer(a) {
			continue
		}
		n := len(questions)
		q := &buffer.questions[n]
		*q = question{
			Question:   a,
			first:      &buffer.first[n],
			keys:       how.keys,
			once:       how.once,
			collection: how.collection,
			length:     -1,
			bytes:      -1,
			hasItsTurn: a.Background && a.Companions,
		}
		a.Companions = detailed && a.Companions
		questions = append(questions, q)
	}
	return done, srv.readChunk(ctx, c, questions, how, detailed)
}

// readChunk sends the round trips for the keys of one chunk.
func (srv *server) readChunk(ctx context.Context, c *cost, questions []*question, how sampleOptions, detailed bool) error {
	questions, err := srv.skipStillAbsent(ctx, c, questions)
	if err != nil {
		return err
	}
	if how.plain || how.early {
		srv.plan(questions, how.plain)
	}
	if err := srv.queryTTLs(ctx, c, questions, detailed); err != nil {
		return err
	}
	if err := srv.queryContents(ctx, c, questions, how.plain); err != nil {
		return err
	}

	for _, q := range questions {
		if srv.Raw != nil && srv.Raw.Key == q.Key {
			if err := srv.readRaw(ctx, c, q); err != nil {
				return err
			}
		}
		if !ownsIdleTime(&q.Sample) || q.idleSinceOwnRead() {
			q.Sample.Idle = 0
			q.Sample.Touched = nil
			q.Sample.IdleAsked = false
		}
		if q.Known {
			q.succeed()
		}
	}
	srv.followRedirects(ctx, c, questions, how)
	return nil
}

// queryContents sends the round trips after the first, for the keys whose values are to be read.
func (srv *server) queryContents(ctx context.Context, c *cost, questions []*question, plain bool) error {
	reads := slices.DeleteFunc(slices.Clone(questions), func(q *question) bool { return !q.read })
	steps := []func(context.Context, *cost, []*question) error{
		srv.queryValues, srv.queryKind, srv.querySize, srv.queryItems, srv.queryScripts,
	}
	if !plain {
		steps = append(steps, srv.queryExtras)
	}

	// A key whose type has changed is read once more. After a second change it waits for the next poll.
	for range 2 {
		for _, step := range steps {
			if err := step(ctx, c, reads); err != nil {
				return err
			}
		}
		var typeChanged []*question
		for _, q := range reads {
			if q.typeChanged && q.collection == "" && q.size != nil {
				q.size = nil
				q.memory = nil
				q.length = -1
				q.bytes = -1
				q.early = false
				typeChanged = append(typeChanged, q)
			}
		}
		reads = typeChanged
		if len(reads) == 0 {
			break
		}
	}
	return nil
}

// queryTTLs is the first round trip. It reads each key's TTL and, without accessing the key, its idle
// time and companions.
func (srv *server) queryTTLs(ctx context.Context, c *cost, questions []*question, detailed bool) error {
	b := srv.batch()
	idle := srv.allowed("OBJECT")
	early := 0
	bytes := 0
	b.cmds = make([]redis.Cmder, 0, len(questions))
	shuffle := rand.Uint32()
	for _, q := range questions {
		q.first.about(q.Key)
		b.add(q.first.pttl)
		if q.planIdleTime(detailed, shuffle) && idle {
			q.queryIdle(b)
		}
		// GETRANGE is sent after OBJECT IDLETIME, since reading the value may reset the idle time.
		if q.early {
			b.add(q.first.value)
			early++
		}
		if q.Companions {
			q.extras = srv.addExtraQueries(ctx, b, q.Before.Reading)
		}
	}

	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		srv.recordReplySizes("GETRANGE", batchBytes*early, early) // the replies may have been too large
		return err
	}

	now := b.trip(sent, received)
	clock := srv.nodeTime(received)
	for _, q := range questions {
		q.Sample.Asked = now
		ttl, err := q.first.pttl.Result()
		switch {
		case node.Classify(err) == node.Moved:
			q.moved = err
			q.Sample.Presence = evidence.Forbidden
			q.Sample.Reading = &evidence.Reading{Err: commandError("PTTL", err), Elsewhere: true}
			continue
		case node.Classify(err) == node.Forbidden && refusesCommand(err):
			// Without PTTL, nothing is known of any key.
			return failure(err)
		case err != nil:
			q.Sample.Presence = evidence.Forbidden
			q.Sample.Reading = &evidence.Reading{Err: commandError("PTTL", err)}
			continue
		case ttl == -2:
			continue
		}

		q.Sample.Presence = evidence.Present
		q.Sample.Never = ttl < 0
		q.Sample.Life = clampTTL(ttl)
		srv.readIdle(q, now)
		q.idleIsRecent = detailed && idle && q.idle == nil
		srv.decideRead(q)
		if q.early {
			value, err := q.first.value.Result()
			bytes += srv.readValue(q, "GETRANGE", value, err, now, clock)
		}
	}
	srv.recordReplySizes("GETRANGE", bytes, early)
	return nil
}

// planIdleTime reports whether the first round trip is to read a key's idle time. shuffle is a number that differs in
// each poll, and selects the keys whose idle times are read at random.
func (q *question) planIdleTime(detailed bool, shuffle uint32) bool {
	mayBlock := q.Known && q.Before.Life >= blockingTTL
	isAmongFew := detailed && q.keys <= fewKeys && !q.waitsForItsTurn()
	mayHaveWaiters := (detailed || mayBlock) && q.Before.Active()
	inEachPoll := isAmongFew || mayHaveWaiters || q.once
	// A poll of very many keys cannot read all idle times. To detect waiting clients, it reads those of a few keys,
	// chosen at random. Not every poll includes every key, so with a fixed rotation a key's turn could always fall on a
	// poll that leaves the key out.
	isDrawn := q.hasItsTurn || (store.Scatter(q.Key)^shuffle)%checkOneIn == 0
	isCheckedAtRandom := !detailed && mayBlock && !inEachPoll
	q.idleIsOptional = isCheckedAtRandom && isDrawn
	lacksExpiry := !q.Known || q.Before.Never
	isRequired := q.Companions || lacksExpiry || inEachPoll
	needed := isRequired || q.idleIsOptional
	return needed && !q.plain && !q.Ended
}

// plan marks new keys to have their values read in the same round trip as their TTLs, if recent values were small
// enough for that.
func (srv *server) plan(questions []*question, plain bool) {
	srv.mu.Lock()
	_, tried := srv.sizes["GETRANGE"]
	srv.mu.Unlock()
	small := tried && srv.allowed("GETRANGE") && srv.batchSize("GETRANGE") >= len(questions)
	for _, q := range questions {
		q.plain = plain
		q.early = small && !q.Known
	}
}

// clampTTL converts a TTL in milliseconds, and shortens a TTL above maxTTL by whole years, so that it still counts
// down. If it were simply cut to maxTTL, the computed expiry would move forward with each read and look like a renewal.
func clampTTL(ms int64) time.Duration {
	const year = int64(365 * 24 * time.Hour / time.Millisecond)
	excess := max(ms, 0) - maxTTL.Milliseconds()
	if excess > 0 {
		years := (excess + year - 1) / year
		ms -= years * year
	}
	return time.Duration(max(ms, 0)) * time.Millisecond
}

func (srv *server) readIdle(q *question, at *evidence.Trip) {
	if q.idle == nil {
		return
	}
	seconds, err := q.idle.Int64()
	switch {
	case nilReply(err):
		return
	case err != nil:
		srv.recordRejection("OBJECT", err)
		return
	case seconds < 0 || seconds > maxIdleSeconds:
		return
	}
	q.Sample.Idle = uint32(seconds)
	q.Sample.Touched = at
	q.Sample.IdleAsked = true
	q.lastTouch = q.Sample.TouchedAt()
}

// followRedirects reads keys on the servers that MOVED and ASK replies name. A key whose server cannot
// be queried stays unreadable, with the reason.
func (srv *server) followRedirects(ctx context.Context, c *cost, questions []*question, how sampleOptions) {
	if srv.asking {
		return
	}
	there := make(map[node.Redirect][]*question)
	for _, q := range questions {
		if q.moved == nil {
			continue
		}
		// After a MOVED, a further redirect is followed only if it is an ASK (r.Once). That happens if the slot's new
		// owner is already migrating the slot to a third server.
		if r, ok := srv.node.Redirected(q.moved); ok && (r.Once || !srv.redirected) {
			there[r] = append(there[r], q)
		}
	}

	for r, moved := range there {
		about := make([]store.Question, len(moved))
		for n, q := range moved {
			a := *q.Question
			// A previous sample that says "absent" is dropped. It came from the first server, and the key may have
			// existed on the redirect's target at that time.
			a.Sample = evidence.Sample{}
			a.Known = a.Known && a.Before.Presence != evidence.Absent
			about[n] = a
		}

		next, err := srv.of.redirectTarget(r)
		if err == nil {
			err = next.sample(ctx, c, about, how)
		}
		for n, q := range moved {
			if err != nil {
				q.Sample.Reading = &evidence.Reading{Err: err.Error(), Elsewhere: true}
				continue
			}
			q.Sample = about[n].Sample
		}
		srv.mu.Lock()
		srv.redirectedAt = srv.Now()
		srv.mu.Unlock()
	}
}
