package dialect

import (
	"encoding/base64"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"pgregory.net/rapid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect/testdata/nametest"
)

func TestRepeats(t *testing.T) {
	for token, want := range map[string]bool{
		"":                                true,
		"1":                               true,
		"locked":                          true,
		"nightly-backup":                  true,
		"nightly-backup-2":                true,
		"worker-17":                       true,
		"web-3.eu-west-1:4711":            true,
		"OrderProcessingServer":           true,
		"paymentprocessor":                true, // as long as a token of Laravel
		"nightly-backup/web-3/8080":       true,
		"\xff\xfe":                        true,
		"1692612345":                      true,
		"web-3:1692612345.123":            true,
		vRandomUUID + ":17":               true,
		vRandomUUID + ":pool-1-thread-12": true,
		vUUID4Hex + ":Thread-3":           true,
		"web-3:4711:" + vRandomUUID:       false,
		"\xac\xed\x00\x05t\x00\x06locked": true,
		vRandomUUID:                       false,
		strings.ToUpper(vRandomUUID):      false,
		"job " + vUUID4Hex:                false,
		"01ARZ3NDEKTSV4RRFFQ69G5FAV":      false,
		vAlnum16:                          false,

		"celery@" + vRandomUUID:                          true,
		"celery@" + vRandomUUID + ":" + vUUID4Hex:        false,
		vRandomUUID + "@web-3":                           false,
		"arn:aws:ecs:eu-west-1:1:task/prod/" + vUUID4Hex: true,
		"2024/01/01/[$LATEST]" + vUUID4Hex:               true,
	} {
		if got := Repeats(unknown{}, token); got != want {
			t.Errorf("%q: %v", token, got)
		}
	}
	for _, x := range examples() {
		d, _ := ByName(x.as)
		for _, h := range x.want.Holders {
			switch x.as {
			case Unknown, "huey", "rq", "quartz", "celery-singleton", "asynq", "medusa", "dapr",
				"redisson", "hangfire", "bull", "bullmq", "laravel", "redis-semaphore", "dv-redis-semaphore", "pulp", "juicefs", "arq", "redis-objects":
			default:
				if Repeats(d, h.Token) && !isProgram(x.as) {
					t.Errorf("%s: %q repeats; if that is meant, name the library in the list above", x.as, h.Token)
				}
			}
		}
	}
	if !Repeats(huey{}, hueyValue) || !Repeats(rq{}, "4711") || Repeats(rq{}, vUUID4Hex) ||
		!Repeats(redisson{}, vThread) || !Repeats(redisson{}, vThread+":write") || !Repeats(redisson{}, vHash) || Repeats(redisson{}, vPermit) ||
		!Repeats(spring{}, vRandomUUID) || !Repeats(hangfire{}, vRandomUUID) || !Repeats(bull{}, vRandomUUID) || Repeats(bullMQ{}, vRandomUUID+":3") ||
		!Repeats(laravel{}, "b:1;") || Repeats(laravel{}, vAlnum16) || !Repeats(bullMQ{}, vRandomUUID) || !Repeats(bullMQ{}, "my-token") ||
		!Repeats(medusa{}, "*") || Repeats(medusa{}, "execute:"+vRandomUUID) {
		t.Error("wrong about a library's own")
	}
}

// Some names have the length and the alphabet of a library's token.
func TestNoHolderNameIsUnique(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		name := nametest.Holder(r)
		if d, by := Recognise(Text("lock:a", name)); !Repeats(d.Releaser(by), name) {
			t.Fatalf("%q is taken for a unique token of %s", name, d.Library)
		}
	}
}

func TestTokensOfLibrariesAreUnique(t *testing.T) {
	const draws, alphabet = 20_000, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	source := rand.NewChaCha8([32]byte{})
	bytes := func(n int) []byte {
		b := make([]byte, n)
		_, _ = source.Read(b) // it never fails
		return b
	}
	base62 := func(n int) string {
		b := bytes(n)
		for i := range b {
			b[i] = alphabet[int(b[i])%len(alphabet)]
		}
		return string(b)
	}
	for name, c := range map[string]struct {
		draw       func() string
		percentOff int
	}{
		"UUID":              {func() string { return uuid.Must(uuid.NewRandomFromReader(source)).String() }, 0},
		"redsync":           {func() string { return base64.StdEncoding.EncodeToString(bytes(16)) }, 0},
		"redislock":         {func() string { return base64.RawURLEncoding.EncodeToString(bytes(16)) }, 3},
		"python-redis-lock": {func() string { return base64.StdEncoding.EncodeToString(bytes(18)) }, 3},
		"laravel":           {func() string { return base62(16) }, 5},
	} {
		source.Seed([32]byte{}) // the same tokens in any order of the map
		off := 0
		for range draws {
			token := c.draw()
			if d, by := Recognise(Text("lock:a", token)); Repeats(d.Releaser(by), token) {
				off++
			}
		}
		if t.Log(name, off); off*100 > c.percentOff*draws {
			t.Errorf("%s: %d of %d tokens are taken for names", name, off, draws)
		}
	}
}

