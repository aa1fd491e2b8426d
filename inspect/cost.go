package inspect

import (
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/internal/poll"
	"dlock/inspect/internal/redis"
	"dlock/inspect/store"
)

// A lock with less TTL than busyTTL left is taken to be renewed or to change hands all the time.
const busyTTL = time.Minute

// WatchedServer describes one Redis server for [EstimateCommands].
type WatchedServer struct {
	// Info is the server's reply to INFO, or "" if it rejects that. DB is the number of the database.
	Info           string
	DB             int
	AllowsTracking bool
	// Copies are the server's copies of the locks, as of At. Unread counts further locks, of which nothing is known.
	Copies []Copy
	At     time.Time
	Unread int
	// Records counts the keys beside those that are [Lock.SeemsRecord].
	Records int
}

// EstimateCommands returns about how many commands per second a Watch sends to a server, once it has run for a
// minute. hasScreen says that the caller uses [Inspector.SetVisible]. One snapshot does not show how often locks
// change hands, so a lock with a long TTL counts as untouched, and any other as read in full in each poll.
func EstimateCommands(c Config, s WatchedServer, hasScreen bool) float64 {
	c = poll.WithDefaults(c)
	find := store.Find{Match: c.Match, Budget: c.ScanBudget, Interval: c.Interval, Background: !hasScreen}
	if c.All {
		find.Match = append(find.Match, "*")
	}
	overhead, tracked := redis.Overhead(s.Info, s.DB, s.AllowsTracking, find, c.ScanCount)
	locks := len(s.Copies) + s.Unread + s.Records
	quiet := poll.QuietReads(c, locks, hasScreen, tracked)
	busy := poll.BusyReads(c, locks, hasScreen)
	perPoll := float64(s.Unread) * (quiet.TTL + quiet.IdleTime)
	perRecord := quiet.TTL + quiet.IdleTime
	if !hasScreen && !c.All {
		perRecord = poll.RestingCommands(c)
	}
	perPoll += float64(s.Records) * perRecord
	queries := make(map[string]float64) // a poll sends a query once, however many locks share it
	libraries := dialect.Libraries{Own: dialect.Dlocks(c.Prefix, 1)}
	for _, one := range s.Copies {
		reads := quiet
		if left, expires := one.Expiry.Remaining(s.At); expires && left < busyTTL {
			reads = busy
		}
		perPoll += reads.TTL + reads.IdleTime
		for _, query := range companionQueries(libraries, one) {
			queries[strings.Join(query, " ")] += reads.Companions
		}
	}
	for _, reads := range queries {
		perPoll += min(1, reads)
	}
	return overhead + perPoll/c.Interval.Seconds()
}

func companionQueries(libraries dialect.Libraries, c Copy) [][]string {
	entry, ok := c.Entry()
	if !ok {
		return nil
	}
	decoded, format := libraries.Recognise(entry)
	if curious, ok := format.(dialect.Curious); ok {
		return curious.Questions(entry, decoded)
	}
	return nil
}
