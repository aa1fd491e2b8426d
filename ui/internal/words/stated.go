package words

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// This file words the user's statements, and the stated leaders that are missing.

// NoLeader is the label of a stated leader that has been missing for too long.
const NoLeader text.Safe = "NO LEADER"

// Statement says what was stated, without the glob.
func Statement(s *inspect.Statement) text.Safe {
	var hold, leaders text.Safe
	limit, isLimited := s.Limit()
	if isLimited {
		hold = "a limit of " + text.Exact(limit)
	} else if s.MaxHold == inspect.AnyLength {
		hold = "any length"
	}
	if s.IsLeader() {
		leaders = Plural(s.Leaders.Value, "leader", "leaders")
	}
	return Join(" and ", leaders, hold)
}

// Stated follows the label "stated". It is "" for a lock without a statement.
func Stated(l *inspect.Lock, now time.Time) text.Safe {
	if l.Stated == nil {
		return ""
	}
	stated := statementFor(l.ID.Key, l.Stated)
	if l.Stated.LeaderGlob != "" {
		leaders := inspect.Statement{Glob: l.Stated.LeaderGlob, Leaders: l.Stated.Leaders}
		limit := inspect.Statement{Glob: l.Stated.Glob, MaxHold: l.Stated.MaxHold}
		stated = statementFor(l.ID.Key, &leaders) + ", and " + statementFor(l.ID.Key, &limit)
	}
	switch {
	case l.State == inspect.Held && !l.IsCertain() && l.Stated.IsJob():
		return stated + "; not checked, since the key is only a possible lock"
	case l.Standing(now) == inspect.AgeUnknown:
		return stated + "; the age of this hold is " + UncertainAge(l.Age(now))
	}
	return stated
}

// UncertainAge follows "its age is", for a hold that may be older than its limit.
func UncertainAge(a inspect.Age) text.Safe {
	if !a.IsEstimate() {
		return "unknown"
	}
	return "only an estimate"
}

// statementFor adds the glob, unless that is just the key.
func statementFor(key string, s *inspect.Statement) text.Safe {
	named, _ := s.Key()
	return Statement(s) + onlyIf(named != key, " for "+text.Name(s.Glob))
}

// MissingLeaders returns the stated leaders of a snapshot that are known to be missing, the problems first.
func MissingLeaders(s *inspect.Snapshot) []inspect.Leadership {
	var problems, suspects []inspect.Leadership
	for _, l := range s.Leaders {
		if l.IsProblem(s.At) {
			problems = append(problems, l)
		} else if l.IsMissing() {
			suspects = append(suspects, l)
		}
	}
	return append(problems, suspects...)
}

// MissingLeader is a sentence without its full stop. Pass the time of the snapshot.
func (v Voice) MissingLeader(l inspect.Leadership, now time.Time) text.Safe {
	has := text.Safe("no leader")
	if l.Stated > 1 {
		found := "only " + Number(l.Leading)
		if l.Leading == 0 {
			found = "none"
		}
		has = found + " of its " + Number(l.Stated) + " leaders"
	}
	name := text.Name(l.Glob)
	length := text.Steady(l.MissingFor(now))
	switch {
	case l.MissingFor(now) < time.Second && l.MissingIsMinimum:
		return name + " has " + has + ", for an unknown time"
	case l.MissingIsMinimum:
		length = "at least " + length
	}
	if l.Stated > 1 {
		return name + " has " + has + ", and has had too few for " + length
	}
	return name + " has had no leader for " + length
}

// WhyNoLeader is a clause about the locks of a missing leader.
func (v Voice) WhyNoLeader(l inspect.Leadership) text.Safe {
	const mostNamed = 2
	key := func(one inspect.LapsedLeader) text.Safe { return v.Key(one.Key) }
	switch {
	case len(l.Lapsed) == 1 && l.Lapsed[0].Key == l.Glob:
		return "the lock is held, but its renewals have stopped"
	case len(l.Lapsed) > 0:
		return "the renewals of " + text.Some(l.Lapsed, mostNamed, key) + " have stopped"
	case l.Leading > 0:
		return "no other such lock is held"
	}
	return "no client holds the lock"
}

// StartLeader is the advice for a leader whose lock no client holds.
const StartLeader text.Safe = "Start its service, or read its log to see why no standby acquires the lock."

// leaderCandidates makes a warning of a missing leader only after its grace period, since each deploy leaves a gap.
func (b Briefing) leaderCandidates() []candidate {
	missing := MissingLeaders(b.Snapshot)
	if len(missing) == 0 {
		return nil
	}
	first := missing[0]
	short := b.MissingLeader(first, b.Snapshot.At)
	others := onlyIf(len(missing) > 1, "; "+Plural(len(missing)-1, "other statement lacks", "other statements lack")+" a leader too")
	long := short + ": " + b.WhyNoLeader(first) + others
	advice := StartLeader
	if len(first.Lapsed) > 0 {
		advice = "Press " + b.choose("↓", "j") + " for the lock that is not renewed."
	}

	if first.IsProblem(b.Snapshot.At) {
		fact := Fact{Label: "leader", Text: long, Short: short}
		return []candidate{advising(headProblem, Fact{Label: NoLeader, Text: long, Short: short}, advice, fact)}
	}
	wait := "Wait: a deploy leaves such a gap. It counts as a problem after " + text.Exact(inspect.LeaderGrace) + "."
	return []candidate{advising(headUnseen, noAlarmBut(short), wait, Fact{Label: "suspect", Text: long, Short: short})}
}
