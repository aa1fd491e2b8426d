package livecmd

import (
	"fmt"
	"sync"

	"dlock/inspect"
	"dlock/ui/cli/internal/cmdutil"
)

// savedCopies are those of a live view's releases. Their commands are printed after the view, since a dialog would
// wrap them.
type savedCopies struct {
	f *cmdutil.Factory

	mu  sync.Mutex
	all []cmdutil.SavedCopy
}

func (c *savedCopies) save(target inspect.Target, l *inspect.Lock, p *inspect.Plan) (sentence string, err error) {
	var copies cmdutil.Copies
	if !copies.Add(target, l, p) {
		return "", nil
	}
	saved, err := c.f.SaveCopies(&copies)
	if err != nil {
		return "", err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = append(c.all, saved)
	return fmt.Sprintf("A private copy is kept for %d days in %s. Quit to see the command that restores it.",
		cmdutil.SavedEntryDays, saved.File()), nil
}

func (c *savedCopies) print() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, saved := range c.all {
		c.f.PrintRestore(saved)
	}
}
