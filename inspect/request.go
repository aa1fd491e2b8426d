package inspect

import (
	"maps"
	"slices"
	"time"
)

// Request is what a server is asked in one look. About and Find say what is wanted; a
// server may ignore the rest.
type Request struct {
	About []asked
	Find  *Find // nil: no other keys are looked for
	// InTurn is how many questions at the end of About are only for what changes fast,
	// since there are so many keys, Total in all, that they take turns.
	InTurn, Total int
	// Passed is when the server's last whole search began, zero if there was none. A key
	// of which the server has not told since was not there then.
	Passed   time.Time
	Facts    bool // ask the server about itself if that was long ago
	Plain    bool // ask for nothing but remaining lives and values
	Retry    bool // try again what was refused or put off
	Answered bool // the server answered the request before
}

// asked is a key that a server is asked about, with room for the answer.
type asked struct {
	key  string
	from any // the asker's own, comparable; nil for a key that the asker does not know
	// Before is what the server told last, if Known.
	before sample
	known  bool
	twin   *reading // what another server told; nil is nothing
	fresh  bool     // the value is to be read in any case
	asks   bool     // companions are asked though nothing else is new
	sample sample   // the answer
}

// Find says how to look for locks that the asker does not know.
type Find struct {
	Match  []string // see [GlobMatches]
	Budget float64  // the share of the server's time that repeated searches may use
	Limit  slice
	// Last is how far the search was. With Anew the pass under way is given up, since the
	// server was away.
	Last scanned
	Anew bool
	// Sort turns names that were found into questions, and sets those apart that another
	// server is to be asked about. Names of which the asker knows enough are in neither list.
	Sort func(names []string) (about []asked, others []string)
}

// Report is what came of a request.
type Report struct {
	asked   []asked    // the questions, with their samples
	sights  []sighting // companions that were found
	others  []string   // see Find.Sort
	scanned *scanned   // nil if nothing was looked for
	plain   bool       // nothing but remaining lives and values was asked for
	// Err says that nothing is known of any key, see [evidence.FailureOf].
	err error

	Facts    facts    // as the server told them last
	Denied   []string // commands that the server refuses
	Unlisted string   // the server's word for refusing to search, "" if it does not

	// What the request has cost: in all, and for the questions before and in InTurn.
	Commands   int
	Wire       time.Duration
	RTT        Maybe[time.Duration] // the shortest round trip
	keys, rest spending
}

// scanned is how far a search is.
type scanned struct {
	names  int // of the last pass, or of the first pass so far
	passes int
	cut    bool          // the last pass ended at a limit
	began  time.Time     // of the last pass that was not cut
	every  time.Duration // how far apart passes are
	over   bool          // this is the last report of a feed
	Cursor any           // the server's own, to go on from
}

// AnswerFrom makes the report of a server that lists all its locks in one round trip.
// The samples are by key, and Asked is set here.
func (r Request) AnswerFrom(locks map[string]sample, at *trip) Report {
	took := at.received.Sub(at.sent)
	out := Report{asked: r.About, Commands: 1, Wire: took, RTT: Known(took)}
	if f := r.Find; f != nil {
		names := slices.DeleteFunc(slices.Collect(maps.Keys(locks)), func(key string) bool { return !matchesAny(f.Match, key) })
		out.scanned = &scanned{names: len(names), passes: f.Last.passes + 1, began: at.sent}
		found, others := f.Sort(names)
		out.asked, out.others = append(out.asked, found...), others
	}
	for n := range out.asked {
		q := &out.asked[n]
		if !q.known && !r.Passed.IsZero() {
			q.before = sample{asked: &trip{r.Passed, r.Passed}}
		}
		one := locks[q.key]
		one.asked, one.read = at, at
		q.sample = one.succeeds(q.before)
	}
	return out
}
