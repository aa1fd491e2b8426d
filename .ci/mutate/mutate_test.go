package main

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestTableIsAppliedOrRejected(t *testing.T) {
	const head = "= minority: one vote is enough\n@ lock.go\n"
	for text, want := range map[string]string{
		head + "- >= quorum\n+ >= quorum || cfg.BROKEN": `votes >= quorum || cfg.broken("minority") {`,
		head + "- majority\n+ 1":                        `:2: lock.go has "majority" 0 times`,
		head + "- votes\n+ 1":                           `:2: lock.go has "votes" 2 times`,
		head + "-quorum":                                ":3: unexpected line",
		head + "= other\n- quorum":                      ":4: unexpected line",
		head + head:                                     `:3: the name "minority" is used twice`,
	} {
		pkg := fstest.MapFS{
			tableFile:   {Data: []byte(text)},
			supportFile: {},
			"lock.go":   {Data: []byte("if votes >= quorum { return votes }")},
		}
		var files map[string]string
		mutations, err := readTable(pkg)
		if err == nil {
			files, err = mutations.apply(pkg)
		}
		got := files["lock.go"]
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q gives %q, want %q", text, got, want)
		}
	}
}

func TestOnlyAPassedTestCatchesAMutation(t *testing.T) {
	const used = `{"Action": "attr", "Test": "TestA", "Key": "mutation", "Value": "minority"}`
	for events, want := range map[string]string{
		used + `{"Action": "pass", "Test": "TestA"}`: "caught",
		used + `{"Action": "fail", "Test": "TestA"}`: "FAILED",
		used + `{"Action": "skip", "Test": "TestA"}`: "FAILED",
		used + `{"Action": "pass", "Test": "TestB"}`: "FAILED",
		`{"Action": "pass", "Test": "TestA"}`:        "NOT RUN",
	} {
		var out strings.Builder
		err := report(&out, strings.NewReader(events), []string{"minority"})
		if !strings.HasPrefix(out.String(), want) || (err == nil) != (want == "caught") {
			t.Errorf("%s gives %q and %v, want %s", events, &out, err, want)
		}
	}
}

func TestWithoutSwitchesATestOfEachPackageMustFail(t *testing.T) {
	const failed = `{"Action": "fail", "Package": "a", "Test": "TestA"} {"Action": "fail", "Package": "a"}`
	for events, isCaught := range map[string]bool{
		failed: true,
		failed + `{"Action": "pass", "Package": "b", "Test": "TestB"}`: false,
		`{"Action": "build-fail"} {"Action": "fail", "Package": "a"}`:  false,
		"": false,
	} {
		if err := checkFailures(strings.NewReader(events)); (err == nil) != isCaught {
			t.Errorf("%s gives %v", events, err)
		}
	}
}
