package redis

import (
	"math"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

const (
	// One read of a server's facts sends factCommands commands: TIME, ROLE and INFO twice. One read of its settings
	// sends CONFIG GET settingCommands times.
	factCommands, settingCommands = 4, 5
	// Tracking sends leaseCommands commands for each renewal of its lease, and renews leaseRenewals times within the
	// duration that leaseFor returns.
	leaseCommands, leaseRenewals = 5, 3
)

// Overhead estimates the commands per second that a Watch sends to one server, apart from its reads of locks. tracked
// says whether the Watch would use CLIENT TRACKING there.
// info is the server's reply to INFO, and scanCount the COUNT of a SCAN. Of f, only Match, Budget, Interval and
// Background are used.
func Overhead(
	info string, db int, allowsTracking bool, f store.Find, scanCount int64,
) (perSecond float64, tracked bool) {
	var facts evidence.Facts
	readInfo(&facts, info)
	keys := keysIn(facts, db)
	passEvery := expectedPassInterval(keys, f.Budget)
	tracked = allowsTracking && whyNotListen(facts) == "" && passEvery > f.Interval
	if tracked {
		perSecond += leaseCommands * leaseRenewals / leaseFor(facts).Seconds()
		if f.Background && namesAll(f.Match) {
			passEvery *= trackedScanFactor
		}
	}

	pages := max(1, math.Ceil(float64(keys)/float64(scanCount)))
	every := func(period time.Duration) float64 { return 1 / max(period, f.Interval).Seconds() }
	roundTrip := every(0) // each poll measures one round trip
	scans := pages * every(passEvery)
	factReads := factCommands * every(infoAge)
	settingReads := settingCommands * every(factsAge)
	return perSecond + scans + roundTrip + factReads + settingReads, tracked
}
