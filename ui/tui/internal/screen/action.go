package screen

import (
	"time"

	"dlock/inspect"
	"dlock/ui/internal/diagnosis"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui/internal/fn"
)

// This file makes the one action of a [Verdict] from the steps of an answer, and its background from the rest.

// nextStep returns the first step that has something to say on a screen. All that follows is its background.
func (sc *Context) nextStep(v *Verdict, steps []diagnosis.Step) (action, background text.Safe) {
	for _, s := range steps {
		todo := s.Advice
		if s.Short != "" {
			todo = words.Join(", then ", s.Short, sc.releaseKey(s, v)) + "."
		}
		trace := fn.OnlyIf(s.Kind == diagnosis.StepTrace && sc.CanSample, "Press o to trace its clients.")
		for _, sentence := range []text.Safe{todo, trace} {
			if action == "" {
				action = sentence
			} else {
				background = words.Join(" ", background, sentence)
			}
		}
		background = words.Join(" ", background, s.Background)
	}
	return action, background
}

// releaseKey is the clause that replaces the command of a release, or "".
func (sc *Context) releaseKey(s diagnosis.Step, v *Verdict) text.Safe {
	switch {
	case sc.ReadOnly != "":
		return ""
	case s.Kind == diagnosis.StepReleaseLeak && sc.OnLeakRow:
		return "press X to watch them for " + text.Clean(v.OverdueAge()) + " and release them"
	case s.Kind == diagnosis.StepReleaseLeak:
		return "type :release held " + text.Clean(v.OverdueAge())
	case s.Kind == diagnosis.StepRelease:
		return "press X"
	}
	return ""
}

// CanBeMuted reports whether a mute would end the lock's alarm.
func CanBeMuted(l *inspect.Lock) bool {
	return l.Status().Problem() && !l.Muted && !l.Mute().Status().Problem()
}

// muteOffer says what a mute is for, or is "".
func muteOffer(v *Verdict) text.Safe {
	switch {
	case !CanBeMuted(v.Lock):
		return ""
	case v.Conclusion == inspect.SeemsStuck, v.Conclusion == inspect.SeemsHung:
		return "If it is a long job, press I to mute it."
	}
	return "If this is normal for its group, press I to mute it."
}

// adviseWithoutAnswer sets the action for a key that is not held, not certainly a lock, or on unreachable nodes.
func (sc *Context) adviseWithoutAnswer(v *Verdict) {
	l := v.Lock
	advice := sc.Briefing().OfLock(l).Do.Text
	canTrace := l.TraceResult == nil && l.OnRedis() && sc.CanSample
	switch {
	case l.Hot() && l.IsCertain():
		sc.adviseWithoutAlarm(v, nil)
	case l.Has(inspect.Perhaps) && l.State != inspect.Expired && canTrace:
		v.Action.Text = "Press o to see whether clients use this key as a lock."
		v.Background = advice
	case l.State == inspect.Unknown && l.Votes.Unreachable > 0 && l.OnRedis():
		v.Action.Text = advice
		v.Action.Short = "Press 2 to see which nodes cannot be read, and restore them."
	default:
		v.Action.Text = advice
	}
}

// adviseWithoutAlarm sets the action for a lock that is neither a problem nor a suspect. dlock why has
// traced such a lock, and was asked about it by name. Here a trace comes first, and the user may only
// have moved the cursor over it.
func (sc *Context) adviseWithoutAlarm(v *Verdict, steps []diagnosis.Step) {
	v.NeedsNoAction = true
	seesWaiters := sc.seesWaiters(v)
	needsTrace := !seesWaiters || sc.hasOnlyOldTrace(v.Lock)
	switch {
	case needsTrace && sc.Briefing().Samples && v.Lock.OnRedis():
		v.Action.Text = "If clients are slow or blocked, press o to find the holder and waiters."
	case len(steps) == 0 && seesWaiters:
		v.Action.Text = "No action needed."
	default:
		v.Action.Text = "No action is needed unless work is stuck."
		ifStuck, background := sc.nextStep(v, steps)
		v.Background = words.Join(" ", ifStuck, background)
	}
	if sc.hasFailedNodes() {
		v.Action.Text = sc.Summary().Do.Text
	}
}

// hasFailedNodes reports whether a node, or a member of a store, is down or cannot be read. That puts every lock at
// risk, however healthy it is.
func (sc *Context) hasFailedNodes() bool {
	_, membersDown, _ := words.Members(sc.Target())
	return len(words.Failed(sc.Target())) > 0 || len(membersDown) > 0
}

// mayStartTrace reports whether the key o is likely to show something new about a lock.
func (sc *Context) mayStartTrace(l *inspect.Lock) bool {
	lacksTrace := l.TraceResult == nil || sc.hasOnlyOldTrace(l)
	return lacksTrace && sc.CanSample && !sc.TraceLacksResults
}

// hasOnlyOldTrace reports whether all that is known of a lock's waiters is from a trace that ended too
// long ago to say that none waits now.
func (sc *Context) hasOnlyOldTrace(l *inspect.Lock) bool {
	fromLibrary := l.Waiters.Known && !l.WaitersAreTraced()
	return l.TraceResult != nil && !fromLibrary && sc.Now.Sub(l.TraceResult.At) >= time.Minute
}

// afterHolderCheck is the action once the holder command has reported on the holder, or "".
func (sc *Context) afterHolderCheck(l *inspect.Lock) text.Safe {
	state := sc.HolderState(l)
	status := l.Status().Name
	switch {
	case state == "", l.Habits.Session: // its store has advice of its own, and may allow no release
	case state == holder.Gone:
		if sc.ReadOnly == "" {
			return "Press X to release the lock."
		}
		return "Release the lock from a session that is not read-only."
	case status == inspect.StatusLost, status == inspect.StatusTwoHolders: // progress does not make that holder safe
	case status == inspect.StatusBlocking || l.LikelyAwaited() || l.Expiry.Never:
		return "Check that the holder is making progress; if not, stop it."
	}
	return ""
}
