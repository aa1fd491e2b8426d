package livecmd

import (
	"fmt"
	"maps"
	"slices"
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
	// combined has the same copies by database, since a list may have thousands.
	combined map[int]*cmdutil.Copies
}

// maxSeparateCopies is up to how many copies each get a command of their own.
const maxSeparateCopies = 5

func (c *savedCopies) save(target inspect.Target, l *inspect.Lock, p *inspect.Plan) (sentence string, err error) {
	var copies cmdutil.Copies
	if !copies.Add(target, l, p) {
		return "", cmdutil.ErrNoCopy
	}
	saved, err := c.f.SaveCopies(&copies)
	if err != nil {
		return "", err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = append(c.all, saved)
	if c.combined == nil {
		c.combined = make(map[int]*cmdutil.Copies)
	}
	if c.combined[l.ID.DB] == nil {
		c.combined[l.ID.DB] = new(cmdutil.Copies)
	}
	c.combined[l.ID.DB].Add(target, l, p)
	return fmt.Sprintf("A private copy is kept for %d days in %s. Quit to see the command that restores it.",
		cmdutil.SavedEntryDays, saved.File()), nil
}

func (c *savedCopies) print() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, saved := range c.condensed() {
		c.f.PrintRestore(saved)
	}
}

// condensed saves many copies once more, in one file for each database and server.
func (c *savedCopies) condensed() (few []cmdutil.SavedCopy) {
	if len(c.all) <= maxSeparateCopies {
		return c.all
	}
	for _, db := range slices.Sorted(maps.Keys(c.combined)) {
		saved, err := c.f.SaveCopies(c.combined[db])
		if err != nil {
			return c.all
		}
		few = append(few, saved)
	}
	return few
}
