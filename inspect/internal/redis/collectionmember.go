package redis

import (
	"context"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/typed"
)

// queryMember looks Options.Member up in a collection. It returns nil if the command is not permitted.
func (p *probe) queryMember(ctx context.Context, b *batch, q *question) *redis.Cmd {
	command := map[string]string{"set": "SISMEMBER", "zset": "ZSCORE", "hash": "HGET", "list": "LPOS"}[q.collection]
	switch {
	case !p.allowed(command):
		return nil
	case q.collection == "list":
		return b.ask(ctx, command, q.Key, p.Member, "maxlen", dialect.ListSearched)
	}
	return b.ask(ctx, command, q.Key, p.Member)
}

// withMember adds the member to the items of a partly read collection, if the reply shows that it
// exists. After an error the items are unchanged.
func (p *probe) withMember(e dialect.Entry, query *redis.Cmd) []dialect.Item {
	reply, err := query.Result()
	if err != nil && !nilReply(err) {
		p.note(strings.ToUpper(query.Name()), err)
	}
	_, wasRead := e.Item(p.Member)
	isMissing := e.Type == "set" && reply != int64(1)
	if err != nil || wasRead || isMissing {
		return e.Items
	}
	value, _ := reply.(string)
	return append(e.Items[:min(len(e.Items), dialect.MaxItems-1)], dialect.Item{Name: p.Member, Value: value})
}

// ofAnotherHolder reports whether a search for Options.Member can do without a lock's fencing
// token and waiters, which are half of the commands for one of dlock's locks. Other libraries
// may name the holder only in a companion key.
func (p *probe) ofAnotherHolder(r *evidence.Reading) bool {
	if p.Member == "" || !r.Usable() || r.Recognised().Library != dialect.Dlock {
		return false
	}
	if strings.Contains(r.Entry().Value, typed.Word(p.Member)) {
		return false
	}
	for h := range r.Holders {
		if h.Owner == p.Member {
			return false
		}
	}
	return true
}
