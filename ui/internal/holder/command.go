// Package holder runs the user's holder command to check whether a lock's holder is still running, which Redis
// does not know. Only a command that succeeds gives a result, and a placeholder is never filled with a guess.
package holder

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/shell"
)

// Hold is one owner's part in one lock.
type Hold struct {
	ID    inspect.ID
	Owner inspect.Owner
	// Library is the lock's library, or "" if that is not known.
	Library string
	Store   dialect.Store
	// Addr is the holder's IP address if a MONITOR sample has confirmed it, else "".
	Addr string
}

// Command is a command line with the placeholders %o, %h, %p and %a.
type Command struct {
	template shell.Template
	runner   shell.Runner
}

// NewCommand reads a command line.
func NewCommand(line string, r shell.Runner) (*Command, error) {
	t, err := shell.Parse(line, "ohpa")
	if err != nil {
		return nil, err
	}
	if _, err := t.Expand(nil); err == nil {
		return nil, errors.New("the command would return the same result for every holder; " +
			"add a placeholder: %o (holder), %h (host), %p (process ID) or %a (address)")
	}
	return &Command{t, r}, nil
}

// atOnce stays below the ten logins at a time that sshd allows.
const atOnce = 4

// Ask returns an answer for each hold. A holder that may have either of two names is gone only if both are.
// It is never gone if the command uses a value that may not name a process: see [Hold.reliablePlaces].
func (c *Command) Ask(ctx context.Context, holds []Hold, now func() time.Time) []Answer {
	places := make([]map[byte]string, len(holds))
	for i, h := range holds {
		places[i] = h.places()
	}
	answers := c.runAll(ctx, places, now)
	c.askWholeNames(ctx, holds, places, answers, now)

	for i, h := range holds {
		if answers[i].State != Gone {
			continue
		}
		if _, err := c.template.Expand(h.reliablePlaces()); err != nil {
			answers[i].State = Unknown
			answers[i].Said = "the command found nothing, but the holder's name may be a random token, a thread or a job"
		}
	}
	return answers
}

// askWholeNames asks again about each holder that seems gone and may have a longer name, and replaces its answer.
func (c *Command) askWholeNames(
	ctx context.Context, holds []Hold, places []map[byte]string, answers []Answer, now func() time.Time,
) {
	var doubtful []int
	var others []map[byte]string
	for i, h := range holds {
		whole := wholeName(h.named())
		if whole == "" || answers[i].State != Gone {
			continue
		}
		first, _ := c.template.Expand(places[i])
		places[i]['o'] = whole
		second, _ := c.template.Expand(places[i])
		if second != first { // else the command has no %o
			doubtful = append(doubtful, i)
			others = append(others, places[i])
		}
	}
	for n, answer := range c.runAll(ctx, others, now) {
		answers[doubtful[n]] = answer
	}
}

// runAll returns an answer for each set of placeholder values. Those with the same command line share one run.
func (c *Command) runAll(ctx context.Context, places []map[byte]string, now func() time.Time) []Answer {
	answers := make([]Answer, len(places))
	byLine := make(map[string][]int)
	for i, values := range places {
		if line, err := c.template.Expand(values); err != nil {
			answers[i] = Answer{Unknown, err.Error(), now()}
		} else {
			byLine[line] = append(byLine[line], i)
		}
	}

	var all sync.WaitGroup
	busy := make(chan struct{}, atOnce)
	for line, sharing := range byLine {
		busy <- struct{}{}
		all.Go(func() {
			answer := c.run(ctx, line, now())
			for _, i := range sharing {
				answers[i] = answer
			}
			<-busy
		})
	}
	all.Wait()
	return answers
}

func (c *Command) run(ctx context.Context, line string, at time.Time) Answer {
	out, err := c.runner.Output(ctx, line)
	switch {
	case ctx.Err() != nil:
		return Answer{Unknown, "the command was interrupted", at}
	case err != nil:
		return Answer{Unknown, err.Error(), at}
	}
	first, _, _ := strings.Cut(strings.TrimSpace(out), "\n")
	if first == "" {
		return Answer{Gone, "", at}
	}
	return Answer{Alive, strings.TrimSpace(first), at}
}

// fewNames bounds the runs for one holder's locks, each of which may have its own [wholeName].
const fewNames = 16

// Few reports whether holds are of one lock or of one holder. A release checks those automatically,
// and any other list only on request.
func Few(holds []Hold) bool {
	oneLock := true
	oneHolder := true
	names := make(map[string]bool)
	for _, h := range holds {
		names[wholeName(h.named())] = true
		oneLock = oneLock && h.ID == holds[0].ID
		oneHolder = oneHolder && h.who() == holds[0].who() && h.Addr == holds[0].Addr
	}
	return oneLock || oneHolder && len(names) <= fewNames
}

// who has the placeholder values of a holder, "" for those that are unknown.
type who struct{ name, host, pid string }

func (h Hold) who() who {
	w := whoIs(h.Owner)
	w.name = whoIs(h.named()).name
	return w
}

func (h Hold) places() map[byte]string {
	w := h.who()
	return map[byte]string{'o': w.name, 'h': w.host, 'p': w.pid, 'a': h.Addr}
}

// whoIs is strict, since a command that looks for a wrong name finds nothing: "gone".
func whoIs(o inspect.Owner) who {
	w := who{name: o.Called(), host: o.Host}
	if o.PID > 0 {
		w.pid = strconv.Itoa(o.PID)
	}
	switch {
	case o.Host == "unknown-host": // what lockcore writes on a machine without a name
		return who{}
	case w.host == "" || w.pid == "":
	case w.name == w.host+"-"+w.pid, w.name == w.host+"_"+w.pid:
		return who{name: w.name} // web-24567 may as well be the name of a pod
	case strings.Contains(w.name, w.host) && strings.Contains(w.name, w.pid):
		w.name = w.host // no pod is called web-3:4711
	}
	// A label may precede the host, as in cron/batch-2 and celery@web-3. ssh would take the second
	// for a user name.
	w.host = w.host[strings.LastIndexAny(w.host, "/@")+1:]
	return w
}

// joiners are the marks that the name of a pod, a container or a host can contain.
const joiners = "-_."

// wholeName returns the longer name within the token that the owner's name is a part of, or "". The value
// does not tell whether worker-UUID is one name, or the name worker with a random suffix.
func wholeName(o inspect.Owner) string {
	if o.Name == "" {
		return ""
	}
	endsName := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(joiners, r)
	}
	parts := func(s string) string {
		fields := strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(joiners, r) })
		return " " + strings.Join(fields, " ") + " "
	}
	name := parts(o.Name)
	for word := range strings.FieldsFuncSeq(o.Token, endsName) {
		whole := parts(word)
		if whole != name && strings.Contains(whole, name) {
			return word
		}
	}
	return ""
}