// --if-no-expiry needs the comparison also where tokens are unique.
func TestEveryReleaseCanCompareTheExpiry(t *testing.T) {
	for _, x := range examples() {
		d, _ := ByName(x.as)
		for _, h := range x.want.Holders {
			if r, err := d.Release(x.entry, h); err == nil {
				if _, ok := r.Unchanged(-1); !ok {
					t.Errorf("%s cannot compare", x.as)
				}
			}
		}
	}
}

// No random number is taken for a word.
func TestRandomNumbersAreDistinct(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		id := uuid.UUID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "bytes"))
		if looksUnique(id.String()) {
			return
		}
		// Of sixteen bytes that chance does not make, most are alike.
		plain := strings.ReplaceAll(id.String(), "-", "")
		changes := 0
		for i := 1; i < len(plain); i++ {
			if isDigit(plain[i]) != isDigit(plain[i-1]) {
				changes++
			}
		}
		if changes >= 4 {
			t.Fatalf("%s is taken for a word", id)
		}
	})
}

// Where the value does not tell one holder from the next, the time to live does.
func TestReleaseUnchangedOnANode(t *testing.T) {
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		ctx := t.Context()
		c := labtest.Client(t, labtest.Start(t, lab.Config{Kind: kind, Nodes: 1}).Nodes()[0])
		e := Text("lock:orders", "nightly-backup")
		any, err := unknown{}.Release(e, Holder{Token: e.Value})
		if err != nil {
			t.Fatal(err)
		}
		const never = time.Duration(-1)
		for _, tt := range []struct {
			name string
			most time.Duration
			now  time.Duration // 0 is no expiry
			want Effect
		}{
			{"as it was", time.Minute, time.Minute, Deleted},
			{"a little later", time.Minute, 50 * time.Second, Deleted},
			{"for ever, as it was", never, 0, Deleted},
			{"taken anew", 50 * time.Second, time.Minute, Anew},
			{"without an expiry since", time.Minute, 0, Anew},
			{"with an expiry since", never, time.Minute, Anew},
			{"long over", 0, time.Minute, Anew},
		} {
			if err := c.Set(ctx, e.Key, e.Value, tt.now).Err(); err != nil {
				t.Fatal(err)
			}
			r, _ := any.Unchanged(time.Hour)
			r, ok := r.Unchanged(tt.most)
			if !ok {
				t.Fatal("it cannot be compared")
			}
			effect, err := r.Run(ctx, c)
			if err != nil || effect != tt.want || c.Exists(ctx, e.Key).Val() != map[Effect]int64{Anew: 1}[tt.want] {
				t.Errorf("%s: %v %v", tt.name, effect, err)
			}
		}
		// A command that was printed earlier allows for more TTL than is left of that hold.
		for ttl, want := range map[time.Duration]Effect{time.Minute: Deleted, 50 * time.Second: Anew, 70 * time.Second: Anew} {
			r, _ := any.Unchanged(time.Hour)
			r = r.ExpiringAt(c.Time(ctx).Val().Add(time.Minute))
			c.Set(ctx, e.Key, e.Value, ttl)
			if effect, err := r.Run(ctx, c); err != nil || effect != want {
				t.Errorf("with a TTL of %s: %v %v", ttl, effect, err)
			}
		}
		r, _ := any.Unchanged(time.Hour)
		for _, tt := range []struct {
			name    string
			prepare func() error
			want    Effect
		}{
			{"none", func() error { return nil }, Gone},
			{"another", func() error { return c.Set(ctx, e.Key, "x", time.Minute).Err() }, Other},
			{"a hash", func() error { return c.HSet(ctx, e.Key, "x", "1").Err() }, OtherType},
		} {
			c.Del(ctx, e.Key)
			if err := tt.prepare(); err != nil {
				t.Fatal(err)
			}
			if effect, err := r.Run(ctx, c); err != nil || effect != tt.want {
				t.Errorf("%s: %v %v", tt.name, effect, err)
			}
		}
	})
}

