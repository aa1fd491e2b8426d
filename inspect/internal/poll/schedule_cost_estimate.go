package poll

// screenRows is about how many locks a screen shows.
const screenRows = 30

// Reads says how often a Watch reads the TTL, the idle time and the companions of an average lock: 1 is in each poll,
// and 0.1 in every tenth.
type Reads struct{ TTL, IdleTime, Companions float64 }

// QuietReads estimates the reads of an old lock that no client touches, on a server with the given number of locks.
// tracked says that the server reports writes. It follows the rules of schedule_skip_reads.go. c must be a result of
// [WithDefaults].
func QuietReads(c Config, locks int, hasScreen, tracked bool) Reads {
	inTurn := 1 / float64(companionPolls(locks, c.Interval))
	background := Reads{TTL: 1, IdleTime: inTurn, Companions: inTurn}
	switch {
	case locks > maxKeysEachPoll:
		// The rotation may use half of the share of server time that ScanBudget allows. keyFloor is the least time that
		// reading a key is assumed to take, so affordable is an upper bound on the keys read per poll.
		affordable := float64(c.Interval) * c.ScanBudget / 2 / float64(keyFloor)
		return Reads{TTL: min(1, affordable/float64(locks))}
	case hasScreen && locks <= visibleUsual:
		background.IdleTime = 1
	case tracked:
		background.TTL = inTurn
	case !hasScreen:
		background.TTL = max(inTurn, 1.0/pollsPerRead)
	}
	if !hasScreen {
		return background
	}
	visible := min(1, screenRows/float64(max(1, locks)))
	mix := func(inBackground float64) float64 { return visible + (1-visible)*inBackground }
	return Reads{mix(background.TTL), mix(background.IdleTime), mix(background.Companions)}
}

// RestingCommands estimates how many commands per poll a Watch without a screen sends for a key that seems to be an
// application's data and not a lock. Such a key "rests": it is read only about once every restFor (see
// schedule_records.go). c must be a result of [WithDefaults].
func RestingCommands(c Config) float64 {
	const perRead = 3 // the TTL, the idle time and the value
	return perRead * min(1, c.Interval.Seconds()/restFor.Seconds())
}

// BusyReads is [QuietReads] for a lock that clients write all the time.
func BusyReads(c Config, locks int, hasScreen bool) Reads {
	reads := QuietReads(c, locks, hasScreen, false)
	if locks <= maxKeysEachPoll {
		reads.TTL = 1
		reads.IdleTime = 1
	}
	return reads
}
