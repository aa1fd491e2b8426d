package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// extraQueries has the queries that a lock's library format needs besides the key itself. They are about the lock's
// auxiliary keys and pub/sub channels.
type extraQueries struct {
	about   *evidence.Reading
	answers []*answer
}

// answer is one of the [extraQueries] with its reply. Several locks may share an answer to a PUBSUB query.
type answer struct {
	words   []string
	command string     // the name under which a rejection is recorded, such as "PUBSUB NUMSUB"
	cmd     *redis.Cmd // nil if the server does not permit the command
}

var errNotPermitted = errors.New("the server does not permit this command")

// addExtraQueries adds a lock's extra queries to a batch. They do not access the lock's own key.
func (srv *server) addExtraQueries(ctx context.Context, b *batch, about *evidence.Reading) extraQueries {
	q := extraQueries{about: about}
	if about == nil || about.Content != evidence.Legible {
		return q
	}
	curious, ok := about.Recognised().Dialect.(dialect.Curious)
	if !ok {
		return q
	}
	questions := curious.Questions(about.Entry(), about.Decoded())
	for _, words := range questions[:min(len(questions), dialect.MaxQuestions)] {
		if len(words) > 0 {
			q.answers = append(q.answers, srv.question(ctx, b, words))
		}
	}
	return q
}

// question adds the command in words to a batch, and returns the answer that will hold its reply. If the batch already
// has the same PUBSUB command, it returns that command's answer instead.
func (srv *server) question(ctx context.Context, b *batch, words []string) *answer {
	last := words[len(words)-1]
	if same := b.pubsub[last]; same != nil && slices.Equal(same.words, words) {
		return same
	}
	a := &answer{words: words, command: strings.ToUpper(words[0])}
	if a.command == "PUBSUB" && len(words) > 1 {
		// Servers may know one of its subcommands and not another.
		a.command += " " + strings.ToUpper(words[1])
		if b.pubsub == nil {
			b.pubsub = make(map[string]*answer)
		}
		b.pubsub[last] = a
	}
	if srv.allowed(a.command) {
		a.cmd = b.queryWords(ctx, words)
	}
	return a
}

// noSubscribers reports whether the query was PUBSUB NUMSUB, and no channel has a subscriber.
func (a *answer) noSubscribers() bool {
	if a.cmd == nil || a.command != "PUBSUB NUMSUB" {
		return false
	}
	pairs, err := a.cmd.Slice()
	for n := 1; n < len(pairs); n += 2 {
		if count, ok := pairs[n].(int64); !ok || count != 0 {
			return false
		}
	}
	return err == nil
}

// queryExtras sends the extra queries for the locks that were just read.
func (srv *server) queryExtras(ctx context.Context, c *cost, questions []*question) error {
	b := srv.batch()
	for _, q := range questions {
		if q.Sample.Presence == evidence.Present && !srv.ofAnotherHolder(q.Sample.Reading) {
			q.extras = srv.addExtraQueries(ctx, b, q.Sample.Reading)
		}
	}
	if _, _, err := srv.send(ctx, c, b); err != nil {
		return err
	}
	for _, q := range questions {
		if q.Sample.Presence == evidence.Present {
			srv.applyExtras(q)
		}
	}
	return nil
}

// applyExtras updates a lock's sample from the replies to its extra queries.
func (srv *server) applyExtras(q *question) {
	about := q.extras.about
	if len(q.extras.answers) == 0 || about != q.Sample.Reading {
		return
	}
	// hasNoExtras says that no earlier reply to the extra queries has changed the lock's reading. That is so if the
	// value was just decoded. It is also so if the value still fits several libraries, since a useful reply would have
	// shown which library wrote it.
	hasNoExtras := q.decoded || q.read && about.Ambiguous()
	if hasNoExtras && len(q.extras.answers) == 1 && q.extras.answers[0].noSubscribers() {
		return // a plain lock without waiters, whose reading needs no update
	}

	replies := make([]any, len(q.extras.answers))
	for n, a := range q.extras.answers {
		if a.cmd == nil {
			replies[n] = errNotPermitted
			continue
		}
		reply, err := a.cmd.Result()
		switch {
		case nilReply(err):
		case err != nil:
			srv.recordRejection(a.command, err)
			replies[n] = err
		default:
			replies[n] = plain(reply)
		}
	}

	// The value is decoded afresh, since the old result may include outdated replies. Other samples share the old
	// reading, so a change goes into a copy.
	by := about.Recognised().Dialect
	decoded, ok := by.Recognise(about.Entry())
	if !ok {
		return
	}
	if decoded.Library == "" {
		decoded.Library = by.Name()
	}
	extra := by.(dialect.Curious).Learn(about.Entry(), &decoded, replies)
	decoded = srv.narrow(decoded)
	if !decoded.Equal(about.Decoded()) {
		refined := *about
		refined.Take(about.Entry(), decoded, by)
		q.Sample.Reading = &refined
	}
	q.Sample.Beside = evidence.BesideOf(extra)
}

// plain converts a reply so that it consists only of nil, int64, string, error and []any. Those are the types that a
// library format ([dialect.Curious]) expects. A value of any other type becomes a string.
func plain(reply any) any {
	switch v := reply.(type) {
	case nil, int64, string, error:
		return v
	case []any:
		out := make([]any, len(v))
		for n := range v {
			out[n] = plain(v[n])
		}
		return out
	default:
		return fmt.Sprint(v)
	}
}

func (srv *server) Queue(ctx context.Context, was *evidence.Reading) []dialect.Waiter {
	q := &question{Question: &store.Question{Sample: evidence.Sample{Presence: evidence.Present, Reading: was}}}
	if srv.queryExtras(ctx, &cost{}, []*question{q}) != nil {
		return nil
	}
	return q.Sample.Beside.Extra().Waiters
}

func (srv *server) Queues(ctx context.Context, free []string) map[string]dialect.Queue {
	out := make(map[string]dialect.Queue)
	for keys := range slices.Chunk(free, chunk) {
		counts := make([][]string, len(keys))
		for n, key := range keys {
			counts[n] = dialect.QueueQuestions(key)[0]
		}
		lengths, err := srv.answersTo(ctx, counts)
		if err != nil {
			return out
		}
		for n, key := range keys {
			if length, _ := readInt(lengths[n]); length <= 0 {
				continue
			}
			answers, err := srv.answersTo(ctx, dialect.QueueQuestions(key))
			if err != nil {
				return out
			}
			out[key] = dialect.QueueIn(answers)
		}
	}
	return out
}

// answersTo sends optional commands in one round trip. The reply to a rejected command is nil.
func (srv *server) answersTo(ctx context.Context, questions [][]string) ([]any, error) {
	b := srv.batch()
	asked := make([]*redis.Cmd, len(questions))
	for n, words := range questions {
		if srv.allowed(words[0]) {
			asked[n] = b.queryWords(ctx, words)
		}
	}
	if _, _, err := srv.send(ctx, &cost{}, b); err != nil {
		return nil, err
	}
	answers := make([]any, len(asked))
	for n, cmd := range asked {
		switch {
		case cmd == nil:
		case cmd.Err() != nil:
			srv.recordRejection(questions[n][0], cmd.Err())
		default:
			answers[n] = plain(cmd.Val())
		}
	}
	return answers, nil
}
