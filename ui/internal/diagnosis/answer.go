package diagnosis

import (
	"cmp"
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/cmdline"
	"dlock/ui/internal/lockdesc"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// Writer words the answers about the locks of a snapshot.
type Writer struct {
	Voice    words.Voice
	Snapshot *inspect.Snapshot
	// Named says that the user has chosen the lock. Only then is a release offered for a holder that may be alive.
	Named bool
	// Several says that one answer describes several similar locks. The answer then offers no release command.
	Several bool
	// Subject replaces the key in the verdict's sentence, on a screen that already shows the key. If it is "", the key
	// is used.
	Subject text.Safe
	// OmitsHolder keeps the holder's name out of the steps, for a screen that has no room for it there.
	OmitsHolder bool
	// ShowsStatus says that the screen already shows the lock's status, such as DEGRADED, beside the verdict.
	ShowsStatus bool
	// MayStartTrace says that the lock has no recent trace, and that the user can start one.
	MayStartTrace bool
	// SparesStated says that releasing a leak will skip the locks whose stated hold limit allows them to be held for
	// longer. The live view sets it, since its force-release (X) skips such locks.
	SparesStated bool
	// StandsAlone says that each answer is read by itself, as in JSON. It must then include the warnings about nodes,
	// which the text of dlock why prints once at its top.
	StandsAlone bool
	// Access has the options, such as --db, that a suggested command needs to reach the same servers. Access and Run
	// may both be zero.
	Access cmdline.Access
	Run    Run

	asked *Case // the lock that the user has named, or nil
	// singledOut gets the same steps as if the user had named it. It may be nil; see [Survey.singledOut].
	singledOut *inspect.Lock
	// sortedLocks returns the snapshot's locks, sorted by key. It is nil unless [Survey.Writer] has made this writer.
	sortedLocks func() []*inspect.Lock
}

// Writer returns the writer of a survey's answers.
func (s *Survey) Writer(style words.Voice, access cmdline.Access) Writer {
	return Writer{
		Voice:    style,
		Snapshot: &s.Snapshot,
		Named:    s.Asked != nil && !s.IsAmbiguous(),
		Several:  s.IsAmbiguous(),
		Access:   access,
		Run:      s.Run,
		asked:    s.Asked,

		singledOut:  s.singledOut(),
		sortedLocks: s.sortedLocks,
	}
}

// singledOut returns the only lock with a problem, if the user's glob has chosen it or it cannot be data. Otherwise the
// user has to name the key before an answer offers to delete it.
func (s *Survey) singledOut() *inspect.Lock {
	if len(s.Problems) != 1 {
		return nil
	}
	l := s.Problems[0].Lock
	isOnlyProblemOfAll := s.Asked == nil && s.Count() == 1
	// A document may be a record even under lock:, such as that of a locked account, and its owner is then no holder.
	mayBeRecord := l.StoresRecord()
	isSurelyLock := l.OnRedis() && l.IsCertainWithoutGlob() && !dialect.NamedLikeData(l.ID.Key) && !mayBeRecord
	if len(s.Globs) > 0 || isOnlyProblemOfAll && isSurelyLock {
		return l
	}
	return nil
}

func (w Writer) format() lockdesc.Format {
	return lockdesc.Format{ASCII: w.Voice.ASCII, Live: w.Voice.Live}
}

// plainWriter returns a writer without a style or connection options, for text that has no keys or commands.
func (s *Survey) plainWriter() Writer { return s.Writer(words.Voice{}, cmdline.Access{}) }

// Answer is all that dlock says about one lock: the verdict, the evidence and the steps.
type Answer struct {
	// Sentence is the verdict. It may go on to say which clients are affected, and that a failover may be the cause.
	Sentence text.Safe
	// Evidence has the most important fact first.
	Evidence []Fact
	// Steps has the next step first. It is empty if there is nothing to do.
	Steps []Step
	// Stored describes the content of a key in an unknown format, line by line.
	Stored []text.Safe
}

func (a Answer) hasRelease() bool {
	return slices.ContainsFunc(a.Steps, func(s Step) bool { return s.Kind == StepRelease })
}

// Topic is what a fact is about. JSON has its value, and screens its [Topic.Label].
type Topic string

// Label is the word before a fact. All screens label waiters alike, while programs rely on the topic's value.
func (t Topic) Label() string {
	if t == AboutWaiting {
		return "waiters"
	}
	return string(t)
}

// The topics.
const (
	AboutEarlier  Topic = "earlier"
	AboutCause    Topic = "cause"
	AboutHeld     Topic = "held"
	AboutUsually  Topic = "usually"
	AboutStated   Topic = "stated"
	AboutUsed     Topic = "used"
	AboutWaiting  Topic = "waiting"
	AboutFrom     Topic = "from"
	AboutHolder   Topic = "holder"
	AboutSession  Topic = "session"
	AboutRunning  Topic = "running"
	AboutAttempt  Topic = "attempt"
	AboutOldest   Topic = "oldest"
	AboutLeaked   Topic = "leaked"
	AboutExpires  Topic = "expires"
	AboutVotes    Topic = "votes"
	AboutTraced   Topic = "traced"
	AboutErrors   Topic = "errors"
	AboutFailover Topic = "failover"
	AboutStored   Topic = "stored"
)

// Fact is one labelled line of an [Answer]'s evidence. A [Writer] words it, and commands and views only select and
// lay it out. They select by Topic, and never parse Text. The live view converts it to a [words.Fact].
type Fact struct {
	Topic Topic
	Text  text.Safe
}

// Explain returns the answer about one lock: it turns the lock's assessment into a verdict, evidence and steps.
func (w Writer) Explain(c Case) Answer {
	if c.Lock.ReportedProblem() != nil {
		return w.explainReported(c)
	}
	s := explainedLock{Writer: w, Case: c, key: keyWithName(w.Voice, c.Lock), now: w.Snapshot.At}
	answer := s.withOwnStall(s.withSkippedNodes(s.withStrayCopy(s.atLastReply())))

	// The server stopped replying during the run, so the verdict may be out of date. Show it only as earlier evidence,
	// and drop the steps, which may include a release.
	if w.Named && w.Run.Stalled && c.Class() != Problem {
		answer.Evidence = slices.Insert(answer.Evidence, 0, Fact{AboutEarlier, answer.Sentence})
		answer.Sentence = "dlock cannot tell the state of " + s.key + ": " + serverStopped + "."
		answer.Steps = nil
	}
	answer.Sentence = w.withDatabase(answer.Sentence)
	return answer
}

func (c explainedLock) atLastReply() Answer {
	switch {
	case c.Run.Stored != nil && c.Run.Stored.key == c.Lock.ID.Key:
		return c.withStored(c.answer())
	case c.isUntracedCount(c.Case):
		return c.withCopies(c.untracedCount())
	case c.IsOnlyRewritten(c.Case):
		return c.withCopies(c.rewritten())
	case c.isUnrecognised():
		return c.unrecognised()
	case c.missing && words.KeyOutlivesLock(c.Lock):
		return Answer{Sentence: c.key + " is free: " + words.NoHolderLeft + "."}
	case c.isReserved():
		return c.reserved()
	case c.missing:
		return c.withoutKey()
	}
	return c.answer()
}

func (c explainedLock) answer() Answer {
	about := c
	about.key = cmp.Or(c.Subject, c.key)
	facts := append(c.withStated(c.evidence()), c.earlierFailover())
	return c.withCopies(Answer{
		Sentence: words.Join(" ", about.sentence(), c.quarantineNote(), c.failoverNote()),
		Evidence: c.withServerErrors(slices.DeleteFunc(facts, func(f Fact) bool { return f.Text == "" })),
		Steps:    c.steps(),
	})
}

// explainedLock pairs a [Writer] with the one lock that it is explaining. The field key is the lock's name as the
// answer prints it, and now is the time of the snapshot.
type explainedLock struct {
	Writer
	Case
	key text.Safe
	now time.Time
}

func (c explainedLock) minute(at time.Time) text.Safe { return text.TimeOfDay(at, c.now, "15:04") }

func onlyIf(condition bool, s text.Safe) text.Safe {
	if condition {
		return s
	}
	return ""
}
