package who

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/inspect"
	"dlock/inspect/trace"
	"dlock/lockcore/testdata/seedtest"
)

// listsAsPossibleLock has clients try a key that stores a value and looks like data, and then send another command.
// It reports what the key is with the trace's result.
func listsAsPossibleLock(t *testing.T, key, stored string, tried func() string, then string, attempts int) bool {
	t.Helper()
	const ttl = time.Hour
	s := &captureScene{}
	for n := range attempts {
		h := sceneHold{host: 1 + n%2, key: key, token: tried(), ttl: 3600}
		s.send(3*float64(n), h, "SET KEY TOKEN NX EX SECONDS; "+then)
	}
	var replies strings.Builder
	for _, call := range s.calls {
		for line := range strings.Lines(call.lines) {
			replies.WriteString("+" + line)
		}
	}

	r := trace.New(trace.Config{})
	end := second(3*float64(attempts) - 2)
	if _, _, err := r.ReadSample(strings.NewReader(replies.String() + ":0\r\n")); err != nil {
		t.Fatal(err)
	}
	r.EndSample(epoch, end, nil)
	r.Observe([]trace.Reading{{Key: key, From: end, To: end, TTL: ttl / 2, Tokens: []string{stored}}})
	replayed := r.RecentLocks(0, time.Minute, nil)[key]
	if !replayed.Wanted && !replayed.Inferred {
		return false
	}

	l := newLock(replayed, 0, func(addr string, _ time.Time) Client { return Client{Addr: addr} })
	l.At = end
	l.State = heldLock(stored, ttl/2, end.Sub(epoch))
	l.State.ID.Key = key
	l.State.Flags = []inspect.Flag{inspect.Data}
	listed := l.withSamples()
	if listed.IsCertain() || listed.Status().Problem() {
		t.Errorf("%s is %s, with the flags %v", key, listed.Status(), listed.Flags)
	}
	r.Holds(0).Groups(end)
	if listed.Has(inspect.Perhaps) && r.Holds(0).UsedAsLock(key) {
		t.Errorf("%s makes locks of its group", key)
	}
	return listed.Has(inspect.Perhaps)
}

func TestAWordInANameDoesNotHideAKeyThatIsUsedAsALock(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	token := func() string {
		var id uuid.UUID
		for i := range id {
			id[i] = byte(random.Uint32())
		}
		id[6] = id[6]&0x0f | 0x40
		id[8] = id[8]&0x3f | 0x80
		return id.String()
	}
	record := func() string { return `{"id":"` + token() + `","paid":true}` }
	for _, word := range []string{"stats", "status", "profile", "score", "route", "location"} {
		key := fmt.Sprintf("driver:%s:%d", word, 1000+random.IntN(9000))
		attempts := 1 + random.IntN(5)
		if !listsAsPossibleLock(t, key, token(), token, "PING", attempts) {
			t.Errorf("%s is hidden after %d attempts", key, attempts)
		}

		for name, c := range map[string]struct {
			key, stored string
			tried       func() string
			then        string
		}{
			"a name that says set once":  {key + ":idempotency", token(), token, "PING"},
			"a cache entry":              {"cache:" + key, token(), token, "PING"},
			"a stored word":              {key, "active", token, "PING"},
			"a stored record":            {key, record(), token, "PING"},
			"attempts with a constant":   {key, token(), func() string { return "1" }, "PING"},
			"GET":                        {key, token(), token, "GET KEY"},
			"MGET":                       {key, token(), token, "MGET other KEY"},
			"GETEX":                      {key, token(), token, "GETEX KEY"},
			"SET GET":                    {key, token(), token, "SET KEY TOKEN NX GET EX SECONDS"},
			"a script that sets or gets": {key, token(), token, "EVALSHA a 1 KEY TOKEN | SET KEY TOKEN NX EX SECONDS | GET KEY"},
		} {
			if listsAsPossibleLock(t, c.key, c.stored, c.tried, c.then, attempts) {
				t.Errorf("%s: %s is listed after %d attempts", name, c.key, attempts)
			}
		}
	}
}
