package e2e

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestOnlyAPersonIsToldWhatASearchHasLeftOut(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET order:payment:20261103 sJtYbs5u5qetFlfCBrWgaM EX 3600")
	for options, isPlainTable := range map[string]bool{
		"": true, "-o wide": true, "-o keys": false, "-o json": false, "--fail-on split": false,
	} {
		args := strings.Fields("ls " + options)
		harness.WantPhrases(t, s.RunOn(harness.Typed, args...).Err, "lock:*", "--all")
		harness.WantSilentStderr(t, s.Run(args...)) // cron mails each line

		piped := s.RunOn(harness.Terminals{In: true, Err: true}, args...)
		harness.WantCode(t, piped, exit.OK)
		if isPlainTable {
			harness.WantPhrases(t, piped.Err, "lock:*", "--all")
		} else {
			harness.WantSilentStderr(t, piped) // ssh -t mixes it into what a script reads
		}
	}
}

// keysByMember are the sorted keys of the two members of ls -o json.
type keysByMember struct{ chosen, others []string }

func (k keysByMember) String() string {
	return strings.Join(k.chosen, " ") + " | " + strings.Join(k.others, " ")
}

func keysInDocument(t *testing.T, out string) (keys keysByMember) {
	t.Helper()
	var doc struct {
		Locks  []struct{ Key string }
		Others []struct{ Key string } `json:"other_locks"`
	}
	if err := json.Unmarshal([]byte(out), &doc); err != nil {
		t.Fatalf("%v in %.500s", err, out)
	}
	for _, l := range doc.Locks {
		keys.chosen = append(keys.chosen, l.Key)
	}
	for _, l := range doc.Others {
		keys.others = append(keys.others, l.Key)
	}
	slices.Sort(keys.chosen)
	slices.Sort(keys.others)
	return keys
}

// keysInLines reads the lines of ls or watch.
func keysInLines(t *testing.T, out string) (keys keysByMember) {
	t.Helper()
	for line := range strings.Lines(out) {
		var one struct {
			Key   string
			Event string
			Other *struct{ Key string } `json:"other_lock"`
		}
		if err := json.Unmarshal([]byte(line), &one); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		if one.Key != "" {
			keys.chosen = append(keys.chosen, one.Key)
		}
		if one.Other != nil {
			keys.others = append(keys.others, one.Other.Key)
		}
		if one.Other != nil && one.Event != "" && one.Event != "other-lock" {
			t.Errorf("a script that selects this event gets null for a key: %s", line)
		}
	}
	return keysByMember{slices.Compact(slices.Sorted(slices.Values(keys.chosen))), slices.Compact(slices.Sorted(slices.Values(keys.others)))}
}

func TestAScriptGetsLocksUnderOtherNamesApartFromTheChosenKeys(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:a " + harness.UniqueToken + ";SET billing:lock:1 " + harness.UniqueToken)
	const both = "lock:a | billing:lock:1"
	saved := s.Run("ls", "-o", "json").Out
	harness.WantDocument(t, saved)
	file := harness.WriteFile(t, saved)
	recording := filepath.Join(t.TempDir(), "r")
	harness.WantCode(t, s.Run("watch", "--for", "3s", "--record", recording), exit.OK)

	for _, source := range [][]string{nil, {"--from", file}, {"--from", recording}} {
		run := func(args ...string) harness.Result { return s.Run(append(args, source...)...) }
		for got, want := range map[string]string{
			"json " + keysInDocument(t, run("ls", "-o", "json").Out).String():                   "json " + both,
			"jsonl " + keysInLines(t, run("ls", "-o", "jsonl").Out).String():                    "jsonl " + both,
			"glob " + keysInDocument(t, run("ls", "billing:*", "-o", "json").Out).String():      "glob billing:lock:1 | ",
			"get " + keysInDocument(t, run("get", "billing:lock:1", "-o", "json").Out).String(): "get billing:lock:1 | ",
			"keys " + run("ls", "-o", "keys").Out:                                               "keys lock:a\n",
			"only " + run("ls", "-o", "keys", "--only", "no-expiry").Out:                        "only lock:a\n",
		} {
			if got != want {
				t.Errorf("%v: %q, want %q", source, got, want)
			}
		}
		harness.WantPrinted(t, run("ls", "--fail-on", "no-expiry"), exit.Trouble, `found 2 locks no-expiry`)
		groups := run("ls", "--groups", "-o", "json")
		harness.WantJSON(t, "groups", groups.Out)
		harness.WantPrinted(t, groups, exit.OK, `"groups": [^\]]*"lock:a"[^\]]*\],\s*"other_groups": [^\]]*"billing:lock:\*"`)
	}

	findings := s.Run("doctor", "--watch", "0", "-o", "json")
	harness.WantJSON(t, "doctor", findings.Out)
	harness.WantPrinted(t, findings, exit.Trouble, `"key": null,\s*"key_b64": null,\s*"other_lock": {\s*"key": "billing:lock:1"`)
	harness.WantPhrases(t, findings.Out, `"key": "lock:a"`)
}

