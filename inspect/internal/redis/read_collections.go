package redis

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
	"dlock/lockcore/typed"
)

// collectionCommands are the commands that read a hash, set, sorted set or list.
type collectionCommands struct {
	size  string
	whole string // reads all items, or a range of them
	page  string // reads one page, whatever the size
	// bounded means that whole takes a range. Otherwise whole is sent only for small collections.
	bounded bool
	// pairs means that the reply has two elements for each item: its name, and then its value or score.
	pairs bool
}

var collections = map[string]collectionCommands{
	"hash": {size: "HLEN", whole: "HGETALL", page: "HSCAN", pairs: true},
	"set":  {size: "SCARD", whole: "SMEMBERS", page: "SSCAN"},
	"zset": {size: "ZCARD", whole: "ZRANGE", page: "ZSCAN", bounded: true, pairs: true},
	"list": {size: "LLEN", whole: "LRANGE", bounded: true},
}

// querySize reads the lengths and memory usage of the collections, before any of their items.
func (srv *server) querySize(ctx context.Context, c *cost, questions []*question) error {
	b := srv.batch()
	for _, q := range questions {
		if q.collection == "" {
			continue
		}
		srv.queryIdle(b, q)
		if size := collections[q.collection].size; srv.allowed(size) {
			q.size = b.ask(ctx, size, q.Key)
		}
		if srv.allowed("MEMORY") {
			// MEMORY USAGE estimates a collection's size from a few items. SAMPLES makes it measure as many items as
			// would be read, since one large item may hide among many small ones.
			q.memory = b.ask(ctx, "memory", "usage", q.Key, "samples", dialect.MaxItems)
		}
	}
	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		return err
	}

	at := b.trip(sent, received)
	for _, q := range questions {
		if q.collection == "" {
			continue
		}
		if !q.Sample.IdleAsked {
			srv.readIdle(q, at)
		}
		q.length = srv.number(q, collections[q.collection].size, q.size, at)
		if q.length == 0 {
			q.markMissing(at)
			q.collection = ""
		}
		q.bytes = srv.number(q, "MEMORY", q.memory, at)
	}
	return nil
}

// number parses a reply that is a count, and returns -1 if the count is unknown. If the key's type has changed, it
// marks the key to be read again.
func (srv *server) number(q *question, command string, cmd *redis.Cmd, at *evidence.Trip) int64 {
	if cmd == nil {
		return -1
	}
	n, err := cmd.Int64()
	switch {
	case nilReply(err):
		return -1
	case node.Classify(err) == node.WrongType:
		srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: commandError(command, err)}, "", at)
		q.collection = ""
		q.typeChanged = true
		return -1
	case err != nil:
		srv.recordRejection(command, err)
		return -1
	case n < 0:
		return -1
	}
	return n
}

// queryItems reads the items of the collections. It also reads the server's clock, since some libraries store each
// holder's expiry time in an item.
func (srv *server) queryItems(ctx context.Context, c *cost, questions []*question) error {
	var rest []*question
	for _, q := range questions {
		switch {
		case q.collection == "":
		case dialect.TooLarge(q.bytes, q.length):
			tooLarge := &evidence.Reading{Content: evidence.Foreign, Err: evidence.WhyTooLarge}
			srv.keep(q, tooLarge, q.collection, q.Sample.Asked)
		default:
			rest = append(rest, q)
		}
	}

	for len(rest) > 0 {
		n := 0
		bytes := int64(0)
		for n < len(rest) && (n == 0 || bytes < batchBytes) {
			bytes += max(rest[n].bytes, 1024)
			n++
		}
		if err := srv.queryItemsOf(ctx, c, rest[:n]); err != nil {
			return err
		}
		if err := srv.queryFieldTTLs(ctx, c, rest[:n]); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

func (srv *server) queryItemsOf(ctx context.Context, c *cost, questions []*question) error {
	b := srv.batch()
	const most = dialect.MaxItems
	asked := make([]string, len(questions))
	members := make([]*redis.Cmd, len(questions))
	for n, q := range questions {
		how := collections[q.collection]
		small := q.length >= 0 && q.length <= most
		var args []any
		switch {
		case how.bounded && srv.allowed(how.whole) && q.collection == "zset":
			// This reads the members with the highest scores. Scores are usually times, so these members expire or were
			// renewed last.
			args = []any{how.whole, q.Key, -most - 1, -1, "withscores"}
		case how.bounded && srv.allowed(how.whole):
			args = []any{how.whole, q.Key, 0, most}
		case small && srv.allowed(how.whole):
			args = []any{how.whole, q.Key}
		case how.page != "" && srv.allowed(how.page):
			args = []any{how.page, q.Key, 0, "count", most}
		default:
			continue
		}
		asked[n] = args[0].(string)
		q.items = b.ask(ctx, args...)
		if srv.Member != "" && !small {
			members[n] = srv.queryMember(ctx, b, q)
		}
	}
	var clock *redis.Cmd
	if len(b.cmds) > 0 && srv.allowed("TIME") {
		clock = b.ask(ctx, "time")
	}

	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		return err
	}

	at := b.trip(sent, received)
	var e dialect.Entry
	if clock != nil {
		if reply, err := clock.Result(); err != nil {
			srv.recordRejection("TIME", err)
		} else if t, ok := readTime(reply); ok {
			e.NodeTime = t
		}
	}

	for n, q := range questions {
		if q.items == nil {
			srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: srv.whyUnread(q.collection)}, q.collection, at)
			continue
		}
		e.Key = q.Key
		e.Type = q.collection
		e.Items = nil
		e.Cut = false
		srv.readItems(q, asked[n], members[n], e, at)
	}
	return nil
}

