package redis

import (
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/evidence"
)

// queryFieldTTLs finds the expiry of hashes that have no TTL while all their fields have one. Such a
// hash is deleted with its last field, which PTTL does not show.
func (srv *server) queryFieldTTLs(ctx context.Context, c *cost, questions []*question) error {
	if !srv.allowed("HPTTL") || !srv.fieldsMayExpire() {
		return nil
	}
	b := srv.batch()
	asked := make(map[*evidence.Sample]*redis.Cmd)
	for _, q := range questions {
		s := &q.Sample
		e := s.Reading.Entry()
		isWholeHash := e.Type == "hash" && len(e.Items) > 0 && !e.Cut
		if s.Presence != evidence.Present || !s.Never || !isWholeHash {
			continue
		}
		args := []any{"hpttl", q.Key, "fields", len(e.Items)}
		for _, i := range e.Items {
			args = append(args, i.Name)
		}
		asked[s] = b.ask(ctx, args...)
	}

	sent, received, err := srv.send(ctx, c, b)
	if err != nil {
		return err
	}

	at := &evidence.Trip{Sent: sent, Received: received}
	for s, cmd := range asked {
		if err := cmd.Err(); err != nil && !nilReply(err) {
			srv.recordRejection("HPTTL", err)
		} else if ttl, ok := longestField(cmd.Val()); ok {
			read := *s.Reading
			read.FieldsEnd = true
			s.Never = false
			s.Life = clampTTL(ttl)
			s.Asked = at
			s.Reading = &read
		}
	}
	return nil
}

// readFieldExpiries reads when each field of a hash expires, so that an undo can restore the field with its expiry. It
// does so whether or not the key itself has a TTL.
func (r *rawReader) readFieldExpiries(ctx context.Context) {
	entries := r.raw.Entries
	hasFields := r.raw.Type == "hash" && len(entries) > 0
	if !hasFields || !r.allowed("HPTTL") || !r.fieldsMayExpire() {
		return
	}
	args := []any{"hpttl", r.raw.Key, "fields", len(entries)}
	for _, e := range entries {
		args = append(args, e.Name)
	}

	now := r.Now()
	clock := r.known().Clock
	if clock.Known {
		now = clock.Server.Add(now.Sub(clock.Ours))
	}
	// An error is ignored, since the release of a field does not need its expiry.
	reply, _ := r.try(ctx, args...)
	ttls, _ := reply.([]any)
	for i := range min(len(ttls), len(entries)) {
		ms, isNumber := ttls[i].(int64)
		if isNumber && ms >= 0 {
			entries[i].FieldExpiry = now.Add(clampTTL(ms)).UnixMilli()
		}
	}
}

// longestField parses the reply to HPTTL; ok means that every field expires.
func longestField(reply any) (ms int64, ok bool) {
	ttls, _ := reply.([]any)
	for _, one := range ttls {
		ttl, isNumber := one.(int64)
		if !isNumber || ttl == -1 {
			return 0, false
		}
		ms = max(ms, ttl) // -2 is a field that has just expired
	}
	return ms, len(ttls) > 0
}

// fieldsMayExpire is false for a server that is known to be too old for HPTTL (Redis 7.4). Any other server is sent the
// command until it rejects it.
func (srv *server) fieldsMayExpire() bool {
	var major, minor int
	_, err := fmt.Sscanf(srv.known().Version, "%d.%d", &major, &minor)
	isRecent := major > 7 || major == 7 && minor >= 4
	return err != nil || isRecent
}
