package consensus

import (
	"bytes"
	"context"
	"strconv"
	"time"
)

// KV is a key as etcd stores it.
type KV struct {
	Key, Value []byte
	Created    int64 `json:"create_revision,string"`
	Lease      int64 `json:"lease,string"`
}

// Page is an answer to a range.
type Page struct {
	Header struct {
		Revision int64 `json:"revision,string"`
	}
	KVs  []KV
	More bool
}

// pageKeys is how many keys are asked for at once, so that no request keeps a member busy.
const pageKeys = 2000

var rangeCall = endpoint{path: "kv/range", reads: true, repeat: true}

// number encodes a 64-bit integer as etcd's JSON API expects it.
func number(n int64) string { return strconv.FormatInt(n, 10) }

// Keys hands on all keys with a prefix as they were at one moment, without their values.
//
// Whatever the limit, etcd walks its index over the whole range to count the keys. So a range
// ends with the keys that share their first depth bytes with its start, and depth follows the
// density of the keys. With one end for all pages the cost would be quadratic.
func (c *Etcd) Keys(ctx context.Context, prefix string, each func(KV)) error {
	var revision int64
	grpc := grpcTransport(c.access)
	defer grpc.CloseIdleConnections()
	useGRPC := c.options.Dialer == nil // a further connection would start another tunnel

	depth := len(prefix)
	widen := 1
	inRange := 0
	for from := []byte(max(prefix, "\x00")); ; {
		var p Page
		depth = max(len(prefix), min(depth, len(from)))
		end := prefixEnd(string(from[:depth]))
		// The first page uses the gateway, which logs in and finds a member. Most listings have no other.
		first := revision == 0
		if !first && useGRPC {
			p, useGRPC = c.keysOverGRPC(ctx, grpc, from, end, revision)
		}
		if first || !useGRPC {
			p = Page{}
			in := object{
				"key":       from,
				"range_end": end,
				"keys_only": true,
				"limit":     pageKeys,
				"revision":  number(revision),
			}
			if err := c.call(ctx, rangeCall, in, &p); err != nil {
				return err
			}
		}

		for _, kv := range p.KVs {
			each(kv)
		}
		if first {
			revision = p.Header.Revision
		}

		inRange += len(p.KVs)
		switch {
		case p.More && len(p.KVs) > 0:
			last := p.KVs[len(p.KVs)-1].Key
			from = append(bytes.Clone(last), 0)
			depth = commonPrefix(p.KVs[0].Key, last)
			widen = 1
		case bytes.Equal(end, prefixEnd(prefix)):
			return nil
		case inRange < pageKeys/2:
			from = end
			depth -= widen
			widen *= 2
			inRange = 0
		default:
			from = end
			inRange = 0
		}
	}
}

func commonPrefix(a, b []byte) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// BatchMost is how many prefixes [Etcd.Below] takes: half of what etcd permits by default.
const BatchMost = 64

// Below reads the first hundred keys of each prefix, with their values, all at one moment.
func (c *Etcd) Below(ctx context.Context, prefixes []string) ([]Page, error) {
	var ranges []object
	for _, p := range prefixes {
		ranges = append(ranges, object{"request_range": object{
			"key":       []byte(p),
			"range_end": prefixEnd(p),
			"limit":     100,
		}})
	}

	var out struct {
		Responses []struct {
			Page Page `json:"response_range"`
		}
	}
	txn := endpoint{path: "kv/txn", reads: true, repeat: true}
	if err := c.call(ctx, txn, object{"success": ranges}, &out); err != nil {
		return nil, err
	}
	if len(out.Responses) != len(prefixes) {
		return nil, errNoEtcd
	}

	pages := make([]Page, len(prefixes))
	for n, r := range out.Responses {
		pages[n] = r.Page
	}
	return pages, nil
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
	return []byte{0}
}

// Get reads one key, or returns [ErrGone].
func (c *Etcd) Get(ctx context.Context, key string) (KV, error) {
	var p Page
	if err := c.call(ctx, rangeCall, object{"key": []byte(key)}, &p); err != nil {
		return KV{}, err
	}
	if len(p.KVs) == 0 {
		return KV{}, ErrGone
	}
	return p.KVs[0], nil
}

// Lease is what etcd tells of a lease. Times are whole seconds, rounded down.
type Lease struct {
	Left    int64 `json:"TTL,string"`
	Granted int64 `json:"grantedTTL,string"`
	Keys    [][]byte
}

// Lease reads a lease, or returns [ErrGone]. To get its keys, a user must be permitted to read them all.
func (c *Etcd) Lease(ctx context.Context, id int64, keys bool) (l Lease, err error) {
	timeToLive := endpoint{path: "lease/timetolive", reads: true, repeat: true}
	err = c.call(ctx, timeToLive, object{"ID": number(id), "keys": keys}, &l)
	if err == nil && l.Granted == 0 {
		err = ErrGone
	}
	return l, err
}

// Grant makes a lease. etcd counts whole seconds and has a minimum, so granted may be longer than ttl.
func (c *Etcd) Grant(ctx context.Context, ttl time.Duration) (lease int64, granted time.Duration, err error) {
	var out struct {
		ID  int64 `json:"ID,string"`
		TTL int64 `json:"TTL,string"`
	}
	seconds := int64((ttl + time.Second - 1) / time.Second)
	err = c.call(ctx, endpoint{path: "lease/grant", repeat: true}, object{"TTL": seconds}, &out)
	return out.ID, time.Duration(out.TTL) * time.Second, err
}

// KeepAlive renews a lease once, or returns [ErrGone].
func (c *Etcd) KeepAlive(ctx context.Context, lease int64) error {
	var out struct{ Result Lease }
	err := c.call(ctx, endpoint{path: "lease/keepalive", repeat: true}, object{"ID": number(lease)}, &out)
	if err == nil && out.Result.Left <= 0 {
		return ErrGone
	}
	return err
}

// Revoke ends a lease and so deletes all its keys, or returns [ErrGone].
func (c *Etcd) Revoke(ctx context.Context, lease int64) error {
	return c.call(ctx, endpoint{path: "lease/revoke"}, object{"ID": number(lease)}, &struct{}{})
}

// Lock waits in line with etcdctl lock and the Mutex of etcd's Go client. A lease is one
// contender, and the caller keeps it alive. After an error the lease may still stand in
// line: call Lock again, or give the lease up.
func (c *Etcd) Lock(ctx context.Context, name string, lease int64) (Hold, error) {
	var out struct{ Key []byte }
	in := object{"name": []byte(name), "lease": number(lease)}
	if err := c.call(ctx, endpoint{path: "lock/lock", waits: true}, in, &out); err != nil {
		return Hold{}, err
	}
	// The answer lacks the fence, and may come though the lease has ended in the line.
	kv, err := c.Get(ctx, string(out.Key))
	return Hold{Key: string(kv.Key), Fence: kv.Created}, err
}

// Unlock gives a lock back, or returns [ErrGone]. The lease stays.
func (c *Etcd) Unlock(ctx context.Context, h Hold) error {
	var out struct{ Succeeded bool }
	err := c.call(ctx, endpoint{path: "kv/txn", repeat: true}, object{
		"compare": []object{{"key": []byte(h.Key), "target": "CREATE", "create_revision": number(h.Fence)}},
		"success": []object{{"request_delete_range": object{"key": []byte(h.Key)}}},
	}, &out)
	if err == nil && !out.Succeeded {
		return ErrGone
	}
	return err
}
