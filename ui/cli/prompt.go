package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"dlock/inspect"
	"dlock/ui/text"
	"dlock/ui/words"
)

// listMatched shows, before anything happens, what the command line matched
// and what would become of it. It is talk, so that standard output stays the
// list of results.
func (p *program) listMatched(s inspect.Snapshot, items []item) {
	pg := p.page(p.stderr)
	locks := make([]*inspect.Lock, len(items))
	for i := range items {
		locks[i] = &items[i].lock
	}
	t := lockTable(firstColumns(pg.Voice, s.At), locks)
	t.columns = append(t.columns, column{title: "RELEASE", least: 12})
	for i, it := range items {
		todo := cell{"yes", plain}
		if !it.sent() {
			todo = cell{"no: " + outcomeLine(it.outcome, it.detail), faint}
		}
		t.rows[i] = append(t.rows[i], todo)
	}
	pg.table(t)
	_ = pg.print(p.stderr) // there is nowhere else to say that this failed
}

// planShown is how many of the locks that are meant are shown with the commands
// that would be sent.
const planShown = 5

// askRelease shows what would be sent and waits for a person to type
// something that cannot be typed by accident.
func (p *program) askRelease(ctx context.Context, s inspect.Snapshot, items []item) (bool, error) {
	pg := p.page(p.stderr)
	var meant []item
	for _, it := range items {
		if it.sent() {
			meant = append(meant, it)
		}
	}
	for _, it := range meant[:min(planShown, len(meant))] {
		if len(meant) == 1 {
			pg.describe(&s, &it.lock)
		} else {
			pg.line("\n%s", pg.paint(bold, text.Argument(it.lock.ID.Key)))
		}
		pg.line("\n  will be sent, where the token is still %s:", text.Argument(it.token))
		pg.steps(&it.plan)
	}
	if more := len(meant) - planShown; more > 0 {
		pg.line("\nand the like for the other %s, each with its own token", count(more, "lock"))
	}
	word := strconv.Itoa(len(meant))
	what := "to release these " + count(len(meant), "lock")
	if len(meant) == 1 {
		word, _ = words.ArmWord(meant[0].lock, meant[0].token)
		what = "to release it"
		pg.line("\n%s", pg.summary(&meant[0].lock, s.At))
	}
	fmt.Fprintf(&pg.Buffer, "\nType %s %s, anything else leaves it as it is: ", pg.paint(bold, text.Argument(word)), what)
	if err := pg.print(p.stderr); err != nil {
		return false, err
	}
	answer, err := p.readLine(ctx)
	if err != nil {
		fmt.Fprintln(p.stderr)
		return false, err
	}
	if answer != word && answer != string(text.Argument(word)) {
		return false, exitWith(exitNotThere, "nothing was released")
	}
	return true, nil
}

// summary is a lock in one line, or two on a narrow terminal. What is told above
// the question may have left the screen by then.
func (l look) summary(lock *inspect.Lock, now time.Time) text.Safe {
	who := text.Join([]text.Safe{l.Fitter().TruncateMiddle(l.Key(lock.ID.Key), l.width/3), words.State(lock), l.Owners(lock)}, "  ")
	since := text.Join([]text.Safe{"ttl " + l.TimeLeft(lock, now), "held for " + l.HeldFor(lock, now), "votes " + words.Votes(lock)}, "  ")
	if l.width > 0 && text.Width(who)+2+text.Width(since) > l.width {
		return who + "\n" + since
	}
	return who + "  " + since
}

// readLine reads one line of the terminal, or ends with ctx.
func (p *program) readLine(ctx context.Context) (string, error) {
	line, err := await(ctx, func() (string, error) {
		line, err := bufio.NewReader(io.LimitReader(p.stdin, 4096)).ReadString('\n')
		if err != nil && line == "" {
			return "", exitWith(exitNotThere, "nothing was released: no answer")
		}
		return line, nil
	})
	return strings.TrimSpace(line), err
}

// await returns what read does, or the error of ctx as soon as it ends. Then the
// goroutine that reads stays behind, which is for the end of the program only.
func await[T any](ctx context.Context, read func() (T, error)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	got := make(chan answer, 1)
	go func() {
		value, err := read()
		got <- answer{value, err}
	}()
	select {
	case a := <-got:
		return a.value, a.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}
