package release

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

func sampleOf(command string) string { return "+1700000000.000001 " + command + "\r\n" }

// watchWith returns a watch of web-3's lock "job" that has traced some commands.
func watchWith(commands ...string) *Watch {
	w := new(Watch)
	w.AddOwned(with(stored{"job", unique, start.Add(time.Hour), 0}.read(start), ofWeb3), unique, nil, start)
	traced := w.Trace("1")
	traced.Globs = []string{"task:*", "*:log*"}
	sample := ""
	for _, command := range commands {
		sample += sampleOf(command)
	}
	traced.Add(sample)
	w.CollectTrace()
	return w
}

func TestOnlyTheNameInACommandOnALockShowsARunningOwner(t *testing.T) {
	const token = "web-3:5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	for command, want := range map[string]bool{
		`[0 10.0.0.1:1] "SET" "job" "web-3:77" "NX"`:            true,
		`[0 10.0.0.1:1] "EVALSHA" "ab" "1" "task:7" "web-3:77"`: true,
		`[0 lua] "hincrby" "other:lock" "web-3:1" "1"`:          true,
		`[0 10.0.0.1:1] "SET" "order:7" "` + token + `" "nx"`:   true,
		`[0 10.0.0.1:1] "SETNX" "rotate:logs" "web-3"`:          true,
		`[0 10.0.0.1:1] "SET" "order:7" "web-3" "NX" "EX" "9"`:  true,
		`[0 10.0.0.1:1] "SET" "order:7" "web-3" "IFEQ" "web-3"`: true,
		`[0 10.0.0.1:1] "DELIFEQ" "order:7" "web-3"`:            true,
		`[0 10.0.0.1:1] "SET" "job" "{\"worker\":\"web-3\"}"`:   true,

		`[0 10.0.0.1:1] "SET" "heartbeat" "web-3" "EX" "9"`:      false,
		`[0 10.0.0.1:1] "SET" "heartbeat" "` + token + `"`:       false,
		`[0 10.0.0.1:1] "LPUSH" "supervisor:log" "web-3 died"`:   false,
		`[2 10.0.0.1:1] "SET" "job" "web-3:77" "NX"`:             false,
		`[0 10.0.0.1:1] "SET" "job" "web-30:77" "NX"`:            false,
		`[0 10.0.0.1:1] "SET" "lock:web-3:job" "web-4" "NX"`:     false,
		`[0 10.0.0.1:1] "EVALSHA" "ab" "1" "lock:web-3:job" "1"`: false,
		`[0 10.0.0.1:1] "SISMEMBER" "lock:holders" "web-3"`:      false,
		`[0 10.0.0.1:1] "memory" "usage" "lock:web-3:job"`:       false,
	} {
		w := watchWith(command)
		if !w.CollectTrace() || w.OwnerIsRunning() != want || w.Spares("job", unique) != want {
			t.Errorf("%s: running is %v", command, w.OwnerIsRunning())
		}
	}
}

func TestAScriptOnALockWithoutALockWordShowsARunningOwner(t *testing.T) {
	for _, c := range []struct {
		argument, inScript string
		want               bool
	}{
		{"web-3", `"pexpire" "order:7" "9000"`, true},
		{"web-3:77", `"del" "order:7"`, true},
		{"web-3", `"del" "order:8"`, false},
		{"web-3", `"lpush" "order:7" "web-3"`, false},
		{"web-3 died", `"expire" "order:7" "60"`, false},
		{"web-4", `"del" "order:7"`, false},
	} {
		w := watchWith(`[0 10.0.0.1:1] "EVALSHA" "ab" "1" "order:7" `+strconv.Quote(c.argument), "[0 lua] "+c.inScript)
		if w.OwnerIsRunning() != c.want {
			t.Errorf("%s with %s: running is %v", c.inScript, c.argument, !c.want)
		}
	}
}

func TestWhichCallsBeforeARenewalShowARunningOwner(t *testing.T) {
	for call, want := range map[string]bool{
		`"FCALL" "renew" "1" "order:7" "web-3"`:                          true,
		`"EVALSHA" "ab" "2" "order:7" "channel" "web-3"`:                 true,
		`"EVALSHA" "ab" "2" "channel" "order:7" "web-3"`:                 false,
		`"EVALSHA" "ab" "1" "order:7" "{\"died\":\"web-3\",\"code\":9}"`: false,
		`"LPUSH" "order:7" "web-3"`:                                      false,
	} {
		w := watchWith("[0 10.0.0.1:1] "+call, `[0 lua] "pexpire" "order:7" "9000"`)
		if w.OwnerIsRunning() != want {
			t.Errorf("%s: running is %t", call, !want)
		}
	}
}

