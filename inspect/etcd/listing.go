package etcd

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"

	"dlock/inspect/internal/ensemble"
	"dlock/lockcore/consensus"
)

// listKeys calls each for all keys with a prefix, in no order and without their values. A key that may be a
// lock's has its real lease.
//
// From version 3.7 on, etcd lists keys without their leases. Sorting by value would bring them back, but
// can lose a key of a page. So if no listed key has a lease, those that may be locks are read again.
func (s *server) listKeys(ctx context.Context, prefix string, each func(consensus.KV)) error {
	var candidates []consensus.KV
	listsLeases := false
	err := s.client.Keys(ctx, prefix, func(kv consensus.KV) {
		listsLeases = listsLeases || kv.Lease != 0
		if !listsLeases && mayBeLock(kv) {
			candidates = append(candidates, kv)
		} else {
			each(kv)
		}
	})
	if err == nil && !listsLeases {
		candidates, err = s.readAgain(ctx, candidates)
	}
	if err != nil {
		return err
	}
	for _, kv := range candidates {
		each(kv)
	}
	return nil
}

// readAgain returns listed keys with their leases. It leaves out those that are gone, which would look like keys
// without a lease.
func (s *server) readAgain(ctx context.Context, listed []consensus.KV) ([]consensus.KV, error) {
	batches := slices.Collect(slices.Chunk(listed, consensus.BatchMost))
	err := ensemble.Each(len(batches), s.width, func(n int) (err error) {
		var keys []string
		for _, kv := range batches[n] {
			keys = append(keys, string(kv.Key))
		}
		batches[n], err = s.client.GetEach(ctx, keys)
		for i := range batches[n] {
			batches[n][i].Value = nil
		}
		return err
	})
	return slices.Concat(batches...), err
}

// mayBeLock reports whether a key that is listed without a lease is a lock's, or would be with a lease.
func mayBeLock(kv consensus.KV) bool {
	if _, _, isLock := lockOf(kv); isLock {
		return true
	}
	kv.Lease = guessLease(kv.Key)
	_, _, isLock := lockOf(kv)
	return isLock
}

// guessLease returns the lease that a key's name suggests, or else any lease.
func guessLease(key []byte) (lease int64) {
	const decimalDigits = 14 // of a lease that etcd has chosen, at least
	id := string(key[bytes.LastIndexByte(key, '/')+1:])
	if looksLikeLeaseID(id) {
		lease, _ = strconv.ParseInt(id, 16, 64)
	} else if len(id) >= decimalDigits {
		lease, _ = strconv.ParseInt(id, 10, 64)
	}
	return cmp.Or(lease, math.MaxInt64)
}
