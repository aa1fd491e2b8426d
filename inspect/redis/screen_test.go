package redis

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"dlock/inspect/dialect"
)

func TestIdsOfLettersCrowdOutNoLock(t *testing.T) {
	var s screen
	s.begin(time.Now())
	admit := func(name string) bool { return s.admit(&suspect{name: name, kin: kinOf(name)}, &dialect.Libraries{}) }
	random, id, asked := rand.New(rand.NewPCG(1, 2)), make([]byte, 12), 0
	for range 12_000 {
		for i := range id {
			id[i] = 'a' + byte(random.IntN(26))
		}
		for _, form := range []string{"%s", "%s:karma", "user:%s:profile", "app:page:%s", "sess_%s", "login:lock:%s", "17%s"} {
			if admit(fmt.Sprintf(form, id)) {
				asked++
			}
		}
	}
	if asked > 2*missesFree {
		t.Errorf("%d keys are asked about", asked)
	}
	for _, name := range []string{"nightly", "user:bob:export", "app:import:7", "sess_abc_LOCK", "orderProcessingLock", "mutex17", "cron:running"} {
		if !admit(name) {
			t.Errorf("%s is left unread", name)
		}
	}
}
