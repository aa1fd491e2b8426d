package judge

import (
	"fmt"
	"strconv"
	"strings"

	"dlock/inspect/dialect"
)

// HoldName returns an ID for the current hold in a store other than Redis: two polls that find the same ID
// have seen one uninterrupted hold. It is "" if nothing can prove that.
func (l *Lock) HoldName() string {
	if l.OnRedis() || l.State != Held || len(l.Owners) != 1 {
		return ""
	}
	extra := dialect.Extra{Fence: l.Fence.Value, FenceKnown: l.Fence.Known, Waiters: l.WaiterList}
	return holdName(l.ID.Key, l.Kind, l.Owners[0].Token, extra)
}

func holdName(key, kind, token string, x dialect.Extra) string {
	switch {
	case x.FenceKnown:
		return fmt.Sprintf("%q %q %d", key, token, x.Fence)
	case kind == dialect.Advisory && len(x.Waiters) > 0 && !x.Waiters[0].Since.IsZero():
		// A session that locks again has the same token. But had it released the lock, the first waiter
		// would have got it. That wait also identifies the lock, whose key has several spellings.
		return fmt.Sprintf("%q %q %d", token, x.Waiters[0].Token, x.Waiters[0].Since.UnixMicro())
	}
	return ""
}

// holdName is [Lock.HoldName] before the lock is filled in.
func (c *Case) holdName() string {
	listing := c.listing()
	if listing == nil || len(listing.Holders) != 1 {
		return ""
	}
	return holdName(c.id.Key, listing.Kind, listing.Holders[0].Token, listing.Extra)
}

// WithKey returns a [Lock.HoldName] as it would be if the lock had another key, such as its mask.
func WithKey(holdName, key, other string) string {
	return strings.Replace(holdName, strconv.Quote(key), strconv.Quote(other), 1)
}
