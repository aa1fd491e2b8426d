package redis

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
	"dlock/lockcore/node"
)

// maxCompanionValue bounds the bytes that are read of a string to tell a companion from a lock. A
// companion is a lock's auxiliary key, such as its queue or fencing counter.
const maxCompanionValue = 128

// collectCompanion reports whether a key is named like a companion, and if so keeps it for
// [server.splitCompanions].
func (srv *server) collectCompanion(s *scanState, key string) bool {
	one, ok := evidence.Sight(srv.of.libraries, key)
	if ok {
		s.sightings = append(s.sightings, one)
	}
	return ok
}

// splitCompanions sorts the keys that are named like companions into real companions and locks. It goes by a key's
// type, or by the value of a string whose format is known. If the server rejects both reads, the name decides.
// Recently confirmed companions are not read again.
func (srv *server) splitCompanions(
	ctx context.Context, c *cost, sightings []evidence.Sighting,
) (locks []string, companions []evidence.Sighting, err error) {
	var rest []evidence.Sighting
	for _, one := range sightings {
		if srv.companions.has(one.Key, srv.Now()) {
			companions = append(companions, one)
		} else {
			rest = append(rest, one)
		}
	}
	locks, checked, err := srv.checkCompanions(ctx, c, rest)
	return locks, append(companions, checked...), err
}

// checkCompanions is [server.splitCompanions] without the cache.
func (srv *server) checkCompanions(
	ctx context.Context, c *cost, rest []evidence.Sighting,
) (locks []string, companions []evidence.Sighting, err error) {
	for len(rest) > 0 {
		n := min(chunk, len(rest))
		b := srv.batch()
		asked := make([]*redis.Cmd, n)
		for i, one := range rest[:n] {
			switch {
			case one.Place.Wrote != nil && srv.allowed("GETRANGE"):
				asked[i] = b.ask(ctx, "getrange", one.Key, 0, maxCompanionValue)
			case srv.allowed("TYPE"):
				asked[i] = b.ask(ctx, "type", one.Key)
			}
		}
		if _, _, err := srv.send(ctx, c, b); err != nil {
			return nil, nil, err
		}
		for i, one := range rest[:n] {
			switch e := srv.readTypeOrValue(asked[i]); {
			case e.Type == "none":
			case !one.Place.Confirms(e):
				// The key is not a companion, so it is read as a lock. That includes a deleted key, for which GETRANGE
				// returns "". The later read then finds it missing.
				locks = append(locks, one.Key)
			default:
				one.Type = e.Type
				if e.Type != "" {
					srv.companions.add(one.Key, srv.Now())
				}
				companions = append(companions, one)
			}
		}
		rest = rest[n:]
	}
	return locks, companions, nil
}

// readTypeOrValue parses the reply to TYPE or GETRANGE. The type is empty if the command was not sent
// or failed.
func (srv *server) readTypeOrValue(asked *redis.Cmd) dialect.Entry {
	if asked == nil {
		return dialect.Entry{}
	}
	command := strings.ToUpper(asked.Name())
	answer, err := asked.Text()
	switch {
	case command == "GETRANGE" && node.Classify(err) == node.WrongType:
		return dialect.Entry{Type: "no string"}
	case err != nil:
		srv.recordRejection(command, err)
		return dialect.Entry{}
	case command == "TYPE":
		return dialect.Entry{Type: answer}
	default:
		return dialect.Text("", answer)
	}
}

// companionCacheAge is how long dlock remembers that a key is a companion, before it reads the key again to confirm
// that.
const companionCacheAge = 5 * time.Minute

// companionCache has the keys that were confirmed to be companions. The whole set is discarded after companionCacheAge.
// Concurrent calls of add at that moment may lose a key, which only causes that key to be checked again.
type companionCache struct{ current atomic.Pointer[datedNames] }

type datedNames struct {
	*store.NameSet
	since time.Time
}

func (c *companionCache) has(name string, now time.Time) bool {
	set := c.current.Load()
	return set != nil && now.Sub(set.since) <= companionCacheAge && set.Has(name)
}

func (c *companionCache) add(name string, now time.Time) {
	if set := c.current.Load(); set == nil || now.Sub(set.since) > companionCacheAge {
		c.current.Store(&datedNames{store.NewNameSet(), now})
	}
	c.current.Load().Add(name)
}
