package store

import (
	"maps"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

// Request is one poll of a server. About and Find say what to read; a server may ignore the rest.
type Request struct {
	About []Question
	Find  *Find // nil to search for no other keys
	// With very many keys (Total), they are read in turns. InTurn is how many at the end of About are
	// such keys, of which only fast-changing data is needed.
	InTurn, Total int
	// Passed is when the server's last complete scan began, zero if there was none. A key that it has not
	// reported since did not exist then. PassedAll means that the scan left no key unread.
	// Discovered means that it left out the names that [Find.Discover] does not read.
	PassedAll, Discovered bool
	Passed                time.Time
	// Matched is [Progress.MatchBegan], and stands in for Passed for the keys that match the globs Match.
	Matched time.Time
	Match   []string

	Facts    bool // also read the server's facts if they are old
	Plain    bool // read only TTLs and values
	Once     bool // no poll follows, so a key that is read again must keep its idle time
	Retry    bool // retry what was rejected or postponed
	Refresh  bool // the user has asked for this poll
	Answered bool // the server replied to the previous request
}

// Question is a key to read, with its previous and its new sample.
type Question struct {
	Key  string
	From any // the caller's comparable handle; nil for a key that the caller does not know
	// Before is the previous sample, if Known.
	Before     evidence.Sample
	Known      bool
	Twin       *evidence.Reading // another server's reading, to reuse if equal; may be nil
	Fresh      bool              // read the value even if it seems unchanged
	Companions bool              // read the lock's auxiliary keys even if it seems unchanged
	Ended      bool              // the key was absent in Before, and no search has found it since
	// Background says that no user is looking at the lock, so that its idle time may wait for Companions.
	// Settled adds that nothing but a write is expected to change it: a server that reports writes need not read it.
	Background, Settled bool
	Sample              evidence.Sample // the result
}

// Find describes a search for locks that the caller does not know.
type Find struct {
	Match  []string // see [dialect.GlobMatches]
	Budget float64  // the share of the server's time that repeated searches may use
	Limit  Limit
	// Discover also finds the locks that do not match, among the keys whose name suggests one. Followed has
	// globs for the groups in which a search has found locks.
	Discover bool
	Followed []string
	// Survey also counts the names that do not match but look like locks.
	Survey bool
	// Interval, if above 0, is how often the search is repeated until the context ends. A server may then
	// keep connections open to find new keys sooner.
	Interval time.Duration
	// Background says that no user is waiting for a repeated search. It may then pause while the server reports writes.
	Background bool
	// OtherDatabases makes a repeated search count the locks of the other databases too.
	OtherDatabases bool
	// Thorough makes a Feed read idle times too, however many locks there are.
	Thorough bool
	// GiveUp, if above 0, lets a [Streamer] abort a search that has found more names and has read none of
	// their keys. It then reads none, and sets Report.GaveUp. With Discover it drops only the unread names that
	// match, and goes on for the others.
	GiveUp int
	// Last is the progress so far. Anew follows an outage, and restarts the current pass unless the server is
	// known to be the same. With SlotsMoved it always does.
	Last             Progress
	Anew, SlotsMoved bool
	// Sort splits found names into keys to read here and names for another server. Names that the caller
	// need not read are in neither list.
	Sort func(names []string) (about []Question, others []string)
}

// Limit bounds one step of a scan. Zero means no bound.
type Limit struct {
	Wall   time.Duration // elapsed time
	Server time.Duration // estimated server time
	Names  int           // names found
	// MayPreview lets a scan that expects very many locks stop once it has enough for a screen. It then sets
	// Progress.IsPreview, and the caller continues the scan as soon as it has shown those locks.
	MayPreview bool
}

// Report is the result of a request.
type Report struct {
	Answers    []Question          // the questions, with their samples
	Companions []evidence.Sighting // companions that were found
	Others     []string            // see Find.Sort
	Written    []string            // names that the server has reported as written, deleted or expired
	Progress   *Progress           // nil without a search
	Plain      bool                // only TTLs and values were read
	GaveUp     bool                // see Find.GiveUp
	// Err means that nothing is known of any key; see [evidence.FailureOf].
	Err error

	Facts    evidence.Facts // as last read
	Denied   []string       // commands that the server rejects
	Removed  []string       // those of Denied that the server does not have
	Unlisted string         // the error with which the server rejects a search, "" if it does not

	// The cost of the request: in total, and split into the other keys and those of InTurn.
	Commands           int
	Wire               time.Duration
	RTT                evidence.Maybe[time.Duration] // the shortest round trip
	Spent, SpentInTurn Spending
}

// Progress is the state of a search. A pass is one full scan of the keyspace.
type Progress struct {
	Names          int // of the last pass, or of the first pass so far
	Passes         int
	Cut            bool          // the last pass ended at a limit
	Began          time.Time     // of the last pass that was not cut
	Every          time.Duration // how far apart passes are
	Over           bool          // this is the last report of a feed
	Others, Unread int           // see Progress in package judge
	Denied         int           // likewise
	MorePossible   int           // likewise
	Capped         int           // likewise
	SamplesDenied  bool          // likewise
	LargestGroup   string        // likewise
	Unsampled      bool          // likewise
	Outside        int           // likewise
	Unsurveyed     bool          // likewise
	Cursor         any           // the store's private state, to resume from

	MatchPercent, LockNamesPercent int // see Progress in package judge
	// MatchBegan is Began for a faster pass that finds only the keys which match Find.Match, without the glob *.
	MatchBegan time.Time

	// IsPreview says that this step has stopped early, see Limit.MayPreview.
	IsPreview bool

	Percent   int       // of the pass under way, 0 if not known
	Tracked   time.Time // since when the server reports written keys, zero if it does not
	Untracked string    // why it does not report all keys that match

	Databases *[]evidence.Database // see Find.OtherDatabases
	Counting  bool                 // the first scan of one of them, or the first survey, is under way
}

// Spending is the elapsed time and the estimated server time of reading some keys.
type Spending struct {
	Keys         int
	Wall, Server time.Duration
}

// StaleAfter is how long a sample may wait for its consumer before it must be read again.
const StaleAfter = 5 * time.Second

// AnswerFrom builds the report of a server that lists all its locks in one round trip. locks has the
// samples by key; their Asked and Read are set here.
func (r Request) AnswerFrom(locks map[string]evidence.Sample, at *evidence.Trip) Report {
	took := at.Received.Sub(at.Sent)
	out := Report{Answers: r.About, Commands: 1, Wire: took, RTT: evidence.Known(took)}
	if f := r.Find; f != nil {
		names := slices.DeleteFunc(slices.Collect(maps.Keys(locks)), func(key string) bool {
			return !dialect.MatchesAny(f.Match, key)
		})
		out.Progress = &Progress{Names: len(names), Passes: f.Last.Passes + 1, Began: at.Sent}
		found, others := f.Sort(names)
		out.Answers = append(out.Answers, found...)
		out.Others = others
	}
	for n := range out.Answers {
		q := &out.Answers[n]
		if !q.Known && !r.Passed.IsZero() {
			q.Before = evidence.Sample{Asked: &evidence.Trip{Sent: r.Passed, Received: r.Passed}}
		}
		one := locks[q.Key]
		one.Asked = at
		one.Read = at
		q.Sample = one.Succeeds(q.Before)
	}
	return out
}
