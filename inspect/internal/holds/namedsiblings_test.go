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
	} {
		log := new(Log)
		for _, r := range c.releases {
			NoteSibling(log, c.prefix+r.word, r.held, r.ttl)
		}
		got := log.SiblingTTL(c.prefix + "initech")
		if got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOneBriefSiblingCountsUntilAnotherDiffers(t *testing.T) {
	log := new(Log)
	NoteSibling(log, "claims:lock:acme", time.Second, time.Minute)
	before := BriefSiblingTTL(log, "claims:lock:initech")
	NoteSibling(log, "claims:lock:all", LongWait, time.Minute)
	after := BriefSiblingTTL(log, "claims:lock:initech")
	if before != time.Minute || after != 0 {
		t.Errorf("%v, and %v after a long hold", before, after)
	}
}
