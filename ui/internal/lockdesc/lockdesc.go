// Package lockdesc decides what a person reads of a lock: its status, holders, age, TTL, votes and waiters, and
// whether its value is masked. Views and commands lay a [Description] out, and choose none of these facts
// themselves, so that they cannot disagree.
//
// Each part has its own file, with its type and its text. client.go has the one rule for what to call a client.
// The parts that sort orders and counts need of every lock can also be had alone, as from [StatusOf].
//
// JSON, metrics and --fail-on use [inspect.Lock] instead, since scripts and alerts depend on its meanings.
package lockdesc

import (
	"strconv"
	"time"

	"dlock/inspect"
	"dlock/ui/internal/text"
)

// Description is what a person reads of one lock at one time.
type Description struct {
	Status  inspect.Status
	Holders Holders
	TTL     TTL
	Votes   Votes
	Age     Age
	Waiters Waiters
}

// Of describes a lock. It writes no text, so a long list pays only for the cells that it shows.
func Of(l *inspect.Lock, now time.Time) Description {
	held := WithLastHolder(l)
	return Description{
		Status:  l.Status(),
		Holders: HoldersOf(held),
		TTL:     TTLOf(held, now),
		Votes:   VotesOf(l),
		Age:     AgeOf(l, now),
		Waiters: WaitersOf(l),
	}
}

// Format changes how a fact is written, and never which fact is.
type Format struct {
	// ASCII keeps marks such as ≥ and … to ASCII.
	ASCII bool
	// Live has short tokens, and times that change seldom. Otherwise names and tokens are quoted as commands take them.
	Live bool
	// WholeTokens leaves printed tokens uncut, for output that has no width.
	WholeTokens bool
}

func (f Format) mark(unicode, ascii text.Safe) text.Safe {
	if f.ASCII {
		return ascii
	}
	return unicode
}

func (f Format) atLeast() text.Safe { return f.mark("≥", ">=") }

func (f Format) atMost() text.Safe { return f.mark("≤", "<=") }

func (f Format) fitter() text.Fitter { return text.Fitter{ASCII: f.ASCII} }

func (f Format) ellipsis() text.Safe { return f.fitter().Truncate("……", 1) }

func number(n int) text.Safe { return text.Clean(strconv.Itoa(n)) }

func onlyIf(condition bool, s text.Safe) text.Safe {
	if condition {
		return s
	}
	return ""
}
