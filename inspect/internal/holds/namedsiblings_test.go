package holds

import (
	"testing"
	"time"
)

func TestNamedSiblingsNeedShortHoldsWithOneTTL(t *testing.T) {
	type release struct {
		word      string
		held, ttl time.Duration
	}
	acme, globex := release{"acme", time.Second, time.Hour}, release{"globex", 2 * time.Second, time.Hour}
	for name, c := range map[string]struct {
		prefix   string
		releases []release
		want     time.Duration
	}{
		"two names":         {"app:push-", []release{acme, globex}, time.Hour},
		"a last segment":    {"app:push:", []release{acme, globex}, time.Hour},
		"no namespace":      {"push_", []release{acme, globex}, time.Hour},
		"only a namespace":  {"app_cache_:", []release{acme, globex}, 0},
		"single words":      {"", []release{acme, globex}, 0},
		"one name":          {"app:push-", []release{acme, acme}, 0},
		"another TTL":       {"app:push-", []release{acme, globex, {"all", time.Second, 2 * time.Hour}}, 0},
		"a long job":        {"app:push-", []release{acme, globex, {"all", LongWait, time.Hour}}, 0},
		"they soon expire":  {"app:push-", []release{{"acme", time.Second, time.Minute}, {"globex", time.Second, time.Minute}}, 0},
		"fields of records": {"order:42:", []release{acme, globex}, 0},
		"steps of an order": {"order:42:pay-", []release{acme, globex}, 0},
		"a tenant returns":  {"app:push-", []release{acme, globex, acme}, time.Hour},
		"a long job first":  {"app:push-", []release{{"all", LongWait, time.Hour}, acme, globex}, 0},
	} {
		log := new(Log)
		for _, r := range c.releases {
			log.AddSibling(c.prefix+r.word, r.held, r.ttl)
		}
		got := log.SiblingTTL(c.prefix + "initech")
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOneBriefSiblingCountsUntilAnotherDiffers(t *testing.T) {
	log := new(Log)
	log.AddSibling("claims:lock:acme", time.Second, time.Minute)
	before := log.BriefSiblingTTL("claims:lock:initech")
	log.AddSibling("claims:lock:all", LongWait, time.Minute)
	after := log.BriefSiblingTTL("claims:lock:initech")
	if before != time.Minute || after != 0 {
		t.Errorf("%v, and %v after a long hold", before, after)
	}
}

func TestWhichSiblingsCountOnAServerWithHundredsOfPrefixes(t *testing.T) {
	for name, c := range map[string]struct {
		key     string
		changed bool
	}{
		"the same tenant runs again":   {"app:push-acme", false},
		"a second tenant runs":         {"app:push-globex", true},
		"yet another kind of job runs": {"app:mail-acme", false},
	} {
		log := new(Log)
		log.AddSibling("app:push-acme", time.Second, time.Hour)
		for n := range 256 {
			log.AddSibling("app:"+wordFor(n)+"-acme", time.Second, time.Hour)
		}
		log.Changes()
		log.AddSibling(c.key, time.Second, time.Hour)
		_, patterns := log.Changes()
		changed := len(patterns) > 0
		if changed != c.changed {
			t.Errorf("%s: changed %q", name, patterns)
		}
	}
}

func TestWithoutATraceALockHasNoSiblings(t *testing.T) {
	for name, log := range map[string]*Log{"a recording": nil, "only polling": new(Log)} {
		got := log.BriefSiblingTTL("app:push-acme")
		if got != 0 {
			t.Errorf("%s: %v", name, got)
		}
	}
}