func TestEventsUnderOtherNamesHaveNoKey(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	var events, messages harness.Transcript
	ended := make(chan int)
	go func() {
		ended <- cli.Main(t.Context(), []string{"watch", "-o", "jsonl"}, s.Env(), strings.NewReader(""), &events, &messages)
	}()
	t.Cleanup(func() { <-ended })
	n := 0
	labtest.Eventually(t, "both locks have an event", func() bool {
		n++
		for _, key := range []string{"lock:a", "billing:lock:1"} {
			s.Database(0).Set(t.Context(), key, labtest.Token(n), time.Hour)
		}
		return keysInLines(t, events.String()).String() == "lock:a | billing:lock:1"
	})
	for line := range strings.Lines(events.String()) {
		harness.WantJSON(t, "watch", line)
	}
}

func TestEventsOfSavedListsKeepOtherNamesApart(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	saved := s.Run("ls", "-o", "json").Out
	s.Send("SET lock:a " + harness.UniqueToken + ";SET billing:lock:1 " + harness.UniqueToken)
	saved += s.Run("ls", "-o", "json").Out
	s.Send("DEL lock:a billing:lock:1")
	saved += s.Run("ls", "-o", "json").Out

	events := s.Run("watch", "--from", harness.WriteFile(t, saved), "-o", "jsonl").Out
	if got := keysInLines(t, events).String(); got != "lock:a | billing:lock:1" {
		t.Errorf("the keys are %q in\n%s", got, events)
	}
}

func TestAPossibleLockUnderAnotherNameFailsNoCheck(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET import:lock:1 " + harness.UniqueToken + " EX 3600") // its group is followed
	s.SetIdle("import:lock:2", "1", 0)
	e := s.Run("ls", "--fail-on", "problem,stuck,no-expiry")
	harness.WantPrinted(t, e, exit.OK, `PERHAPS +import:lock:2`)
	harness.WantSilentStderr(t, e)
}

func TestALongListHasTheLocksUnderOtherNamesWithTheirAges(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const many = 21_000 // more than ls keeps in memory
	s.Do([]int{1}, "EVAL", `for i = 1, ARGV[1] do redis.call('SET', 'lock:'..i, 'web-1:7', 'EX', 3600) end
		for i = 1, 50 do redis.call('RPUSH', 'lock-signal:'..i, 1) end return 1`, 0, many)
	s.Send("ACL SETUSER default -info") // an age does not count if the server is known to be younger
	others := strings.Fields("a:lock b:lock c:lock d:lock e:lock f:lock g:lock h:lock")
	for format, read := range map[string]func(*testing.T, string) keysByMember{"json": keysInDocument, "jsonl": keysInLines} {
		s.State = t.TempDir()
		for _, key := range others {
			s.SetIdle(key, harness.UniqueToken, 24*time.Hour)
		}
		e := s.Run("ls", "--fail-on", "stuck", "-o", format, "--timeout", "1m")
		keys := read(t, e.Out)
		isEachOnce := format != "jsonl" || strings.Count(e.Out, "\n") == many+len(others)
		if len(keys.chosen) != many || !slices.Equal(keys.others, others) || !isEachOnce {
			t.Errorf("%s has %d chosen locks, and %v", format, len(keys.chosen), keys.others)
		}
		if e.Code != exit.Trouble || !strings.Contains(e.Err, "8 locks stuck") {
			t.Errorf("%s: exit code %d: %s", format, e.Code, e.Err)
		}
	}
}
