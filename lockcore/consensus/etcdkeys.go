package consensus

import (
	"bytes"
	"context"
)

// pageKeys is the most keys in one reply, so that no request keeps a member busy.
const pageKeys = 2000

// Keys calls each for all keys with a prefix, as they were at one revision, without their values.
func (c *Etcd) Keys(ctx context.Context, prefix string, each func(KV)) error {
	cursor := newKeyCursor(prefix)

	// The first page uses the gateway, which logs in and finds a member. Most listings have no other.
	page, err := c.keysOverGateway(ctx, cursor.from, cursor.end(), 0)
	if err != nil {
		return err
	}
	revision := page.Header.Revision

	grpc := grpcTransport(c.access)
	defer grpc.CloseIdleConnections()
	useGRPC := c.options.Dialer == nil // a further connection would start another tunnel

	for {
		for _, kv := range page.KVs {
			each(kv)
		}
		if !cursor.advance(page) {
			return nil
		}

		// Once gRPC has failed, the gateway reads this page and all later ones.
		if useGRPC {
			page, useGRPC = c.keysOverGRPC(ctx, grpc, cursor.from, cursor.end(), revision)
		}
		if !useGRPC {
			page, err = c.keysOverGateway(ctx, cursor.from, cursor.end(), revision)
		}
		if err != nil {
			return err
		}
	}
}

// keysOverGateway reads one page of keys. Revision 0 is the current one.
func (c *Etcd) keysOverGateway(ctx context.Context, from, end []byte, revision int64) (Page, error) {
	in := object{
		"key":       from,
		"range_end": end,
		"keys_only": true,
		"limit":     pageKeys,
		"revision":  number(revision),
	}
	var page Page
	err := c.call(ctx, rangeCall, in, &page)
	return page, err
}

// keyCursor selects the range of each page of a listing.
//
// Whatever the limit, etcd counts all keys in the requested range. If each range reached to the end of
// the prefix, a listing would take quadratic time. So a range has only the keys that share their first
// depth bytes with its start: from "job/1234" with depth 6, it ends before "job/13".
// The cursor narrows the range where keys are dense, and widens it where they are sparse.
type keyCursor struct {
	prefix      string
	from        []byte
	depth       int
	widenBy     int // doubles with each sparse range, so that a gap takes few requests
	keysInRange int // read since a range was last completed
}

func newKeyCursor(prefix string) *keyCursor {
	from := max(prefix, "\x00") // etcd rejects an empty key
	return &keyCursor{prefix: prefix, from: []byte(from), depth: len(prefix), widenBy: 1}
}

// end is the first key after the current range.
func (c *keyCursor) end() []byte { return prefixEnd(string(c.from[:c.depth])) }

// advance moves past a page of the current range, and reports whether more keys may follow.
func (c *keyCursor) advance(page Page) bool {
	c.keysInRange += len(page.KVs)
	switch {
	case page.More && len(page.KVs) > 0:
		c.continueAfter(page.KVs)
	case bytes.Equal(c.end(), prefixEnd(c.prefix)):
		return false
	default:
		c.startNextRange()
	}
	c.depth = max(len(c.prefix), min(c.depth, len(c.from)))
	return true
}

// continueAfter starts after a full page, and narrows the range to the prefix that its keys share.
func (c *keyCursor) continueAfter(kvs []KV) {
	first := kvs[0].Key
	last := kvs[len(kvs)-1].Key
	c.from = append(bytes.Clone(last), 0)
	c.depth = commonPrefixLength(first, last)
	c.widenBy = 1
}

// startNextRange starts at the end of a completed range, with a wider one if that had few keys.
func (c *keyCursor) startNextRange() {
	c.from = c.end()
	if c.keysInRange < pageKeys/2 {
		c.depth -= c.widenBy
		c.widenBy *= 2
	}
	c.keysInRange = 0
}

func commonPrefixLength(a, b []byte) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// prefixEnd is the first key after all that have the prefix.
func prefixEnd(prefix string) []byte {
	end := []byte(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
	return []byte{0} // to etcd, this means no upper bound
}
