package cli

import (
	"net"
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/settings"
)

// translateLine takes a line that may begin with a variable, and in which "" is an empty argument.
func translateLine(line string) (string, error) {
	args := strings.Split(strings.ReplaceAll(line, `""`, ""), " ")
	var env []string
	if strings.Contains(args[0], "_") {
		env = args[:1]
		args = args[1:]
	}
	root := Commands()
	args = addressesAsNodes(root, args)
	l, err := splitCommandLine(root, args)
	if err != nil {
		return "", err
	}
	args, err = l.translateOptions(args, settings.NewEnvironment(env))
	return strings.Join(args, " "), err
}

func TestTranslatedLines(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ line, want string }{
		{"-h cache", "--node redis://cache:6379"},
		{"-h localhost", "--node redis://localhost:6379"},
		{"-h list", "--node redis://list:6379"},
		{"-h list list", "ls --node redis://list:6379"},
		{"list:6379", "--node=list:6379"},
		{"-h cache ls", "ls --node redis://cache:6379"},
		{"-h cache.internal -p 6380 -n 2 --tls", "--node redis://cache.internal:6380/2 --tls"},
		{"--tls -h 10.0.0.1 --user ls get k", "get --node redis://10.0.0.1:6379 --tls --user ls k"},
		{"doctor -h 10.0.0.1 -p 7000", "doctor --node redis://10.0.0.1:7000"},
		{"ls -h ::1 -p 7000", "ls --node redis://[::1]:7000"},
		{"ls -h cache:6380", "ls --node redis://cache:6380"},
		{"ls -h demo -p 1 -p 1", "ls --node redis://demo:1"},
		{"ls -o json --host=cache:6380", "ls --node redis://cache:6380 -o json"},
		{"ls -p 6380", "ls --node redis://127.0.0.1:6380"},
		{"DLOCK_NODES=other:6379 ls -h cache", "ls --node redis://cache:6379"},
		{"get k --host cache", "get --node redis://cache:6379 k"},
		{"get k -h cache --port 1", "get --node redis://cache:1 k"},
		{"why -h cache.internal", "why --node redis://cache.internal:6379"},
		{"why -h cache:6379", "why --node redis://cache:6379"},
		{"-n 2 -u rediss://u:p@cache?db=2 get k", "get --node rediss://u:p@cache?db=2 --db 2 k"},
		{"export -h cache -p 6380", "export --node redis://cache:6380"},
		{"release k --token -p -h cache -p 1", "release --node redis://cache:1 k --token -p"},
		{"run -n -E 75 job -h ::1 -- df -h x -p 1 --json", "run --node redis://[::1]:6379 -n -E 75 job -- df -h x -p 1 --json"},
		{"ls --json", "ls --output=json"},
		{"--json watch", "watch --output=jsonl"},
		{"10.0.0.1:7000 --json get k", "get --output=json --node=10.0.0.1:7000 k"},
		{"why --json -p 1", "why --node redis://127.0.0.1:1 --output=json"},
	} {
		got, err := translateLine(c.line)
		if err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.line, got, err, c.want)
		}
	}
}

func TestUntranslatedLines(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"-h", "-h ls", "-h connecting", "-h completion bash", "ls -h=true",
		"ls --match --json", "--token --json release k", "release --token -p 6379", "get -- -h cache --json",
		"run -n job -- redis-cli -h cache -n 2", "run job --help -- true", "ls --tls",
		"acquire -h", "-h extend", "acquire k --help", "run job -c true",
		"unlock -h", "-h release", "ls --fail-on stuck --help",
	} {
		got, err := translateLine(line)
		if err != nil || got != line {
			t.Errorf("%s: got %q, %v", line, got, err)
		}
	}
}