func TestATraceFindsTheOwnerByAnyNameThatIdentifiesIt(t *testing.T) {
	const hex = "0f8fad5bd9cb469fa16570867728950e"
	for name, c := range map[string]struct {
		owner, value string
		want         bool
	}{
		"a word of the value":         {"web-5", "web-5:77", true},
		"host and PID stored apart":   {"web-5:77", "web-5_77_" + hex, true},
		"another PID":                 {"web-5:77", "web-5_78_" + hex, false},
		"an empty name":               {"", otherUnique, false},
		"a value that any client has": {"1", "1", false},
	} {
		w := watchOfWeb3(stored{key: "job", token: unique}.read(start))
		w.Trace(c.owner).Add(sampleOf(`[0 10.0.0.1:1] "SETNX" "job" ` + strconv.Quote(c.value)))
		w.CollectTrace()
		if w.OwnerIsRunning() != c.want {
			t.Errorf("%s: running is %t", name, !c.want)
		}
	}
}

func TestALibrarysTokenShowsARunningOwnerOnAnyKey(t *testing.T) {
	const shedLockRenewal = `[0 10.0.0.1:1] "SET" "order:7" "ADDED:2026-03-04T05:06:07Z@web-3" "XX" "PX" "9000"`
	if !watchWith(shedLockRenewal).Spares("job", unique) {
		t.Error("the owner's hold is not spared")
	}
}

func TestARepeatedHeartbeatShowsNoRunningOwner(t *testing.T) {
	const heartbeat = `[0 10.0.0.1:1] "SET" "heartbeat" "web-3"`
	if watchWith(heartbeat, heartbeat).OwnerIsRunning() {
		t.Error("the heartbeat counts as a lock")
	}
}

func TestAnEmptyTraceDoesNotOverruleARead(t *testing.T) {
	w := watchWith()
	w.Read([]*inspect.Lock{stored{key: "job"}.read(start)}, start)
	w.CollectTrace()
	if !w.OwnerIsRunning() {
		t.Error("the owner's release no longer counts")
	}
}

func TestAnOperatorsReleaseShowsNoRunningOwner(t *testing.T) {
	plan, err := inspect.PlanRelease(*stored{"job", unique, start.Add(time.Hour), 0}.read(start), unique)
	if err != nil {
		t.Fatal(err)
	}
	script, err := strconv.QuotedPrefix(strings.TrimPrefix(plan.Steps[0].Command, "EVAL "))
	if err != nil {
		t.Fatalf("%v: %s", err, plan.Steps[0].Command)
	}
	call := `[0 10.0.0.9:1] "eval" ` + script + ` "1" "job" "web-3:77"`
	const inScript = `[0 lua] "HDEL" "job" "web-3:77"`
	if watchWith(call, inScript).OwnerIsRunning() {
		t.Error("the operator is taken for the owner")
	}
	seen := watchWith(call, inScript, `[0 10.0.0.1:1] "EVALSHA" "ab" "0"`, inScript).OwnerCommand()
	if seen == nil || seen.Addr != "10.0.0.1:1" || seen.Name != "HDEL" || seen.At.Unix() != 1700000000 {
		t.Errorf("the owner's script after it is %+v", seen)
	}
}

func TestTheOwnersCommandIsMasked(t *testing.T) {
	for _, c := range []struct {
		key, value string
		isMasked   bool
	}{
		{"lock:a", "web-3:77", false},
		{"task:api_key", "web-3:Xk3j9Qm2Lp7Zt5Rw8", true},
		{"vault:lease:db", "web-3:Xk3j9Qm2Lp7Zt5Rw8", true},
		{"lock:a", `{"host":"web-3","password":"hunter"}`, true},
	} {
		want := c.value
		if c.isMasked {
			want = dialect.Mask(c.value)
		}
		seen := watchWith(`[0 10.0.0.1:1] "SETNX" "` + c.key + `" ` + strconv.Quote(c.value)).OwnerCommand()
		if seen == nil || seen.Key != c.key || seen.Value != want {
			t.Errorf("%s: got %+v, want the value %s", c.key, seen, want)
		}
	}
}

func TestContainsWord(t *testing.T) {
	for s, want := range map[string]bool{
		"web-3": true, "web-3:17": true, "a web-33 web-3": true, "(web-3)": true, "web-3.local": true, `"web-3"`: true,
		"": false, "web-33": false, "xweb-3": false, "web-3-b": false, "web-3é": false, "web-": false, "web-3_": false,
	} {
		if ContainsWord(s, "web-3") != want {
			t.Errorf("%q: %v", s, !want)
		}
	}
	if ContainsWord("a", "") {
		t.Error("nothing is no word")
	}
}
