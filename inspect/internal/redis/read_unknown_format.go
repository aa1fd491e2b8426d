package redis

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// This file reads the key of Options.Raw, whatever its type and size. Each query is bounded.

const (
	// A search of a large collection ends after rawSearchPages or rawSearchTime.
	rawSearchPages, rawSearchCount, rawSearchTime = 500, 1000, 5 * time.Second

	whyRawTooLarge = "it is larger than 1 MiB, the most that dlock compares"
)

// rawReader sends one command at a time, and none after a failure of the node.
type rawReader struct {
	*server
	cost *cost
	raw  *dialect.Raw
	// bytes is the key's memory usage, or 0 if that is unknown.
	bytes int64
	err   error
}

// readRaw reads the entries of a key in an unknown format, and replaces its sample's reading with them. The key's type
// must be known already.
func (srv *server) readRaw(ctx context.Context, c *cost, q *question) error {
	s := &q.Sample
	wasReadHere := q.read && q.moved == nil
	if s.Presence != evidence.Present || !wasReadHere || s.Reading.Type() == "" {
		return nil
	}
	_, isOrdinaryToken := s.Reading.Holder(srv.Raw.Token)
	if isOrdinaryToken && srv.Raw.Token != "" && s.Reading.Raw() == nil {
		return nil
	}

	raw := &dialect.Raw{Key: q.Key, Type: s.Reading.Type()}
	if srv.Raw.Only && len(srv.Raw.Names) > 0 {
		raw.Picked = srv.Raw.Names[0]
	}
	r := rawReader{server: srv, cost: c, raw: raw}
	r.read(ctx, s.Reading.Entry())
	raw.Entries = slices.DeleteFunc(raw.Entries, func(e dialect.RawEntry) bool { return !r.isSelected(e) })
	r.readFieldExpiries(ctx)
	if r.err != nil {
		return r.err
	}

	e := dialect.Entry{Key: q.Key, Type: raw.Type}
	if raw.Type == "hash" { // the field names are needed to query their TTLs
		for _, one := range raw.Entries {
			e.Items = append(e.Items, dialect.Item{Name: one.Name})
		}
	}
	d, _ := raw.Recognise(e)
	s.Never = s.Never || s.Reading.FieldsEnd
	raw.Persistent = s.Never
	s.Reading = &evidence.Reading{Content: evidence.Legible}
	s.Beside = nil
	s.Reading.Take(e, d, raw)
	return srv.queryFieldTTLs(ctx, c, []*question{q})
}

func (r *rawReader) isSelected(e dialect.RawEntry) bool {
	switch {
	case r.Raw.Only && e.Name != r.raw.Picked && dialect.Mask(e.Name) != r.raw.Picked:
		return false
	case len(e.Name)+len(e.Value) > dialect.MaxRawBytes:
		r.raw.Problem = whyRawTooLarge
		return false
	}
	return r.Raw.Token == "" || r.raw.Token(e) == r.Raw.Token
}

// try sends one command and returns its reply. If the server rejects the command, it returns nil and the reason.
func (r *rawReader) try(ctx context.Context, args ...any) (reply any, problem string) {
	if r.err != nil {
		return nil, ""
	}
	b := r.batch()
	cmd := b.ask(ctx, args...)
	_, _, r.err = r.send(ctx, r.cost, b)
	if cmd.Err() != nil && !nilReply(cmd.Err()) {
		return nil, commandError(strings.ToUpper(cmd.Name()), cmd.Err())
	}
	return cmd.Val(), ""
}

// query sends a command about the key, and records a rejection.
func (r *rawReader) query(ctx context.Context, command string, args ...any) any {
	reply, problem := r.try(ctx, append([]any{command, r.raw.Key}, args...)...)
	r.raw.Problem = cmp.Or(r.raw.Problem, problem)
	return reply
}

func (r *rawReader) has(name string) bool {
	return slices.ContainsFunc(r.raw.Entries, func(e dialect.RawEntry) bool { return e.Name == name })
}

