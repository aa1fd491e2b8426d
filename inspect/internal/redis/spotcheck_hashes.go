package redis

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// The last step of a spot check finds locks that are hashes in a format that only a lock library writes, such as
// Redisson's. It covers keys that the other steps miss: names that suggest a secret or data, and names such as
// order123, whose form also includes user1 and so may be too large to read.
// This step reads no string value, and removes no lock from the list. A Watch follows the group of each lock that it
// finds, as for any other lock.

const (
	// maxLockHashBytes is the most memory that a lock's hash uses, without its name.
	maxLockHashBytes = 160
	// maxHashForms bounds the forms that one hash search tries.
	maxHashForms = 100
	// maxFormsOfData bounds how many forms a Watch remembers as having no lock hashes.
	maxFormsOfData = 2 * maxBranches
)

// hashSearch is the state of one search for locks that are hashes.
type hashSearch struct {
	*spotCheck
	found []string
	gone  map[string]bool // the keys that have disappeared since the pass, and so may have been locks
}

// findLockHashes reads a few keys of each form. If one of them is a lock, it reads the form's other keys too.
func (s *spotCheck) findLockHashes(ctx context.Context, c *cost, numbered []*form) ([]string, error) {
	search := hashSearch{spotCheck: s, gone: make(map[string]bool)}
	forms := search.untriedForms(numbered)
	var samples, others []string
	for _, f := range forms {
		samples = append(samples, f.first(samplesPerForm)...)
	}
	if err := search.listLocks(ctx, c, samples); err != nil {
		return nil, err
	}

	isNew := func(name string) bool { return slices.Contains(search.found, name) }
	for _, f := range forms {
		tried := f.first(samplesPerForm)
		if !slices.ContainsFunc(tried, s.isListed) {
			s.scan.forms.withoutLockHashes[f.id] = !search.gone[tried[0]]
			continue
		}
		read := f.first(len(tried) + maxFormReads - len(others))
		others = append(others, read[len(tried):]...)
		// Only a one-time scan reports the form's unread keys. A Watch reads them later, since it follows the group of
		// each lock that it finds.
		if slices.ContainsFunc(tried, isNew) && !s.scan.isRepeated {
			s.cappedHashes += f.count - len(read)
		}
	}
	err := search.listLocks(ctx, c, others)
	return search.found, err
}

func (s *hashSearch) mayQuery() bool {
	access := &s.scan.forms.access
	hasDeniedKey := access.denied > 0 || access.hasDeniedType
	return !hasDeniedKey && s.allowed("MEMORY") && s.allowed("TYPE") && !s.scan.survey.narrowed
}

func (s *hashSearch) untriedForms(numbered []*form) []*form {
	if !s.mayQuery() {
		return nil
	}
	state := &s.scan.forms
	if state.withoutLockHashes == nil || len(state.withoutLockHashes) > maxFormsOfData {
		state.withoutLockHashes = make(map[uint64]bool)
	}
	skipped := slices.DeleteFunc(slices.Clone(s.forms), func(f *form) bool { return s.maySample(f.names[0]) })
	forms := slices.DeleteFunc(slices.Concat(numbered, skipped), func(f *form) bool { return state.withoutLockHashes[f.id] })
	return forms[:min(len(forms), maxHashForms)]
}

// listLocks reads those of the named keys that are small hashes. It lists each hash whose format only a lock library
// writes.
func (s *hashSearch) listLocks(ctx context.Context, c *cost, names []string) error {
	slices.Sort(names)
	names = slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		_, isCompanion := s.of.libraries.Place(name)
		return isCompanion || !s.isLeftToSearch(name) || dialect.MatchesData(s.of.libraries.Data, name)
	})
	var about []store.Question
	for most := s.firstChecks(); len(names) > 0 && s.mayQuery(); most = chunk {
		some := names[:min(len(names), most)]
		names = names[len(some):]
		tiny, err := s.tinyHashes(ctx, c, some)
		if err != nil {
			return err
		}
		about = append(about, tiny...)
	}
	if err := s.sample(ctx, c, about, sampleOptions{quiet: true, collection: "hash"}); err != nil {
		return err
	}

	for _, a := range about {
		s.gone[a.Key] = a.Sample.Presence == evidence.Absent
		if a.Sample.Presence == evidence.Present && s.classifySample(a.Key, &a.Sample) == sampledLock {
			s.addToPass(a.Key, sampledKey{class: sampledLock, isOutside: true, sample: &a.Sample})
			s.found = append(s.found, a.Key)
		}
	}
	return nil
}

// firstChecks is how many keys the first round trip of the hash search queries. The number is small, since this search
// tries names that suggest secrets. An ACL may deny just those, and each denial adds an entry to the server's ACL log.
func (s *hashSearch) firstChecks() int {
	allowsOtherNames := len(s.scan.forms.access.prefixes) > 0
	if allowsOtherNames {
		return firstAccessChecks * samplesPerForm
	}
	return samplesPerForm
}

// tinyHashes returns the keys that are hashes and small enough to be locks. It uses TYPE and MEMORY USAGE, which read
// no value and keep the idle time.
func (s *hashSearch) tinyHashes(ctx context.Context, c *cost, names []string) (tiny []store.Question, err error) {
	b := s.batch()
	types := make([]*redis.Cmd, len(names))
	sizes := make([]*redis.Cmd, len(names))
	for n, name := range names {
		types[n] = b.ask(ctx, "type", name)
		sizes[n] = b.ask(ctx, "memory", "usage", name)
	}
	if _, _, err := s.send(ctx, c, b); err != nil {
		return nil, err
	}

	for n, name := range names {
		s.recordRejectionIn("TYPE", types[n])
		s.recordRejectionIn("MEMORY", sizes[n])
		kind, _ := types[n].Text()
		bytes, err := sizes[n].Int()
		switch {
		case deniesKey(err):
			s.scan.forms.access.hasDeniedType = true
		case nilReply(err):
			s.gone[name] = true
		case kind == "hash" && err == nil && bytes <= maxLockHashBytes+len(name):
			tiny = append(tiny, store.Question{Key: name})
		}
	}
	return tiny, nil
}
