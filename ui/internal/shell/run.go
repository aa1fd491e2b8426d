package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// Runner runs command lines with /bin/sh, on Windows with cmd.exe.
type Runner struct {
	// Env has entries of the form NAME=value; nil is this program's environment.
	Env []string
	// Limit is how long a command may take to answer. Time at a prompt does not count.
	Limit time.Duration
	// Terminal is lent to a command that prompts; with nil such a command fails.
	Terminal *Terminal
}

// Error is why a command gave no answer.
type Error struct {
	// What is said of "the command": "ended with code 255".
	What string
	// Said is the end of the command's standard error, in one line. It is not cleaned.
	Said string
}

func (e *Error) Error() string {
	if e.Said == "" {
		return "the command " + e.What
	}
	return e.Said + " (the command " + e.What + ")"
}

const (
	mostOutput = 64 << 10
	// personLimit is how long a command may keep the terminal, as long as sshd waits for a login.
	personLimit = 2 * time.Minute
	// parting is how long a command has to end by itself, and to have its last words read.
	parting = time.Second

	cannotAsk = "needs to prompt on the terminal, which is possible only while dlock is starting in the foreground; " +
		"authenticate separately (ssh-add, ControlMaster), or restart dlock"
)

// Output runs a command without input and returns what it printed, if its exit code is 0.
// The error is that of ctx or an [*Error].
func (r Runner) Output(ctx context.Context, line string) (string, error) {
	out, err := newTail(mostOutput + 1)
	if err != nil {
		return "", notStarted(err)
	}
	err = r.run(ctx, job{line: line, stdout: out.w})
	printed := out.finish()
	switch {
	case err != nil:
		return "", err
	case len(printed) > mostOutput:
		return "", &Error{What: fmt.Sprintf("printed more than %d KiB", mostOutput>>10)}
	}
	return printed, nil
}

type job struct {
	line   string
	stdin  io.Reader
	stdout io.Writer
	// answered is closed when a command that carries a connection has brought the first
	// byte, which ends the time limit. It is nil for other commands.
	answered <-chan struct{}
}

func notStarted(err error) error { return &Error{What: "cannot be started: " + err.Error()} }

// errAgain says that another command has prompted the user meanwhile. The answer (a host key, a
// shared login) may serve this command too, once it restarts.
var errAgain = errors.New("start again")

// run returns when the command and all that it started have ended.
func (r Runner) run(ctx context.Context, j job) error {
	if r.Env == nil {
		r.Env = os.Environ()
	}
	l := &loan{from: r.Terminal}
	defer l.end()
	for ctx.Err() == nil {
		stderr, err := newTail(4 << 10)
		if err != nil {
			return notStarted(err)
		}
		g, err := startGroup(j, r.Env, stderr.w)
		if err != nil {
			stderr.finish()
			return notStarted(err)
		}
		err = r.attend(ctx, j, g, l)
		g.end()
		words := lastWords(stderr.finish())
		if failed, ok := errors.AsType[*Error](err); ok {
			failed.Said = words
		}
		if !errors.Is(err, errAgain) {
			return err
		}
	}
	return ctx.Err()
}

// attend waits until the command has ended or has to be ended.
func (r Runner) attend(ctx context.Context, j job, g *group, l *loan) error {
	allowed := r.Limit
	loans := r.Terminal.loans()
	limit := time.NewTimer(allowed)
	defer limit.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-l.recalled:
			return &Error{What: "was interrupted"}
		case <-limit.C:
			return &Error{What: "timed out after " + allowed.String()}
		case <-j.answered:
			limit.Stop()
			l.end()
			j.answered = nil
			l.from = nil
		case <-g.asks:
			if !l.await(ctx) {
				return &Error{What: cannotAsk}
			}
			if j.answered != nil && l.takeBack == nil && r.Terminal.loans() != loans {
				return errAgain
			}
			if !l.give(g) {
				return &Error{What: cannotAsk}
			}
			allowed = personLimit
			limit.Reset(allowed)
		case <-g.exited:
			if g.code != 0 {
				return &Error{What: fmt.Sprintf("exited with code %d", g.code)}
			}
			return nil
		}
	}
}