// add appends an entry with this name, and with the reply as its value. It skips a name that was added before, and a
// reply that is not a string, such as the nil for a missing entry.
func (r *rawReader) add(name string, reply any) {
	value, exists := reply.(string)
	if exists && !r.has(name) {
		r.raw.Entries = append(r.raw.Entries, dialect.RawEntry{Item: dialect.Item{Name: name, Value: value}})
	}
}

// read fetches the key's entries. known is what the ordinary reads have already returned.
func (r *rawReader) read(ctx context.Context, known dialect.Entry) {
	if known.HasValue {
		r.add("", known.Value)
		return
	}
	if known.Type == "string" {
		r.add("", r.query(ctx, "getrange", 0, dialect.MaxRawBytes))
		return
	}

	usage, noUsage := r.try(ctx, "memory", "usage", r.raw.Key, "samples", dialect.MaxItems)
	r.bytes, _ = usage.(int64)
	how, isCollection := collections[known.Type]
	if isCollection || known.Type == "stream" {
		r.raw.Length, _ = r.query(ctx, cmp.Or(how.size, "xlen")).(int64)
	}
	switch {
	case r.raw.Length > 0:
		r.readCollection(ctx)
	case isCollection || r.raw.Problem != "":
	case noUsage != "" || r.bytes > dialect.MaxRawBytes:
		r.raw.Problem = cmp.Or(noUsage, whyRawTooLarge)
	default:
		r.add("", r.query(ctx, "dump"))
	}
}

// fitting returns how many entries to request: the argument most, or fewer if that many entries of average size would
// exceed MaxRawBytes.
func (r *rawReader) fitting(most int64) int64 {
	return min(most, dialect.MaxRawBytes/max(1, r.bytes/r.raw.Length))
}

func (r *rawReader) readCollection(ctx context.Context) {
	count := r.fitting(dialect.MaxItems)
	isSmall := r.raw.Length <= count
	_, isMasked := dialect.Masked(r.raw.Picked)
	lists := !r.Raw.Only || isMasked
	// A small collection is read whole even if only certain entries are wanted. Looking up single entries would need
	// other commands, which the ACL may deny to a read-only user.
	if isSmall || lists {
		r.readPage(ctx, count, isSmall)
	}
	if isSmall {
		return
	}

	for _, name := range r.Raw.Names {
		r.lookUp(ctx, name)
	}
	isFound := (r.Raw.Only || r.Raw.Token != "") && slices.ContainsFunc(r.raw.Entries, r.isSelected)
	isSearchable := count > 0 && (r.raw.Type == "hash" || r.raw.Type == "set")
	if lists && !isFound && isSearchable {
		r.searchLockWord(ctx)
	}
}

func (r *rawReader) readPage(ctx context.Context, count int64, isSmall bool) {
	how := collections[r.raw.Type]
	var page any
	switch {
	case count == 0:
		r.raw.Problem = "its entries are too large to list"
	case r.raw.Type == "stream":
		r.addStreamEntries(r.query(ctx, "xrange", "-", "+", "count", count))
	case r.raw.Type == "list":
		r.readList(ctx, count, isSmall)
	case r.raw.Type == "zset":
		page = r.query(ctx, how.whole, 0, count-1, "withscores")
	case isSmall && r.allowed(how.whole):
		page = r.query(ctx, how.whole)
	default:
		_, page, _ = readCursorPage(r.query(ctx, how.page, 0, "count", count))
	}
	items, _ := readItemList(page, how.pairs)
	for _, i := range items[:min(len(items), dialect.MaxItems)] {
		r.add(i.Name, i.Value)
	}
}

func (r *rawReader) readList(ctx context.Context, count int64, isSmall bool) {
	// Of a long list only a few elements are looked up, since each lookup makes the server search the list for
	// duplicates.
	const lookups = 8
	if !isSmall {
		count = min(count, lookups)
	}
	items, _ := readItemList(r.query(ctx, "lrange", 0, count-1), false)
	times := make(map[string]int)
	for _, i := range items {
		times[i.Name]++
	}
	for index, i := range items {
		if isSmall {
			r.addElement(i.Name, times[i.Name], int64(index))
		} else {
			r.lookUp(ctx, i.Name)
		}
	}
}

