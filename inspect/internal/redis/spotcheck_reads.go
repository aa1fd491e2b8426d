package redis

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/store"
)

const (
	// maxFormReads bounds each of a spot check's two rounds of reads: the samples of all forms, and then the other keys
	// of the forms that may have locks.
	maxFormReads = 1000
	// A key of more than maxSampledBytes is taken for data.
	maxSampledBytes = 1024
)

// read reads the named keys and stores the results in the scan's [sampledKeys]. It reads at most maxFormReads keys, and
// skips those that the ACL denies or that are too large to be locks.
func (s *spotCheck) read(ctx context.Context, c *cost, names []string) error {
	state := &s.scan.forms
	names = names[:min(len(names), maxFormReads, state.keys.room())]
	if len(names) == 0 {
		return nil
	}
	if err := s.skipForbidden(ctx, c, names); err != nil {
		return err
	}
	names = slices.DeleteFunc(names, state.keys.has)

	for some := range slices.Chunk(names, chunk) {
		if state.access.denied >= maxDeniedSamples {
			break
		}
		if err := s.skipLarge(ctx, c, some); err != nil {
			return err
		}
		if err := s.readValues(ctx, c, some); err != nil {
			return err
		}
	}
	return nil
}

// skipLarge marks the keys that are too large to be locks. It uses MEMORY USAGE, which does not reset the idle time.
func (s *spotCheck) skipLarge(ctx context.Context, c *cost, names []string) error {
	if !s.allowed("MEMORY") {
		return nil
	}
	b := s.batch()
	sizes := make([]*redis.Cmd, len(names))
	for n, name := range names {
		sizes[n] = b.ask(ctx, "memory", "usage", name)
	}
	if _, _, err := s.send(ctx, c, b); err != nil {
		return err
	}
	for n, name := range names {
		s.recordRejectionIn("MEMORY", sizes[n])
		bytes, err := sizes[n].Int64()
		if deniesKey(err) {
			s.skipDenied(name)
		} else if bytes > maxSampledBytes {
			s.skip(name)
		}
	}
	return nil
}

func (s *spotCheck) readValues(ctx context.Context, c *cost, names []string) error {
	var about []store.Question
	for _, name := range names {
		if !s.scan.forms.keys.has(name) {
			about = append(about, store.Question{Key: name})
		}
	}
	if err := s.sample(ctx, c, about, sampleOptions{quiet: true}); err != nil {
		return err
	}
	for _, a := range about {
		if isDenied(&a.Sample) {
			s.skipDenied(a.Key)
		} else {
			s.keepSample(s.scan, a.Key, a.Sample)
		}
	}
	return nil
}

func (s *spotCheck) skip(name string) {
	s.scan.forms.keys.put(name, sampledKey{class: notSampled})
}

// recordRejectionIn is [server.recordRejection] for a reply that may have no error.
func (srv *server) recordRejectionIn(command string, reply *redis.Cmd) {
	if err := reply.Err(); err != nil && !nilReply(err) {
		srv.recordRejection(command, err)
	}
}
