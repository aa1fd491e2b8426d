package whycmd

import (
	"context"
	"slices"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/diagnosis"
)

// A lock without a lock word is not polled while no client tries it. This file finds such keys by the name that the
// user has given, so that a second observation can poll them as if they had been named in full.

// maxCandidates is the number of keys above which a name is that of a group, and not of a lock.
const maxCandidates = 8

// candidateSearch keeps the scanned keys that have a name after some prefix, unless they are named like data or secrets.
type candidateSearch struct {
	name      string
	libraries dialect.Libraries

	mu   sync.Mutex
	keys []string

	isRead bool
	locks  []string
}

func (c *candidateSearch) add(key string) {
	if !strings.Contains(key, c.name) || !diagnosis.HasPrefixedName(key, c.name) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.keys) <= maxCandidates && !slices.Contains(c.keys, key) && c.libraries.MayNameJob(key) {
		c.keys = append(c.keys, key)
	}
}

// find returns the keys that have the form of a lock, if the survey has no other answer. It reads them only once.
func (c *candidateSearch) find(ctx context.Context, in *cmdutil.Connection, s *diagnosis.Survey) []string {
	if !s.NamesNothing() || s.Stalled || ctx.Err() != nil {
		return nil
	}
	c.mu.Lock()
	keys := slices.Clone(c.keys)
	c.mu.Unlock()
	if c.isRead || len(keys) == 0 || len(keys) > maxCandidates {
		return c.locks
	}

	c.isRead = true
	read, _ := in.GetUnmasked(ctx, keys) // after a failure they are still suggested as similar names
	for _, l := range read.Locks {
		if hasLockForm(l) {
			c.locks = append(c.locks, l.ID.Key)
		}
	}
	return c.locks
}

// hasLockForm reports whether a key has a TTL, and stores a random token or names a process.
func hasLockForm(l *inspect.Lock) bool {
	holder, isHeld := l.Holder()
	if !isHeld || l.Type != "string" || l.Expiry.Never {
		return false
	}
	entry := dialect.Entry{Key: l.ID.Key, Type: l.Type, Value: holder.Token, HasValue: true}
	clues := dialect.Clues{Entry: entry, Decoded: dialect.Decoded{Library: dialect.Unknown}}
	return holder.PID != 0 || dialect.StoresRandomToken(clues)
}
