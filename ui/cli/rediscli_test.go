package cli

import (
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

func TestRedisCLIOptionsAreAnsweredWithNode(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"run job -h cache -- true":              "--node redis://cache:6379",
		"release k -p 6380 -n 2":                "--node redis://127.0.0.1:6380/2",
		"ls -n 1":                               "--db 1",
		"ls -s /run/redis.sock":                 "--node unix:///run/redis.sock",
		"ls --uri rediss://cache/3":             "--node rediss://cache:6379/3",
		"ls --url redis://:s3cr3t@cache":        "--node URL",
		"ls -h cache -a s3cr3t":                 "--node redis://cache:6379, and set DLOCK_PASSWORD",
		"ls -h cache:6380,password=s3cr3t":      "--node URL",
		"run job df -h":                         "go after --",
		"ls cache:6380,password=s3cr3t,ssl=1":   "pass a URL with --node",
		"get cache,ssl=True,Password=s3cr3t":    "pass a URL with --node",
		"watch redis://cache?password=s3cr3t":   "pass a URL with --node",
		"ls --match cache:6380,password=s3cr3t": "--node",
	} {
		e := harness.Invocation{Args: strings.Fields(line)}.Run(t)
		if e.Code != exit.Usage || e.Out != "" || !strings.Contains(e.Err, want) || strings.Contains(e.Err, "s3cr3t") {
			t.Errorf("dlock %s: exit code %d, stdout %q, stderr %q; want 2 and %q", line, e.Code, e.Out, e.Err, want)
		}
	}
}

func TestABareHSucceedsOnlyAloneOnATerminal(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		line                   string
		onTerminal, printsHelp bool
		code                   int
	}{
		{"-h", true, true, exit.OK},
		{"why -h", true, true, exit.OK},
		{"-h why", true, true, exit.OK},
		{"completion bash -h", true, true, exit.OK},
		{"-h", false, true, exit.Usage},
		{"why -h", false, true, exit.Usage},
		{"doctor -h", false, true, exit.Usage},
		{"release lock:job --force -h", true, false, exit.Usage},
		{"release lock:job --force -h", false, false, exit.Usage},
		{"release lock:job --force --help", false, true, exit.OK},
	} {
		e := harness.Invocation{Args: strings.Fields(c.line), OutTTY: c.onTerminal, Width: 80}.Run(t)
		namesCause := strings.Contains(e.Err, "not followed by a host")
		if e.Code != c.code || strings.Contains(e.Out, "Usage:") != c.printsHelp || namesCause != (c.code != exit.OK) {
			t.Errorf("%+v: exit code %d, stdout %.40q, stderr %q", c, e.Code, e.Out, e.Err)
		}
	}
	e := harness.Invocation{Args: []string{"relase", "k", "-h"}}.Run(t)
	harness.WantCode(t, e, exit.Usage)
	harness.WantSentence(t, e, "release")
}

func TestASentinelsPortSuggestsItsScheme(t *testing.T) {
	t.Parallel()
	sentinels := labtest.StartSentinel(t).URL
	address, _, _ := strings.Cut(strings.TrimPrefix(sentinels, "redis+sentinel://"), "/")
	address, _, _ = strings.Cut(address, ",")
	for _, line := range []string{"ls", "get lock:a", "acquire a"} {
		var errs strings.Builder
		args := append(strings.Fields(line), "--node", "redis://"+address, "--timeout", "10s")
		if code := Main(t.Context(), args, nil, strings.NewReader(""), &strings.Builder{}, &errs); code == exit.OK ||
			!strings.Contains(errs.String(), "redis+sentinel://") {
			t.Errorf("dlock %s: exit code %d, %q", line, code, errs.String())
		}
	}
}
