package agecache

import (
	"encoding/json"
	"io"
	"slices"
	"time"

	"dlock/inspect"
)

// This file keeps the stated leaders that a run has found missing, so that the runs of a periodic check add up.
// Unlike the time while an exporter restarts, the time between two runs counts as missing.

const (
	checkedFile = "missing"
	// maxCheckGap allows for an hourly check. Runs that are further apart may each have met another failover.
	maxCheckGap = 2 * time.Hour
)

// checkedLeaders is the last check of one statement, which found a leader missing.
type checkedLeaders struct {
	At      time.Time          `json:"at"`
	Leaders inspect.Leadership `json:"leaders"`
}

// MissingLeaders is [judge.Memory.Leaders] for the runs before this one.
func (c *Cache) MissingLeaders(db int) (missing []inspect.Leadership) {
	c.mu.Lock()
	defer c.mu.Unlock()
	file := c.fileOf(checkedFile, db)
	if c.checked == nil || c.checkedFile != file {
		c.checked = new(c.readChecked(file))
		c.checkedFile = file
	}
	for _, one := range *c.checked {
		missing = append(missing, one.Leaders)
	}
	return missing
}

func (c *Cache) readChecked(file string) (all []checkedLeaders) {
	if !readJSON(file, &all) {
		return nil
	}
	now := c.now()
	return slices.DeleteFunc(all, func(one checkedLeaders) bool {
		return now.Before(one.At) || now.Sub(one.At) > maxCheckGap
	})
}

// SaveMissingLeaders saves which leaders a snapshot lacks, and forgets those that it has. Statements that it could not
// check, or does not have, keep what other runs have saved.
func (c *Cache) SaveMissingLeaders(db int, s *inspect.Snapshot) error {
	if len(s.Leaders) == 0 {
		return nil
	}
	file := c.currentFile(checkedFile, db)
	all := c.readChecked(file)
	hadMissing := len(all) > 0
	for _, l := range s.Leaders {
		if l.Unread {
			continue
		}
		all = slices.DeleteFunc(all, func(was checkedLeaders) bool {
			isSettled := was.Leaders.Stated == l.Stated || was.Leaders.Stated <= l.Leading
			return was.Leaders.Glob == l.Glob && isSettled
		})
		if l.IsMissing() {
			all = append(all, checkedLeaders{s.At, l})
		}
	}
	if !hadMissing && len(all) == 0 {
		return nil
	}
	return replaceFile(file, func(w io.Writer) error { return json.NewEncoder(w).Encode(all) })
}