func TestLinesWithASecondReadingAreNotTranslated(t *testing.T) {
	t.Parallel()
	for want, lines := range map[string][]string{
		"given twice": {
			"ls -h a -h b", "ls -p 1 --port 2", "ls -h a:6379 -p 2", "ls -h a --node b:6379", "ls -u redis://:s3cr3t@a -p 1",
			"ls -u redis://a -u redis://b", "ls --profile prod -h a", "doctor 10.0.0.1:1 -h a", "ls 10.0.0.1:1 -h a",
			"-h a 10.0.0.1", "ls -h a -n 1 -n 2", "ls -u redis://a -n 2 --db 3", "ls -h a --nodes b:6379",
		},
		"not followed by a host": {
			`ls -h ""`, "run job -h -- true", "run job -h --tls -- true", "ls -h -p 6379", "ls -h --json",
			"-h release a.b k --force", "-h ls -p 1", "-h run jobs/a -- true",
			"acquire k -h", "acquire k -h --ttl 1m", "acquire -h jobs/a", "acquire -h --ttl 1m -- k", "extend k -h --token t",
			"ls -h --fail-on stuck", "-h ls --fail-on=stuck", "ls --fail-on stuck -h", "who -h --fail-on high",
			"doctor -h --probe", "-h doctor --watch 0", "why -h lock:a", "ls -h -okeys", "get k -h -o json",
			"release k -h --force", "release k -h -fy", "release -f -h lock:a", "release k -h --if-held-for 1h",
			"release -h --owner web", "release -f -h -- k", "-h release k", "unlock k -h --token t", "unlock k -h",
			"-h get lock:a", "release k --force -h", "doctor --probe -h", "why lock:a -h", "ls -o json -h", "run job -h",
			"ls -h --all", "ls -h lock:*", "release --token -p -h", "release -h --help", "ls -h --",
		},
		"a host or a key": {"release -h nightly --force", "get -h lock:4242", "get -h a.b:42", "ls -h lock:42"},
		"configured host": {"DLOCK_NODES=a:1 ls -p 2", "REDIS_URL=redis://a ls -p 2", "DLOCK_PROFILE=prod ls -p 2"},
		"needs the host":  {"release k -p 1", "acquire k -p 1", "extend k -p 1", "unlock k -p 1", "run k -p 1 -- true"},
		"needs a port":    {`ls -h a -p ""`, "ls -h a -p s3cr3t", "ls --port"},
		"needs a URL":     {"ls -u s3cr3t"},
		"needs a value":   {"release k -h a.b --reason --json", "run job -E -h a.b 7 -- true"},
		"use --db 2":      {"watch -n 2", "ls --node a:6379 -n 2"},
		"--no-wait":       {"run job -h a.b -n 2 -- true"},
		"--listen":        {"export --port 9121", "export -p 9121", "export --host 0.0.0.0"},
		"--json and -o":   {"ls --json -o keys", "ls --output=keys --json", "ls --json -okeys", "ls --json -0o keys"},
		"redis+cluster":   {"-c -h a -p 1", "-h a -p 1 -c ls", "get k -c -u redis://:s3cr3t@a"},
		"go after --":     {"run job echo -h a -p 1", "run job report --json"},
		"none of your":    {"demo -p 7000", "ls --from file -h a"},
		"DLOCK_PASSWORD":  {"-h a -a s3cr3t ls", "ls -u redis://:s3cr3t@a -a s3cr3t"},
	} {
		for _, line := range lines {
			got, err := translateLine(line)
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cr3t") {
				t.Errorf("%s: got %q, %v; want an error with %q", line, got, err, want)
			}
		}
	}
}

func TestAdviceKeepsWhatProtectsTheConnection(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ line, want string }{
		{"ls -h a -p 1 -a s3cr3t --tls", "use --node redis://a:1 --tls, and set DLOCK_PASSWORD"},
		{"--tls=true -h a -p 1 -a s3cr3t ls", "redis://a:1 --tls,"},
		{"ls -h a -p 1 -a s3cr3t --tls=false", "redis://a:1, and set"},
		{"run job -h a -p 1 -a s3cr3t -- curl --tls --cacert f", "redis://a:1, and set"},
		{"ls --uri redis://a?ssl=true", "rediss://a:6379"},
		{"ls --url redis://:s3cr3t@a --tls", "--node URL --tls"},
		{"export --host a --tls", "redis://a:6379 --tls"},
		{"get k -h a --tls --cacert f --cert=f --key f --sni b", "--tls, and keep your --cacert, --cert, --key, --sni"},
		{"why -h a --via s3cr3t --user u --read-only --no-monitor", "keep your --via, --user, --read-only, --no-monitor"},
		{"ls -c -h a --tls", "rediss+cluster:// for TLS"},
	} {
		_, err := translateLine(c.line)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: got %v; want an error with %q", c.line, err, c.want)
		}
	}
}

func TestTranslatedLinesGetThePasswordOfTheSameNode(t *testing.T) {
	t.Parallel()
	config := harness.WriteConfig(t, "[profile.prod]\nnodes = ['prod:6379']\npassword_env = 'OF_PROD'\n")
	profile := []string{"DLOCK_CONFIG=" + config, "DLOCK_PROFILE=prod", "OF_PROD=s3cr3t"}
	for _, c := range []struct {
		env  []string
		want string
	}{
		{profile, ""},
		{[]string{"REDIS_URL=redis://:s3cr3t@prod"}, ""},
		{[]string{"REDISCLI_AUTH=s3cr3t"}, "s3cr3t"},
	} {
		for _, line := range []string{"config --node redis://cache:1", "config -h cache -p 1", "config -u redis://cache:1"} {
			e := harness.Invocation{Args: strings.Fields(line), Env: c.env}.Run(t)
			harness.WantCode(t, e, exit.OK)
			if e.Settings.Password != c.want || !slices.Equal(e.Settings.Nodes, []string{"redis://cache:1"}) {
				t.Errorf("%s with %q: password %q for %q", line, c.env, e.Settings.Password, e.Settings.Nodes)
			}
		}
	}
}

func TestTranslatedLinesReachOnlyTheirServer(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 2)
	s.Do([]int{1, 2}, "SET", "lock:a", harness.UniqueToken, "EX", 3600)
	host, port, err := net.SplitHostPort(strings.TrimPrefix(s.URLs[1], "redis://"))
	if err != nil {
		t.Fatal(err)
	}

	e := s.Run("-h", host, "-p", port, "release", "lock:a", "--force", "--json")
	harness.WantCode(t, e, exit.OK)
	harness.WantJSON(t, "release", e.Out)
	if s.Stored(1, "lock:a") != harness.UniqueToken || s.Stored(2, "lock:a") != "" {
		t.Errorf("the nodes store %q and %q", s.Stored(1, "lock:a"), s.Stored(2, "lock:a"))
	}
}

func TestAnUnknownCommandIsNotBlamedOnATranslatedURL(t *testing.T) {
	t.Parallel()
	e := harness.Invocation{Args: strings.Fields("-h cache -p 1 hrandfield k")}.Run(t)
	harness.WantCode(t, e, exit.Usage)
	harness.WantText(t, e, "unknown command hrandfield")
}
