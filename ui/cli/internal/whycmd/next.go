package whycmd

import (
	"slices"
	"time"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/mute"
	"dlock/ui/text"
	"dlock/ui/words"
)

// step is what to do next: some sentences, and the commands that follow them.
type step struct {
	advice   text.Safe
	commands []text.Safe
}

func (c subject) command(name, key string, options ...string) []text.Safe {
	return []text.Safe{cmdutil.ShellCommand(name, []string{key}, slices.Concat(options, c.options)...)}
}

func (c subject) again(options ...string) []text.Safe {
	return c.command("why", asArgument(c.lock.ID.Key), options...)
}

// asArgument writes a key so that dlock why does not take it for a glob.
func asArgument(key string) string {
	if isGlob(key) {
		return cmdutil.EscapeGlob(key)
	}
	return key
}

func (c subject) next() step {
	l, advice := c.lock, text.Safe("")
	if !c.isProblem(l) {
		return c.nextIfHealthy()
	}
	if f := c.cause(); f != nil {
		advice = words.Prose(f.Advice)
	}
	switch name := c.status.Name; {
	case name == inspect.StatusLeak:
		return step{advice + " To list them:", c.command("ls", mute.GlobOf(c.groupOf(l)), "--only", "overdue")}
	case name == inspect.StatusDeadlock:
		return step{"Stop one holder, such as " + c.deadlocked() + ", and fix the order in which the code acquires these locks. " +
			"Once it has stopped, release its lock with the token that this shows:", c.command("get", l.ID.Key)}
	case name == inspect.StatusSplit && len(c.releases()) > 0 && !c.holderIsAlive() && l.Renewals == 0:
		return step{"Check that none of its holders is running. Then:", c.releases()}
	case !c.isStuck() && (name == inspect.StatusSplit || name == inspect.StatusPartial || name == inspect.StatusUnknown || name == inspect.StatusDegraded):
		return step{advice + " For each node's copy:", c.command("get", l.ID.Key)}
	case !c.isStuck():
		return step{advice + " To follow its clients:", c.command("who", cmdutil.EscapeGlob(l.ID.Key), "--for", "1m")}
	case c.holderIsAlive() && l.OnRedis():
		return step{"Check that " + c.suspect() + " is making progress, and stop it if not. A release would not stop it. Then check again:", c.again()}
	case !l.OnRedis() && (!c.holderIsIdle() || len(l.Holders()) != 1 || len(c.releases()) == 0):
		return step{advice + " For the details:", c.command("get", l.ID.Key)}
	case !l.OnRedis():
		return step{"Check that " + c.suspect() + " is not working. A release " + words.Prose(l.Told.Does) + ":", c.releases()}
	case len(l.Holders()) != 1 || len(c.releases()) == 0:
		return step{"Check that its holders are not running. For the details:", c.command("get", l.ID.Key)}
	}
	return step{c.doubt() + "Check that " + c.suspect() + " is not running. Then:", c.releases()}
}

// doubt names what else looks like this abandoned lock, and what tells them apart.
func (c subject) doubt() text.Safe {
	neverReleased := c.group == nil || c.group.Released == 0
	switch {
	case neverReleased && !c.lock.SureWithoutGlob():
		return "Its name does not say that it is a lock. A daily key, an idempotency key or other data that is set once looks the same, " +
			"and must not be deleted: the code that sets it shows whether it is ever released. "
	case c.mayBeMeantToExpire():
		return "A long job, a leader that rarely renews and a daily key look the same: the code that sets it shows whether it is renewed or released. "
	}
	return ""
}

// releases has a command for each of the lock's tokens, or none if dlock cannot release one of them.
func (c subject) releases() (commands []text.Safe) {
	const most = 3
	l := c.lock
	if len(l.Owners) > most || !l.OnRedis() && l.Told == nil {
		return nil
	}
	for _, o := range l.Owners {
		if _, err := inspect.PlanRelease(*l, o.Token); err != nil {
			return nil
		}
		if o.Holds || l.State == inspect.Split {
			commands = append(commands, c.command("release", l.ID.Key, "--token", l.ReleaseToken(o.Token))...)
		}
	}
	return commands
}

// deadlocked names the holder of a lock in a deadlock, which shows as a waiter for the next one.
func (c subject) deadlocked() text.Safe {
	if next, _ := c.report.Lock(c.waitsFor(c.lock.ID.Key)); len(c.traced.Holders) == 0 && len(next.Waiters) == 1 {
		return "the client at " + text.Clean(next.Waiters[0].Addr)
	}
	return c.suspect()
}

// suspect names the holder as well as the evidence allows.
func (c subject) suspect() text.Safe {
	o, _ := c.lock.Holder()
	switch {
	case o.Name != "":
		return c.voice.Owner(o)
	case len(c.traced.Holders) > 0:
		return "the client at " + text.Clean(c.traced.Holders[0].Addr)
	case !c.began().IsZero():
		return "the job from " + minute(c.began())
	}
	return "its holder"
}

func (c subject) nextIfHealthy() step {
	switch l := c.lock; {
	case !c.exists(l):
		return step{}
	case !l.Sure() && l.State != inspect.Expired:
		return step{"For the details:", c.command("get", l.ID.Key)}
	case endings(c.traced.Holds, trace.Released) > 0 || l.State == inspect.Expired || l.Muted:
		return step{}
	case c.isRenewed():
		return step{advice: "A hung process whose watchdog still runs looks the same. If work is stuck, check that " + c.suspect() + " is making progress."}
	case l.UsuallyExpires() || endings(c.traced.Holds, trace.Expired) > 0:
		return step{"A job that always outlasts its TTL looks the same, but for its late release. To look for one:",
			c.command("who", cmdutil.EscapeGlob(l.ID.Key), "--for", "10m")}
	case !l.OnRedis() && !c.isAwaited():
		return step{}
	case c.expiresWithin(time.Minute):
		return step{"It frees itself soon, unless it is renewed. If clients still wait then:", c.again()}
	case c.isAwaited():
		return step{"A hold is stuck after 45s at the earliest. To look longer:", c.again("--for", "1m")}
	}
	return step{"A job that is running, a dead holder and a key that is meant to expire look the same until a client tries to acquire it. To look longer:",
		c.again("--for", "5m")}
}

func (c subject) expiresWithin(d time.Duration) bool {
	left, expires := c.lock.Ends().Remaining(c.At)
	return expires && left < d
}
