package dialect

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

const (
	vSessionID = "k2n8vq0c5t1hb7d3r9s4ue6jfa"
	vPool      = "0123456789abcdef01234567"
	vOtherPool = "fedcba9876543210fedcba98"
	vFileLock  = vUUID4Hex + "/lockfiles/" + vRandomHex
	vProject   = `{"Project":{"RepoFullName":"a/b","Path":"."},"Pull":{"Num":7},` +
		`"User":{"Username":"kim"},"Workspace":"default","Time":"2026-12-01T10:40:50+01:00"}`
)

var tProgram = time.Unix(1796118050, 0)

func onWeb(mode string) Holder { return Holder{Owner: "web-1:47", Host: "web-1", PID: 47, Mode: mode} }

// writtenBy is an example of one holder. Habits are the dialect's own: the table in the
// docs is compared with them.
func writtenBy(d Dialect, name string, e Entry, c Confidence, kind string, h Holder) example {
	got, _ := d.Recognise(e)
	h.Count = max(h.Count, 1)
	if e.HasValue {
		h.Token = e.Value
	} else {
		h.Token, _ = e.Item("pid")
	}
	return example{name, e, d.Name(), Decoded{Library: got.Library, Confidence: c, Kind: kind, Holders: []Holder{h}, Habits: got.Habits}}
}

func programExamples() []example {
	python, _ := redisPyHolder(vTimeUUID)
	counter := writtenBy(gocraft{}, "counter", Text("{h}:jobs:GC:lock", "2"), Likely, Semaphore, Holder{})
	counter.want.Holders, counter.want.Anonymous = nil, true
	return []example{
		counter,
		writtenBy(phpSession{}, "usual", Text("PHPREDIS_SESSION:"+vSessionID+"_LOCK", "web-1|47"), Certain, Mutex, onWeb("")),
		writtenBy(phpSession{}, "own prefix", Text("shop:"+vSessionID+"_LOCK", "web-1|47"), Certain, Mutex, onWeb("")),
		writtenBy(magento{}, "request", bag("sess_a", "hash", "lock", "1", "pid", "web-1|47", "req", "GET shop/reset?token=x"),
			Certain, Mutex, onWeb("for GET shop/reset")),
		writtenBy(magento{}, "waited for", bag("sess_a", "hash", "lock", "9", "pid", "web-1|47", "wait", "2"), Certain, Mutex, onWeb("")),
		writtenBy(nextcloud{}, "writer", Text(vFileLock, `"exclusive"`), Certain, ReadWrite, Holder{Mode: "write"}),
		writtenBy(nextcloud{}, "reader", Text(vFileLock, "1"), Certain, ReadWrite, Holder{Owner: "1 reader", Mode: "read"}),
		writtenBy(nextcloud{}, "readers", Text(vFileLock, "3"), Certain, ReadWrite, Holder{Owner: "3 readers", Mode: "read", Count: 3}),
		writtenBy(gitLab{}, "lease", Text("gitlab:exclusive_lease:gc:7", vRandomUUID), Certain, Mutex, Holder{}),
		writtenBy(gitLab{}, "throttle", Text("gitlab:exclusive_lease:el:throttle:a:7", vRandomUUID), Certain, Mutex, Holder{}),
		writtenBy(resqueScheduler{}, "process", Text("resque:resque:resque_scheduler_master_lock", "web-1:47"), Certain, Mutex, onWeb("")),
		writtenBy(resqueScheduler{}, "name", Text("resque:resque_scheduler_leader_lock", "blue"), Certain, Mutex, Holder{Owner: "blue"}),
		writtenBy(atlantis{}, "project", Text("pr/a/b/./default", vProject), Certain, Mutex, Holder{Owner: "kim", Mode: "for pull request 7", Since: tProgram}),
		writtenBy(atlantis{}, "applies", Text("global/apply/lock", `{"LockMetadata":{"UnixTime":1796118050},"CommandName":0}`),
			Certain, Mutex, Holder{Since: tProgram}),
		writtenBy(n8n{}, "leader", Text("prod:main_instance_leader", "main-pod-0"), Certain, Mutex, Holder{Owner: "main-pod-0"}),
		writtenBy(liteLLM{}, "pod", Text("cronjob_lock:spend", `"`+vRandomUUID+`"`), Likely, Job, Holder{Owner: vRandomUUID}),
		writtenBy(kombu{}, "usual", Text("unacked_mutex", vTimeUUID), Certain, Mutex, python),
		writtenBy(kombu{}, "prefix, no time", Text("app_unacked_mutex", vRandomHex), Certain, Mutex, Holder{}),
		writtenBy(dogpile{}, "function", Text("_lockapp:load|7", vTimeUUID), Likely, Mutex, python),
		writtenBy(freeRedis{}, "usual", Text("RedisClientLock:a", vRandomUUID), Certain, Mutex, Holder{}),
		writtenBy(freeRedis{}, "CSRedis", Text("app:CSRedisClientLock:a", vRandomUUID), Certain, Mutex, Holder{}),
		writtenBy(infrahub{}, "date", Text("lock.global.graph", "2026-12-01T09:40:50.000000Z::"+vRandomUUID),
			Likely, Mutex, Holder{Owner: vRandomUUID, Since: tProgram}),
		writtenBy(infrahub{}, "seconds", Text("lock.global.graph", "1796118050.0::api-1"), Likely, Mutex, Holder{Owner: "api-1", Since: tProgram}),
		writtenBy(moodle{}, "serialized", Text(vSessionID+".lock", `s:23:"[pid 47] web-1:/my/?a=1";`), Certain, Mutex, onWeb("for /my/")),
		writtenBy(moodle{}, "igbinary", Text(vSessionID+".lock", "\x00\x00\x00\x02\x11\x13[pid 47] web-1:/my/"), Certain, Mutex, onWeb("for /my/")),
		writtenBy(codeIgniter{}, "usual", Text("ci_session:"+vSessionID+":lock", "1796118050"), Certain, Mutex, Holder{Since: tProgram}),
		writtenBy(sentry{}, "usual", Text("l:deploy:7", vUUID4Hex), Possible, Mutex, Holder{}),
	}
}

