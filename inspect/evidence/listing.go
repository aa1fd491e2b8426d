package evidence

import (
	"errors"
	"time"

	"dlock/inspect/dialect"
)

// Listing is one lock as a store other than Redis reports it. Its strings are raw bytes. They should not
// contain elapsed times, since a recording stores every change.
type Listing struct {
	Store dialect.Store
	// Decoded names the library and the holders. A token contains everything that a release compares.
	// Holder.Since is treated as the exact start of the hold.
	dialect.Decoded
	// Session is set if the hold ends with its holder's connection. Otherwise Life is the remaining TTL.
	// With neither, the lock never expires.
	Session bool
	Life    time.Duration
	// Extra has the waiters and the fencing token.
	Extra dialect.Extra
	// HeldBy maps a token to a time, on the server's clock, at which that holder already had the lock.
	HeldBy map[string]time.Time
	// ReleaseTokens maps a token to a longer one that also names the holder's open transaction.
	ReleaseTokens map[string]string
	// Statements maps a token to when its session last began or ended a statement, on the server's clock.
	Statements map[string]time.Time
	// Active says that the session of a holder is running a statement, or has just run one.
	Active bool
	// Idle says that the sessions of all holders have run no statement for long.
	Idle bool
	// OldTransaction says that a holder's transaction, or that of a possible holder, has been open for long.
	OldTransaction bool
	// EndStatement is the SQL that ends the only holder's statement, if that has run for long and waits for no lock.
	EndStatement string
	// OnlyHolder is set if one visible SQL session holds the lock.
	OnlyHolder SQLSession
	// Name is what the number of an advisory lock was derived from, if that is known.
	Name string
	// Details are shown with the lock, and Remarks become its findings. A remark replaces dlock's own
	// finding with the same ID.
	Details []Detail
	Remarks []Remark
	// Trace explains, in whole sentences, how to find the process of an unnamed holder.
	Trace string
	// Refusal says why no holder can be released and what to do instead, in sentences of which the first
	// begins in lower case. If it is "", Ending returns how to release a holder, or an error of the same
	// form.
	Refusal string
	Ending  func(dialect.Holder) (Ending, error)
}

// Detail is a store-specific field of a lock. Label is one word of up to eight letters.
type Detail struct{ Label, Text string }

// SQLSession is what a person needs to find a session on its server.
type SQLSession struct {
	Description string // with its ID, its user and its address
	Statement   string // that is running, without its literals; "" if there is none or it is hidden
}

// Remark is a finding about a lock or a server that comes from the store's client, not from package judge.
type Remark struct {
	ID           string
	Severity     string // High, Medium or Low
	Text, Advice string // whole sentences
}

// The severities of a [Remark].
const (
	High   = "high"
	Medium = "medium"
	Low    = "low"
)

// Ending describes a release in a store other than Redis, which ends the session or lease that owns the hold.
type Ending struct {
	// Command is what a user would type into the store's own client.
	Command string
	// Does describes the effect in a short clause: "revokes the lease 2f5e".
	Does string
	// Also names the other locks and keys that end with the hold.
	Also []string
	// Warnings are whole sentences. The first says what happens to the old holder.
	Warnings []string
	// Note is a sentence that the result must repeat, "" for none.
	Note string
	// Guard is a comparable, store-specific precondition. The store gets it back in [Action].
	Guard any
	// IfActive is set if any activity of the holder may be a new acquisition. After such activity, Command
	// and Guard release nothing and have the effect [dialect.Anew]; those of IfActive ignore it.
	IfActive *Action
	// IfHeld is for a user who was warned of such activity. It only requires that the holder still has the lock.
	IfHeld *Action
	// IfQuiet is set if Command and Guard ignore the holder's activity, since that cannot be a new acquisition.
	// After any activity, those of IfQuiet release nothing and have the effect [dialect.Anew].
	IfQuiet *Action
}

// Sample converts the listing, which must not be changed afterwards.
func (l *Listing) Sample(key string) Sample {
	d := l.Decoded
	d.Habits.Store = l.Store
	d.Habits.Session = l.Session
	r := Listed(dialect.Entry{Key: key}, d, func(_ dialect.Entry, h dialect.Holder) (string, error) {
		e, err := l.End(h)
		return e.Command, err
	})
	r.recognition.Listing = l
	return Sample{
		Presence: Present,
		Never:    l.Session || l.Life == 0,
		Life:     l.Life,
		Reading:  r,
		Beside:   BesideOf(l.Extra),
	}
}

// End returns how to release a holder, or an error that says why that is not possible.
func (l *Listing) End(h dialect.Holder) (Ending, error) {
	switch {
	case l.Refusal != "":
		return Ending{}, errors.New(l.Refusal)
	case l.Ending == nil:
		return Ending{}, errors.New(l.Store.Name() + " has no safe way to release this lock.")
	}
	return l.Ending(h)
}
