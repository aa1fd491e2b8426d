package inspect

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
)

// scriptsAge is how long it is believed which libraries' scripts a server knows.
// They are asked for only when a lock is found that several libraries may have
// written.
const scriptsAge = 10 * time.Minute

// scripts is which libraries are known to have run on a server.
type scripts struct {
	asked time.Time
	ran   func(library string) bool // nil: nothing is known
}

// ambiguous reports whether several libraries may have written what was read,
// and nothing has singled one out.
func (r *reading) ambiguous() bool { return r.usable() && r.recognised().Ambiguous() }

// askScripts singles out the library of locks that several may have written, by
// the scripts that the server knows. One command answers for all of them; it
// reads none of the data and loads no script.
func (p *probe) askScripts(ctx context.Context, c *cost, questions []*question) error {
	if !slices.ContainsFunc(questions, func(q *question) bool { return q.sample.presence == present && q.sample.got.ambiguous() }) {
		return nil
	}
	p.mu.Lock()
	known := p.scripts
	p.mu.Unlock()
	if now := p.Now(); p.allowed("SCRIPT") && (known.asked.IsZero() || now.Sub(known.asked) >= scriptsAge) {
		args := []any{"script", "exists"}
		for _, f := range dialect.Fingerprints() {
			args = append(args, f.SHA1)
		}
		b := p.batch()
		cmd := b.ask(ctx, args...)
		if _, _, err := p.send(ctx, c, b); err != nil {
			return err
		}
		known = scripts{asked: now, ran: p.readScripts(cmd)}
		p.mu.Lock()
		p.scripts = known
		p.mu.Unlock()
	}
	if known.ran == nil {
		return nil
	}
	for _, q := range questions {
		if q.sample.presence == present && q.sample.got.ambiguous() {
			q.sample.got = q.sample.got.refined(q.sample.got.decoded().Narrow(known.ran))
		}
	}
	return nil
}

// readScripts takes in the answer to SCRIPT EXISTS, nil if there is none.
func (p *probe) readScripts(cmd *redis.Cmd) func(library string) bool {
	reply, err := cmd.Slice()
	if err != nil {
		p.note("SCRIPT", err)
		return nil
	}
	known := make([]bool, len(reply))
	for n, one := range reply {
		switch one := one.(type) {
		case int64:
			known[n] = one == 1
		case bool:
			known[n] = one
		}
	}
	return dialect.Ran(known)
}

// narrow singles out the library by what is known of the server already.
func (p *probe) narrow(d dialect.Decoded) dialect.Decoded {
	p.mu.Lock()
	ran := p.scripts.ran
	p.mu.Unlock()
	if ran == nil {
		return d
	}
	return d.Narrow(ran)
}

// refined is the reading with another decoding; itself if that is the same.
func (r *reading) refined(d dialect.Decoded) *reading {
	if d.Library == r.recognised().Library {
		return r
	}
	out := *r
	out.take(r.entry(), d, r.recognised().dialect)
	return &out
}