func TestRecognisePrograms(t *testing.T) { runExamples(t, programExamples()) }

func TestProgramsLeaveDataAlone(t *testing.T) {
	for _, e := range []Entry{
		Text("PHPREDIS_SESSION:"+vSessionID, "user|47"), Text("CAPS_LOCK", "on|1"), Text(vSessionID+"_LOCK", `a|s:1:"x";b|7`),
		bag("sess_a", "hash", "data", "x", "lock", "1", "pid", "web-1|47"), bag("sess_a", "hash", "lock", "3", "pid", "47"),
		Text("repo/lockfiles/count", "3"), Text(vFileLock, `{"version":3}`), Text("gitlab:exclusive_lease:a", "{}"),
		Text("w:jobs:a:max_concurrency", "3"), Text("w:jobs:a:lock", "1796118050"), Text("cronjobs:a:lock", "1"),
		Text("pr/a/b/7", `{"User":{"Username":"kim"},"Time":"2026-12-01T09:40:50Z"}`), Text("global/apply/lock", "{}"),
		Text("n8n:main_instance_leader", "[]"), Text("cronjob_lock:a", `"`), Text("unacked_mutex", "300"),
		Text("_locked_files", vRandomHex), Text("RedisClientLock:count", "3"), Text("lock.class", "App::Lock"),
		Text("yarn.lock", "see [pid 47] web-1:/my/"), Text("ci_session:"+vSessionID, "1796118050"), Text("l:a", "https://example.com"),
	} {
		if _, d := Recognise(e); isProgram(d.Name()) {
			t.Errorf("%s recognises %+v", d.Name(), e)
		}
	}
}

func isProgram(name string) bool {
	return slices.ContainsFunc(programExamples(), func(x example) bool { return x.as == name })
}

func TestProgramsWhoseTokensRepeat(t *testing.T) {
	fresh := []string{"gitlab", "atlantis", "kombu", "dogpile", "freeredis", "infrahub"}
	for _, x := range programExamples() {
		if d, _ := ByName(x.as); Repeats(d, x.entry.Value) == slices.Contains(fresh, x.as) {
			t.Errorf("wrong about %s", x.as)
		}
	}
}

// countsNobody reports a counter of holders that stands at zero or below.
func countsNobody(e Entry, d Dialect) bool {
	n, err := strconv.Atoi(e.Value)
	return err == nil && n <= 0 && (d == gocraft{} || d == nextcloud{})
}

func TestProgramsCountersAtZeroAreFree(t *testing.T) {
	for _, key := range []string{vFileLock, "w:jobs:a:lock"} {
		if d, _ := Recognise(Text(key, "0")); d.Anonymous || len(d.Holders) > 0 {
			t.Errorf("%s: %+v", key, d)
		}
	}
}

// site is a node with one lock of a program.
type site struct {
	*testing.T
	c   *redis.Client
	key string
}

func onSites(t *testing.T, key string, test func(site)) {
	labtest.EachKind(t, func(t *testing.T, kind lab.Kind) {
		test(site{t, labtest.Client(t, labtest.Start(t, lab.Config{Nodes: 1, Kind: kind}).Nodes()[0]), key})
	})
}

func (s site) do(words ...string) any { return do(s.T, s.c, words...) }

