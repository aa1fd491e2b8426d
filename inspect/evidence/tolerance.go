package evidence

import "time"

// Two readings of one expiry never agree exactly. These are all the tolerances for comparing them, the
// narrowest first. Use the narrowest that the sources allow: on a busy lock, the next holder's expiry is only
// milliseconds from the last one's.
const (
	// ServerClockSlack applies if both times are by the server's own clock, as those of MONITOR and TIME are.
	// The server rounds to a millisecond, and reads its clock at different points of a command.
	ServerClockSlack = 3 * time.Millisecond
	// ClockSlack is how far two measurements of one expiry may differ due to timers and scheduling,
	// if the round trip of each is accounted for.
	ClockSlack = 5 * time.Millisecond
	// LatencySlack applies to expiries that were computed without their round trips, such as those of two
	// snapshots. It is half of RenewalStep, so that no renewal hides in it.
	LatencySlack = RenewalStep / 2
	// RenewalStep is how far an expiry must move to count as a renewal.
	RenewalStep = 50 * time.Millisecond
	// OtherClockSlack applies if another process or connection made one reading, and a needless difference
	// would stop a release or lose an age. It is still far shorter than a hold that a person looks at.
	OtherClockSlack = 100 * time.Millisecond
	// PolledEndSlack applies between the end of a hold as polling estimates it and as a trace does. The token
	// identifies the hold there, and the time only tells apart the holds of a value that repeats.
	PolledEndSlack = 500 * time.Millisecond
	// SlowReplySlack applies after a slow reply, and to times that are stored in seconds. A match within it
	// makes the same hold likely, and does not prove it.
	SlowReplySlack = time.Second
)

// ClockDrift is how far two clocks may have drifted apart in a time, which is added to a tolerance. NTP slews
// each clock by at most half a millisecond per second.
func ClockDrift(elapsed time.Duration) time.Duration { return elapsed / 1000 }