// So it does where the lock is a hash, or where the release wakes who waits.
func TestReleaseUnchangedOfEachForm(t *testing.T) {
	life := "{a}:" + vThread + ":rwlock_timeout:1"
	uuid := Text("app:a", vRandomUUID)
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		ctx := t.Context()
		c := labtest.Client(t, labtest.Start(t, lab.Config{Kind: kind, Nodes: 1}).Nodes()[0])
		for _, tt := range []struct {
			name   string
			d      Dialect
			token  string
			state  []command
			key    string
			anew   []command // the same token again
			others []command // what others may do meanwhile
		}{
			{"spring", spring{}, uuid.Value, []command{{"SET", uuid.Key, uuid.Value, "PX", "30000"}}, uuid.Key,
				[]command{{"SET", uuid.Key, uuid.Value, "PX", "60000"}}, nil},
			{"redisson, mutex", redisson{}, vThread, []command{{"HSET", "a", vThread, "1"}, {"PEXPIRE", "a", "30000"}}, "a",
				[]command{{"PEXPIRE", "a", "60000"}}, nil},
			{"redisson, writer", redisson{}, vThread + ":write", []command{{"HSET", "a", "mode", "write", vThread + ":write", "1"}, {"PEXPIRE", "a", "30000"}}, "a",
				[]command{{"PEXPIRE", "a", "60000"}}, nil},
			{"redisson, reader", redisson{}, vThread, []command{{"HSET", "a", "mode", "read", vThread, "1"}, {"PEXPIRE", "a", "30000"}, {"SET", life, "1", "PX", "30000"}}, "a",
				[]command{{"PEXPIRE", "a", "60000"}, {"SET", life, "1", "PX", "60000"}},
				[]command{{"HSET", "a", vOther, "1"}, {"PEXPIRE", "a", "60000"}}},
		} {
			for _, want := range []Effect{Deleted, Anew} {
				do(t, c, "FLUSHALL")
				for _, words := range tt.state {
					do(t, c, words...)
				}
				r, err := tt.d.Release(entryOn(t, c, tt.key), Holder{Token: tt.token})
				if err != nil {
					t.Fatal(err)
				}
				r, ok := r.Unchanged(30 * time.Second)
				if !ok {
					t.Fatalf("%s: it cannot be compared", tt.name)
				}
				then := tt.others
				if want == Anew {
					then = tt.anew
				}
				for _, words := range then {
					do(t, c, words...)
				}
				if effect, err := r.Run(ctx, c); err != nil || effect != want {
					t.Errorf("%s: %v %v, want %v", tt.name, effect, err, want)
				}
			}
		}
	})
}

// A release names each key that its script may write to.
func TestReleaseNamesItsKeys(t *testing.T) {
	for _, tt := range []struct {
		d    Dialect
		e    Entry
		want []string
	}{
		{Dlocks("lock:", 5), Text("lock:a", vDlock), []string{"lock:a", "lock:fence:{lock:a}", "lock:queue:{lock:a}", "lock:wait:{lock:a}"}},
		{Dlocks("lock:", 1), Text("lock:a", vDlock), []string{"lock:a", "lock:fence:{lock:a}", "lock:queue:{lock:a}", "lock:wait:{lock:a}"}},
		{unknown{}, Text("a", "x"), []string{"a"}},
		{redisson{}, bag("a", "hash", vThread, "1"), []string{"a", "redisson_lock_queue:{a}", "redisson_lock_timeout:{a}"}},
	} {
		decoded, _ := tt.d.Recognise(tt.e)
		r, err := tt.d.Release(tt.e, decoded.Holders[0])
		if got := r.Keys(); err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("%s: %q %v, want %q", tt.d.Name(), got, err, tt.want)
		}
	}
}

func TestAnIDWithAThreadNameRepeats(t *testing.T) {
	threads := []string{"main", "MainThread", "http-nio-8080-exec-3", "scheduling-1", "ForkJoinPool.commonPool-worker-1", "Thread-3 (run)", "4711:140234"}
	for _, id := range []string{vRandomUUID, vUUID4Hex, "01ARZ3NDEKTSV4RRFFQ69G5FAV", "web-3:" + vRandomUUID} {
		for _, mark := range []string{":", "-", "_", "/", "::", " "} {
			for _, thread := range threads {
				value := id + mark + thread
				if d, by := Recognise(Text("job:a", value)); !Repeats(d.Releaser(by), value) {
					t.Errorf("%q is taken for a unique token of %s", value, d.Library)
				}
			}
		}
	}
	for value, want := range map[string]bool{
		vAlnum16 + ":main": true,
		`{"id":"` + vRandomUUID + `","by":"pool-1-thread-3","node":"` + vUUID4Hex + `"}`: true,
		`{"id":"` + vRandomUUID + `","thread":"main"}`:                                   true,
		`{"id":"` + vRandomUUID + `","host":"web-3"}`:                                    false,
		"id=" + vRandomUUID + " host=web-3":                                              false,
		`s:36:"` + vRandomUUID + `";`:                                                    false,
		vRandomUUID + ":main:" + vUUID4Hex:                                               false,
		vRandomUUID + "|2026-12-24T19:14:28Z":                                            false,
		vRandomUUID + " 1772600767000000 web-3":                                          false,
		vAlnum16 + "-x3fQ":                                                               false,
	} {
		if got := Repeats(unknown{}, value); got != want {
			t.Errorf("%q: %v", value, got)
		}
	}
}
