package poll

import (
	"maps"
	"slices"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
)

// longLivedKeys counts the keys of each group that were seen with a TTL above [judge.LongLivedTTL].
type longLivedKeys struct {
	groupOf map[*knownKey]string
	sizes   map[string]int
	// large is the set of groups with at least [judge.MinLongLived] such keys, and becomes [judge.Rules.LongLived]. A
	// concurrent Get reads the map too, so it is replaced and never modified.
	large map[string]bool
}

func (c *longLivedKeys) add(k *knownKey) {
	if _, isCounted := c.groupOf[k]; isCounted {
		return
	}
	if c.groupOf == nil {
		c.groupOf = make(map[*knownKey]string)
		c.sizes = make(map[string]int)
	}
	group := dialect.GroupOf(k.key)
	c.groupOf[k] = group
	c.sizes[group]++
}

func (c *longLivedKeys) remove(k *knownKey) {
	group, isCounted := c.groupOf[k]
	if !isCounted {
		return
	}
	delete(c.groupOf, k)
	c.sizes[group]--
	if c.sizes[group] == 0 {
		delete(c.sizes, group)
	}
}

// updateLarge recomputes c.large, the set of groups with many long-lived keys. It returns the groups that have entered
// or left the set.
func (c *longLivedKeys) updateLarge() (changed map[string]bool) {
	large := make(map[string]bool)
	for group, size := range c.sizes {
		if size >= judge.MinLongLived {
			large[group] = true
		}
	}
	if maps.Equal(large, c.large) {
		return nil
	}
	changed = maps.Clone(large)
	maps.Copy(changed, c.large)
	maps.DeleteFunc(changed, func(group string, _ bool) bool { return large[group] == c.large[group] })
	c.large = large
	return changed
}

// countLongLived adds the keys in work that have a long TTL to their groups' counts, and removes the keys that are
// gone. It runs before any key in work is classified, so that all verdicts use the same counts, whatever the order of
// the keys.
func (in *inspection) countLongLived(work []*knownKey, chosen []string) {
	isLongLived := func(s evidence.Sample) bool {
		return s.Presence == evidence.Present && !s.Never && s.Life > judge.LongLivedTTL
	}
	in.history.Chosen = chosen
	for _, k := range work {
		switch {
		case k.dropped || !k.there():
			in.longLived.remove(k)
		case slices.ContainsFunc(k.samples, isLongLived) && in.history.MayBeRecord(k.key):
			in.longLived.add(k)
		}
	}

	changed := in.longLived.updateLarge()
	in.history.LongLived = in.longLived.large
	if len(changed) == 0 {
		return
	}
	for key, k := range in.known {
		if k.lock != nil && in.history.MayBeRecord(key) && changed[dialect.GroupOf(key)] {
			in.mark(k)
		}
	}
}
