package redis

import (
	"slices"
	"strings"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

// maxSampledKeys bounds the memory of [sampledKeys].
const maxSampledKeys = 20_000

// sampledKeys has the keys that were read for spot checks, and have no row. A spot check does not read such a key again
// while it exists. The first read may have reset the key's idle time, so only the first sample shows the key's age.
type sampledKeys struct {
	byName map[string]sampledKey
	// unsaved has the samples of this poll whose reads have reset a key's idle time. They are passed to
	// [Options.Unlisted], which saves the keys' ages, since the server can no longer report them.
	unsaved []store.Question
}

type sampledKey struct {
	class     sampledClass
	isOutside bool             // the scan skipped the key by its name and counted it; a separate read gave the sample
	sample    *evidence.Sample // nil for data that no client would use as a lock
}

type sampledClass uint8

const (
	notSampled sampledClass = iota // the key was not read, for example because it is too large or the ACL denies it
	sampledData
	// sampledToken is a random token with a long TTL. It is a possible lock only if few other keys have similar names.
	sampledToken
	sampledPossible
	sampledLock
)

// maySample reports whether a spot check may read a key: it is no companion, and its name either suggests a lock or at
// least does not suggest a secret or data.
func (srv *server) maySample(name string) bool {
	libraries := &srv.of.libraries
	_, isCompanion := libraries.Place(name)
	return !isCompanion && (libraries.Suggests(name) || libraries.MayNameJob(name))
}

// keepSample saves the sample of a key that was read but not listed, so that a spot check need not read the key again.
func (srv *server) keepSample(s *scanState, name string, sample evidence.Sample) {
	if !s.forms.isEnabled || sample.Presence != evidence.Present || !srv.maySample(name) {
		return
	}
	keys := &s.forms.keys
	key := sampledKey{class: srv.classifySample(name, &sample), isOutside: !s.filter.data.Has(name)}
	isString := sample.Content() == evidence.Legible && sample.Reading.Type() == "string"
	isShortString := isString && !dialect.IsRecord(sample.Reading.Entry().Value)
	if key.class != sampledData || isShortString {
		key.sample = &sample
	}
	if !keys.has(name) {
		keys.put(name, key)
	}
	hasResetIdleTime := sample.IdleAsked && !sample.OwnRead().KeptIdleTime()
	if isShortString && hasResetIdleTime && srv.hasAgeToSave(name, key) {
		keys.unsaved = append(keys.unsaved, store.Question{Key: name, Sample: sample})
	}
}

// classifySample decides from a key's name and sample whether a spot check treats the key as a lock, a possible lock, a
// random token or data.
func (srv *server) classifySample(name string, sample *evidence.Sample) sampledClass {
	if sample.Content() != evidence.Legible || sample.Free() {
		return sampledData
	}
	libraries := srv.of.libraries
	libraries.Sampled = func(string) bool { return true }
	is := sample.Identify(&libraries, name, 0)
	switch {
	case is.Is == dialect.Lock:
		return sampledLock
	case is.Is == dialect.Data, isCachedRecord(name, sample):
		return sampledData
	case is.Why != dialect.OnlyIsolated:
		return sampledPossible
	case sample.Never: // a random token without a TTL is usually one of an application's settings
		return sampledData
	}
	return sampledToken
}

// isCachedRecord reports whether a key is cached data with a lock word in its name, such as cache:page:bike-lock.
func isCachedRecord(name string, sample *evidence.Sample) bool {
	return dialect.NamedLikeSetOnce(name) && dialect.IsRecord(sample.Reading.Entry().Value)
}

// hasAgeToSave reports whether a string may be a lock, so that its age is worth saving. On Redlock nodes the value must
// be a random token. With a value that repeats, such as a host name, one node's copy may be left over from an earlier
// acquisition, and would give the current holder too high an age.
func (srv *server) hasAgeToSave(name string, key sampledKey) bool {
	if key.sample.StoresRandomToken(name) {
		return true
	}
	mayBeLock := key.class == sampledPossible || dialect.NamesWorker(key.sample.Reading.Entry().Value)
	return (mayBeLock || srv.marksJob(name, *key.sample)) && srv.of.topology != evidence.Redlock
}

// marksJob reports whether a key looks like a flag that marks a running job, such as job:nightly with the value true.
// The test is whether the key would count as a lock if it had a TTL and the user had given a glob for its prefix.
func (srv *server) marksJob(name string, sample evidence.Sample) bool {
	libraries := srv.of.libraries
	libraries.Named = []string{dialect.PrefixGlob(name)}
	sample.Never = false
	sample.Life = time.Minute
	isOneWord := !strings.Contains(sample.Reading.Entry().Value, " ")
	return isOneWord && libraries.Hints(name) && sample.Identify(&libraries, name, 0).Is == dialect.Lock
}

// reportUnlisted passes the samples of keys that were read but not listed to [Options.Unlisted], which saves the keys'
// ages. It passes nothing during a background save, which makes idle times invalid. It therefore runs at the end of a
// request, when INFO has shown whether the server was saving.
func (srv *server) reportUnlisted(r *report) {
	if srv.Unlisted == nil || r.Err != nil || r.Facts.Saving {
		return
	}
	for _, read := range r.unlistedReads {
		srv.Unlisted(read.Key, read.Sample)
	}
}

func (k sampledKey) isFiltered() bool { return k.class != notSampled && !k.isOutside }

// storedSince estimates when a key was written, so that the oldest keys are listed first. The idle time alone may be
// too short, since waiters and earlier runs of dlock reset it. So the age is the longer of the idle time and the amount
// by which the key's TTL is below usualTTL. A key without a TTL counts as at least usualTTL old.
func (k sampledKey) storedSince(usualTTL time.Duration) time.Time {
	since := k.sample.ReadAt().Add(-max(0, usualTTL-k.ttl()))
	if k.sample.Touched != nil && k.sample.TouchedAt().Before(since) {
		return k.sample.TouchedAt()
	}
	return since
}

// ttl is the TTL that the key had when it was read. It is 0 if the key has no TTL or no sample.
func (k sampledKey) ttl() time.Duration {
	if k.sample == nil || k.sample.Never {
		return 0
	}
	return k.sample.Life
}

// usualTTL is the upper quartile of the TTLs in a form, so that one long TTL does not make all other keys look old.
func (k *sampledKeys) usualTTL(f *form) time.Duration {
	var ttls []time.Duration
	for _, name := range f.names {
		ttl := k.get(name).ttl()
		if ttl > 0 {
			ttls = append(ttls, ttl)
		}
	}
	if len(ttls) == 0 {
		return 0
	}
	slices.Sort(ttls)
	return ttls[len(ttls)*3/4]
}

func (k *sampledKeys) room() int { return maxSampledKeys - len(k.byName) }

func (k *sampledKeys) get(name string) sampledKey { return k.byName[name] }

func (k *sampledKeys) has(name string) bool {
	_, found := k.byName[name]
	return found
}

func (k *sampledKeys) put(name string, key sampledKey) {
	if k.byName == nil {
		k.byName = make(map[string]sampledKey)
	}
	if k.room() > 0 {
		k.byName[name] = key
	}
}

func (k *sampledKeys) take(name string) sampledKey {
	key := k.byName[name]
	delete(k.byName, name)
	return key
}

// takeUnsaved returns and clears k.unsaved, the samples of keys whose ages are yet to be saved. It leaves out the keys
// that have been listed since, because the age of a listed key is saved anyway.
func (k *sampledKeys) takeUnsaved(listed *store.NameSet) []store.Question {
	unsaved := k.unsaved
	k.unsaved = nil
	return slices.DeleteFunc(unsaved, func(read store.Question) bool { return listed.Has(read.Key) })
}

// keepOnly drops the keys that are in none of the latest pass's forms, or that are listed by now. In a large form it
// also drops the keys that the [keyFilter] has read, rather than a spot check.
func (k *sampledKeys) keepOnly(forms []*form, listed *store.NameSet) {
	kept := make(map[string]sampledKey, len(k.byName))
	for _, f := range forms {
		for _, name := range f.names {
			isNeeded := f.isSmall() || !k.get(name).isFiltered()
			if k.has(name) && isNeeded && !listed.Has(name) {
				kept[name] = k.get(name)
			}
		}
	}
	k.byName = kept
}

// attachSamples sets Before in each question whose key a spot check has read. That earlier sample has the key's
// original idle time, which the spot check's read may have reset.
func (k *sampledKeys) attachSamples(about []store.Question) {
	for n := range about {
		key := k.get(about[n].Key)
		if key.isOutside && key.sample != nil {
			about[n].Before = *key.sample
			about[n].Known = true
		}
	}
}

func (k *sampledKeys) countReadOutside() (count int) {
	for _, key := range k.byName {
		if key.isOutside {
			count++
		}
	}
	return count
}
