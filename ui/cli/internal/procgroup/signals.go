package procgroup

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// EndSignals ask a program to end.
var EndSignals = []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}

// Notify is signal.Notify for those of the signals that are not to be ignored.
func Notify(c chan<- os.Signal, signals ...os.Signal) {
	// Without any, signal.Notify would mean all.
	signals = notIgnored(signals...)
	if len(signals) > 0 {
		signal.Notify(c, signals...)
	}
}

// NotifyContext is a context that ends when the program is asked to.
func NotifyContext(ctx context.Context) (context.Context, context.CancelFunc) {
	if signals := notIgnored(EndSignals...); len(signals) > 0 {
		return signal.NotifyContext(ctx, signals...)
	}
	return context.WithCancel(ctx)
}

// SameInterrupt is how long after an interrupt another signal does not count as a second one: timeout(1) sends
// its signal to both the process and its group. Tests extend it.
var SameInterrupt = 200 * time.Millisecond

// AllowSecondInterrupt calls stop soon after ctx has ended, so that a second interrupt ends the program at once.
func AllowSecondInterrupt(ctx context.Context, stop func()) (release func() bool) {
	return context.AfterFunc(ctx, func() { time.AfterFunc(SameInterrupt, stop) })
}

// notIgnored leaves out the signals that the parent process has set to be ignored, as
// nohup does: catching them would undo that, here and in what we start.
func notIgnored(signals ...os.Signal) []os.Signal {
	var kept []os.Signal
	for _, s := range signals {
		if !signal.Ignored(s) {
			kept = append(kept, s)
		}
	}
	return kept
}

// Options are those of [Start].
type Options struct {
	// FollowsBackground says that the caller means to wait for background work. Without it, work that cannot be
	// stopped is not followed, and on Windows none is.
	FollowsBackground bool
	// Mark is an entry of the environment that only this command is given. It identifies orphans.
	Mark string
	// IsEmbedded says that a larger program may have children that package children does not know.
	IsEmbedded bool
}

// Event is a change of the command's state: it was stopped, or it has exited.
type Event struct {
	Exited bool
	Signal syscall.Signal // that stopped or ended it, 0 for none
	Code   int
}

// Interruption is how SIGINT ended a run.
type Interruption int

const (
	NotInterrupted Interruption = iota
	// SelfInterrupted: this program got the signal.
	SelfInterrupted
	// CommandInterrupted: the command had the terminal, and so got Ctrl-C alone.
	CommandInterrupted
)

// Process is a running process, for a message.
type Process struct {
	ID   int
	Name string // of its program, "" if unknown
}