func (r *rawReader) addElement(name string, times int, index int64) {
	if !r.has(name) {
		r.raw.Entries = append(r.raw.Entries, dialect.RawEntry{
			Item:  dialect.Item{Name: name, Value: strconv.Itoa(times)},
			Index: index,
		})
	}
}

func (r *rawReader) addStreamEntries(reply any) {
	entries, _ := reply.([]any)
	for _, entry := range entries {
		parts, _ := entry.([]any)
		if len(parts) != 2 {
			continue
		}
		id, _ := parts[0].(string)
		fields, _ := readItemList(parts[1], false)
		var words []string
		for _, f := range fields {
			words = append(words, f.Name)
		}
		if !r.has(id) {
			item := dialect.Item{Name: id, Value: strings.Join(words, " ")}
			r.raw.Entries = append(r.raw.Entries, dialect.RawEntry{Item: item, QuotedFields: dialect.QuoteAll(words)})
		}
	}
}

func (r *rawReader) lookUp(ctx context.Context, name string) {
	switch r.raw.Type {
	case "hash":
		reply, _ := r.try(ctx, "hstrlen", r.raw.Key, name)
		size, _ := reply.(int64)
		if size > dialect.MaxRawBytes {
			r.raw.Problem = whyRawTooLarge
			return
		}
		values, _ := r.query(ctx, "hmget", name).([]any)
		for _, value := range values {
			r.add(name, value)
		}
	case "set":
		if r.query(ctx, "sismember", name) == int64(1) {
			r.add(name, "")
		}
	case "zset":
		r.add(name, r.query(ctx, "zscore", name))
	case "stream":
		r.addStreamEntries(r.query(ctx, "xrange", name, name, "count", 1))
	case "list":
		positions, _ := r.query(ctx, "lpos", name, "count", 0, "maxlen", dialect.ListSearched).([]any)
		if len(positions) > 0 {
			first, _ := positions[0].(int64)
			r.addElement(name, len(positions), first)
		} else if r.raw.Length > dialect.ListSearched {
			r.raw.Problem = cmp.Or(r.raw.Problem, "dlock searches only the first 10,000 elements of a list")
		}
	}
}

// searchLockWord scans a large hash or set for entries with "lock" in their names. Some libraries keep their locks
// among their data.
func (r *rawReader) searchLockWord(ctx context.Context) {
	how := collections[r.raw.Type]
	began := r.Now()
	matches := int64(0)
	bytes := 0
	var cursor uint64
	for range rawSearchPages {
		var page any
		before := *r.cost
		reply := r.query(ctx, how.page, cursor, "match", "*[lL][oO][cC][kK]*", "count", r.fitting(rawSearchCount))
		cursor, page, _ = readCursorPage(reply)
		items, _ := readItemList(page, how.pairs)
		for _, i := range items {
			bytes += len(i.Name) + len(i.Value)
		}
		// The MATCH pattern also matches names such as block:1, which are dropped here.
		items = slices.DeleteFunc(items, func(i dialect.Item) bool { return !dialect.SaysLock(i.Name) })
		for _, i := range items[:min(len(items), dialect.MaxItems)] {
			r.add(i.Name, i.Value)
		}

		matches += int64(len(items))
		hasEnough := matches >= dialect.MaxItems || bytes > dialect.MaxRawBytes
		if cursor == 0 || hasEnough || r.Now().Sub(began) > rawSearchTime {
			break
		}
		// The pause is as long as the server worked on this page, so that other clients get at least half of its time.
		if store.Sleep(ctx, r.cost.since(before, 0).Server) != nil {
			break
		}
	}
	if cursor != 0 {
		r.raw.Problem = cmp.Or(r.raw.Problem, `only a part was searched for names with "lock"`)
	}
}
