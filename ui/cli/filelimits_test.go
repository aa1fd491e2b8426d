package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestConfigsPastALimitAreRefused(t *testing.T) {
	labtest.NotQuick(t)
	if labtest.UnderRace {
		t.Skip("reads large files in one goroutine; the race detector would only make it slow")
	}
	t.Parallel()
	profiles := func(n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, "[profile.p%d]\ntag = \"a\"\n", i)
		}
		return b.String()
	}
	for _, c := range []struct{ config, want string }{
		{"\n" + strings.Repeat("a.", 100_000) + "a = 1", ":2: this key has more than 8 parts"},
		{"[" + strings.Repeat("a", 100_000) + "]", "1024 bytes"},
		{"a = [" + strings.Repeat("{a = ", 100) + "1" + strings.Repeat("}", 100) + "]", "more than 8 parts"},
		{"a = " + strings.Repeat("[", 200_000), "invalid TOML"},
		{profiles(20_000), ":10001: the file has more than 10000 keys"},
	} {
		e := harness.Invocation{Args: []string{"config", "--config", fileHolding(t, c.config)}}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, c.want)
	}
	n := labtest.Size(500, 5000) // 5000 have as many keys as are allowed
	harness.WantPhrases(t, printedBy(t, "config", "--config", fileHolding(t, profiles(n)), "--profile", fmt.Sprint("p", n-1)), fmt.Sprint("a file:", 2*n))
}

func TestEndlessBlanksAreRefused(t *testing.T) {
	labtest.NotQuick(t)
	if labtest.UnderRace {
		t.Skip("reads large files in one goroutine; the race detector would only make it slow")
	}
	t.Parallel()
	for _, pattern := range []string{"recording-3/*.rec", "json-1/ls.json"} {
		names, _ := filepath.Glob("testdata/stored/" + pattern)
		stored, err := os.ReadFile(names[0])
		if err != nil {
			t.Fatal(err)
		}
		// The file is sparse: its zeros take no room.
		name := fileHolding(t, string(stored))
		if err := os.Truncate(name, int64(len(stored))+80<<20); err != nil {
			t.Fatal(err)
		}
		e := harness.Invocation{Args: []string{"ls", "--from", name}}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, "more than 64 MiB of consecutive whitespace")
	}
}

func TestAPackedFileIsRecognisedBeforeItIsUnpacked(t *testing.T) {
	name := fileHolding(t, strings.Repeat(clitest.Gzip(strings.Repeat("GET /index.html 200\n", 1<<16)), 20))
	// Unpacking would fail with another message.
	for _, variable := range []string{"TMPDIR", "TMP"} {
		t.Setenv(variable, filepath.Join(name, "no folder"))
	}
	e := harness.Invocation{Args: []string{"ls", "--from", name}}.Run(t)
	harness.WantCode(t, e, exit.Usage)
	harness.WantSentence(t, e, "neither a recording nor")
}
