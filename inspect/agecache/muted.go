package agecache

import (
	"encoding/json"
	"io"
	"slices"
)

// mutedFile has the groups that were muted in the live view, as a JSON array of their globs.
const mutedFile = "muted"

// Muted returns the groups that were muted in the live view of the deployment. It reads the file once for
// each server.
func (c *Cache) Muted() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.muted == nil {
		c.muted = new(c.readMuted())
	}
	return *c.muted
}

// MutedFile returns the name of that file.
func (c *Cache) MutedFile() string { return c.currentFile(mutedFile, 0) }

func (c *Cache) readMuted() (globs []string) {
	if !readJSON(c.fileOf(mutedFile, 0), &globs) {
		return nil
	}
	return globs
}

// SaveMuted replaces what Muted returns. It applies only the difference to the file, which another live
// view may have changed.
func (c *Cache) SaveMuted(globs []string) error {
	before := c.Muted()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.muted = &globs
	saved := slices.DeleteFunc(c.readMuted(), func(glob string) bool {
		return slices.Contains(before, glob) && !slices.Contains(globs, glob)
	})
	for _, glob := range globs {
		if !slices.Contains(before, glob) && !slices.Contains(saved, glob) {
			saved = append(saved, glob)
		}
	}
	return replaceFile(c.fileOf(mutedFile, 0), func(w io.Writer) error { return json.NewEncoder(w).Encode(saved) })
}