// whyUnread returns the message for a collection of the type kind that could not be read. The message names the
// commands for that type that the server rejects.
func (srv *server) whyUnread(kind string) string {
	how := collections[kind]
	rejected := slices.DeleteFunc([]string{how.size, how.whole, how.page}, srv.allowed)
	return "the server rejects " + strings.Join(rejected, " and ") + ", which dlock needs to read a " + kind
}

// readItems parses the reply with a collection's items. member is the command of [server.queryMember], or nil.
func (srv *server) readItems(q *question, command string, member *redis.Cmd, e dialect.Entry, at *evidence.Trip) {
	how := collections[q.collection]
	reply, err := q.items.Result()
	switch {
	case nilReply(err):
		q.markMissing(at)
		return
	case node.Classify(err) == node.WrongType:
		srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: commandError(command, err)}, "", at)
		return
	case err != nil:
		srv.recordRejection(command, err)
		why := commandError(command, err)
		if command == how.page && !srv.allowed(how.whole) {
			// The failed command was only a substitute for how.whole, which the server rejects. The message names each
			// rejected command.
			why = srv.whyUnread(q.collection)
		}
		srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: why}, q.collection, at)
		q.Sample.Barred = node.Classify(err) == node.Forbidden && !refusesCommand(err)
		return
	}

	if command == how.page {
		cursor, page, ok := readCursorPage(reply)
		if !ok {
			srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: command + ": invalid reply"}, q.collection, at)
			return
		}
		e.Cut = cursor != 0
		reply = page
	}
	items, ok := readItemList(reply, how.pairs)
	if !ok {
		srv.keep(q, &evidence.Reading{Content: evidence.Unread, Err: command + ": invalid reply"}, q.collection, at)
		return
	}
	if len(items) == 0 && !e.Cut {
		q.markMissing(at)
		return
	}

	if len(items) > dialect.MaxItems {
		if q.collection == "zset" && command == how.whole {
			items = items[len(items)-dialect.MaxItems:]
		}
		items = items[:dialect.MaxItems:dialect.MaxItems]
		e.Cut = true
	}
	e.Items = items
	e.Cut = e.Cut || q.length > int64(len(items))
	if e.Cut && member != nil {
		e.Items = srv.withMember(e, member)
	}
	srv.keepEntry(q, e, at)
}

func readCursorPage(reply any) (cursor uint64, page any, ok bool) {
	parts, isList := reply.([]any)
	if !isList || len(parts) != 2 {
		return 0, nil, false
	}
	text, _ := parts[0].(string)
	cursor, err := strconv.ParseUint(text, 10, 64)
	return cursor, parts[1], err == nil
}

func readItemList(reply any, pairs bool) ([]dialect.Item, bool) {
	list, ok := reply.([]any)
	if !ok || pairs && len(list)%2 != 0 {
		return nil, false
	}
	step := 1
	if pairs {
		step = 2
	}
	items := make([]dialect.Item, 0, len(list)/step)
	for n := 0; n < len(list); n += step {
		var i dialect.Item
		i.Name, ok = list[n].(string)
		if !ok {
			return nil, false
		}
		if pairs {
			i.Value, ok = list[n+1].(string)
			if !ok {
				return nil, false
			}
		}
		items = append(items, i)
	}
	return items, true
}

// queryMember adds a command that looks for the holder Options.Member in a collection. It returns nil if the server
// rejects that command.
func (srv *server) queryMember(ctx context.Context, b *batch, q *question) *redis.Cmd {
	command := map[string]string{"set": "SISMEMBER", "zset": "ZSCORE", "hash": "HGET", "list": "LPOS"}[q.collection]
	switch {
	case !srv.allowed(command):
		return nil
	case q.collection == "list":
		return b.ask(ctx, command, q.Key, srv.Member, "maxlen", dialect.ListSearched)
	}
	return b.ask(ctx, command, q.Key, srv.Member)
}

// withMember returns the items of a partly read collection. It adds Options.Member to them if the reply to query, the
// command from [server.queryMember], shows that the collection has that member. After an error the items are unchanged.
func (srv *server) withMember(e dialect.Entry, query *redis.Cmd) []dialect.Item {
	reply, err := query.Result()
	if err != nil && !nilReply(err) {
		srv.recordRejection(strings.ToUpper(query.Name()), err)
	}
	_, wasRead := e.Item(srv.Member)
	isMissing := e.Type == "set" && reply != int64(1)
	if err != nil || wasRead || isMissing {
		return e.Items
	}
	value, _ := reply.(string)
	return append(e.Items[:min(len(e.Items), dialect.MaxItems-1)], dialect.Item{Name: srv.Member, Value: value})
}

// ofAnotherHolder reports whether a key is one of dlock's locks that Options.Member does not hold. A search for that
// holder then skips the lock's fencing token and waiters, which saves half of the commands.
// It is false for other libraries, since they may name the holder only in an auxiliary key.
func (srv *server) ofAnotherHolder(r *evidence.Reading) bool {
	if srv.Member == "" || !r.Usable() || r.Recognised().Library != dialect.Dlock {
		return false
	}
	if strings.Contains(r.Entry().Value, typed.Word(srv.Member)) {
		return false
	}
	for h := range r.Holders {
		if h.Owner == srv.Member {
			return false
		}
	}
	return true
}
