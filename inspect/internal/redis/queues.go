package redis

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
)

func (p *probe) Queues(ctx context.Context, free []string) map[string]dialect.Queue {
	out := make(map[string]dialect.Queue)
	for keys := range slices.Chunk(free, chunk) {
		counts := make([][]string, len(keys))
		for n, key := range keys {
			counts[n] = dialect.QueueQuestions(key)[0]
		}
		lengths, err := p.answersTo(ctx, counts)
		if err != nil {
			return out
		}
		for n, key := range keys {
			if length, _ := readInt(lengths[n]); length <= 0 {
				continue
			}
			answers, err := p.answersTo(ctx, dialect.QueueQuestions(key))
			if err != nil {
				return out
			}
			out[key] = dialect.QueueIn(answers)
		}
	}
	return out
}

// answersTo sends optional commands in one round trip. The reply to a rejected command is nil.
func (p *probe) answersTo(ctx context.Context, questions [][]string) ([]any, error) {
	b := p.batch()
	asked := make([]*redis.Cmd, len(questions))
	for n, words := range questions {
		if p.allowed(words[0]) {
			asked[n] = b.queryWords(ctx, words)
		}
	}
	if _, _, err := p.send(ctx, &cost{}, b); err != nil {
		return nil, err
	}
	answers := make([]any, len(asked))
	for n, cmd := range asked {
		switch {
		case cmd == nil:
		case cmd.Err() != nil:
			p.note(questions[n][0], cmd.Err())
		default:
			answers[n] = plain(cmd.Val())
		}
	}
	return answers, nil
}