// look returns the release of the first holder, and what companions tell.
func (s site) look() (Release, Extra) {
	s.Helper()
	e := entryOn(s.T, s.c, s.key)
	decoded, d := Recognise(e)
	var extra Extra
	if c, ok := d.(Curious); ok {
		var answers []any
		for _, q := range c.Questions(e, decoded) {
			answers = append(answers, s.do(q...))
		}
		extra = c.Learn(e, &decoded, answers)
	}
	if len(decoded.Holders) == 0 {
		s.Fatalf("no holder: %+v", decoded)
	}
	r, err := d.Release(e, decoded.Holders[0])
	if err != nil {
		s.Fatal(err)
	}
	return r, extra
}

func (s site) frees(r Release, left ...string) {
	s.Helper()
	removal{}.run(s.T, s.c, r, Deleted)
	if got := everything(s.T, s.c); !slices.Equal(got, left) {
		s.Errorf("left %q\nwant %q", got, left)
	}
}

func (s site) spares(r Release, want Effect) {
	s.Helper()
	removal{}.untouched(s.T, s.c, r, want)
}

func TestMagentoKeepsTheSession(t *testing.T) {
	onSites(t, "sess_a", func(s site) {
		s.do("HSET", s.key, "data", "cart", "lock", "5", "pid", "web-1|47", "req", "/", "wait", "2")
		s.do("EXPIRE", s.key, "21600")
		r, extra := s.look()
		if extra.Waiting != 2 {
			s.Errorf("%+v", extra)
		}
		s.do("HINCRBY", s.key, "lock", "1") // a waiter tries again
		s.frees(r, "sess_a  data cart lock 0 pid web-1|47 req / wait 2")
		if d, _ := Recognise(entryOn(s.T, s.c, s.key)); s.do("TTL", s.key) == int64(-1) || d.Anonymous || len(d.Holders) > 0 {
			s.Error("the session has no TTL, or is not free")
		}
		s.spares(r, Gone)
		s.do("HSET", s.key, "lock", "1", "pid", "web-2|8")
		s.spares(r, Other)
		s.do("HSET", s.key, "pid", "web-1|47", "writes", "1") // the next request of the same process
		s.spares(r, Other)
		s.do("DEL", s.key)
		s.spares(r, Gone)
	})
}

func TestGocraftSubtractsADeadPool(t *testing.T) {
	onSites(t, "w:jobs:a:lock", func(s site) {
		s.do("SET", s.key, "3")
		s.do("HSET", s.key+"_info", vPool, "2", vOtherPool, "1")
		s.do("LPUSH", "w:jobs:a:"+vPool+":inprogress", "first", "second")
		s.do("HSET", "w:worker_pools:"+vPool, "heartbeat_at", late[:10])
		r, _ := s.look()
		before := everything(s.T, s.c)
		if _, err := r.Run(s.Context(), s.c); err == nil || !strings.Contains(err.Error(), "alive") || !slices.Equal(before, everything(s.T, s.c)) {
			s.Fatalf("a living pool: %v", err)
		}
		s.do("HSET", "w:worker_pools:"+vPool, "heartbeat_at", "1")
		s.frees(r, "w:jobs:a  second first", "w:jobs:a:lock 1", "w:jobs:a:lock_info  "+vOtherPool+" 1", "w:worker_pools:"+vPool+"  heartbeat_at 1")
		s.spares(r, Other)

		// No heartbeat, and a counter that a client has lowered.
		s.do("DEL", "w:jobs:a", "w:worker_pools:"+vPool)
		r, _ = s.look()
		s.do("HSET", s.key+"_info", vOtherPool, "2")
		s.spares(r, Other)
		r, _ = s.look()
		s.frees(r, "w:jobs:a:lock 0")

		// Without the hash the key is a plain lock.
		s.do("SET", s.key, "1")
		r, _ = s.look()
		s.frees(r)
	})
}

func TestGocraftWithoutSharesHasNoHolder(t *testing.T) {
	e := Text("w:jobs:a:lock", "1")
	for _, answer := range []any{errors.New("NOPERM"), nil, []any{"7", []any{}}, []any{"0", []any{vPool, "0"}}, []any{"0", []any{"1", "1"}}} {
		d, _ := Recognise(e)
		gocraft{}.Learn(e, &d, []any{answer})
		if !d.Anonymous || len(d.Holders) > 0 {
			t.Errorf("%v: %+v", answer, d)
		}
	}
}

func TestAtlantisShowsNoPassword(t *testing.T) {
	onSites(t, "pr/a/b/./default", func(s site) {
		value := strings.Replace(vProject, `"Num":7`, `"Num":7,"BaseRepo":{"CloneURL":"https://bot:hunter2@example.com/a/b.git"}`, 1)
		s.do("SET", s.key, value)
		r, _ := s.look()
		if strings.Contains(r.Command(), "hunter2") {
			s.Error(r.Command())
		}
		s.frees(r)
		s.spares(r, Gone)
		s.do("SET", s.key, strings.Replace(value, "kim", "lee", 1))
		s.spares(r, Other)
	})
}
