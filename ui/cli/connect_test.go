package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/lockcore/testdata/ostest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
	"dlock/ui/tui"
)

// runMain runs the program as main does.
func runMain(t *testing.T, env []string, args ...string) harness.Result {
	t.Helper()
	var out, errs bytes.Buffer
	code := Main(t.Context(), args, append([]string{"DLOCK_AUDIT=none", "DLOCK_TIMEOUT=5s"}, env...), strings.NewReader(""), &out, &errs)
	return harness.Result{Code: code, Out: out.String(), Err: errs.String()}
}

// A profile with TLS, a client certificate, and a user reaches the nodes; each
// part that is wrong is told with its stage.
func TestProfileWithTLSAndAUser(t *testing.T) {
	t.Parallel()
	l := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process})
	backend := l.Nodes()[0]
	c := labtest.Client(t, backend)
	for _, args := range [][]any{
		{"SET", "lock:a", "token-of-a", "PX", 3_600_000},
		{"ACL", "SETUSER", "viewer", "on", ">look only", "~lock:*", "-@all", "+scan", "+pttl"},
	} {
		if err := c.Do(t.Context(), args...).Err(); err != nil {
			t.Fatal(err)
		}
	}
	ca := labtest.NewAuthority(t)
	dir := t.TempDir()
	write := func(name string, data []byte) {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cert, key := ca.Issue(t, "client", time.Hour)
	write("ca.pem", ca.PEM)
	write("other.pem", labtest.NewAuthority(t).PEM)
	write("client.pem", cert)
	write("client.key", key)
	write("password", []byte("look only\n"))
	server, err := tls.X509KeyPair(ca.Issue(t, "redis.internal", time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	addr := labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{server}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: ca.Pool()}, backend.Addr())
	config := "default_profile = \"prod\"\n[profile.prod]\nnodes = [\"redis://" + addr + "\"]\ntls = true\nuser = \"viewer\"\npassword_file = \"password\"\ncacert = \"ca.pem\"\ncert = \"client.pem\"\nkey = \"client.key\"\nsni = \"redis.internal\"\n" +
		"[profile.bare]\nnodes = [\"rediss://" + addr + "\"]\ncacert = \"ca.pem\"\nsni = \"redis.internal\"\n"
	write("config.toml", []byte(config))
	env := []string{"DLOCK_CONFIG=" + filepath.Join(dir, "config.toml")}

	e := runMain(t, env, "ls", "-o", "keys")
	if e.Out != "lock:a\n" {
		t.Errorf("code %d: %q %q", e.Code, e.Out, e.Err)
	}
	for _, one := range []struct {
		env, args []string
		code      int
		words     []string
	}{
		{nil, []string{"--cacert", filepath.Join(dir, "other.pem")}, exit.NoNode, []string{"TLS: the server's certificate is not signed", "CA file with --cacert"}},
		{nil, []string{"--sni", "elsewhere"}, exit.NoNode, []string{"TLS: the server's certificate is not valid for elsewhere", "with --sni"}},
		{nil, []string{"--key", filepath.Join(dir, "client.pem")}, exit.Usage, []string{"--key", "contains no PEM private key"}},
		{nil, []string{"--tls=false"}, exit.Usage, []string{"is a TLS setting but no node uses TLS"}},
		{nil, []string{"--profile", "bare"}, exit.NoNode, []string{"TLS: the server requires a client certificate", "--cert and --key"}},
		{nil, []string{"--config", "none", "--node", "redis://" + addr}, exit.NoNode, []string{"HELLO: ", "add --tls"}},
		{[]string{"DLOCK_PASSWORD=no"}, nil, exit.Refused, []string{"AUTH: wrong password"}},
		{[]string{"DLOCK_USER=nobody"}, nil, exit.Refused, []string{"AUTH: ", "unknown"}},
		{nil, []string{"--db", "1"}, exit.Refused, []string{"SELECT: NOPERM"}},
	} {
		e := runMain(t, append(one.env, env...), append([]string{"ls"}, one.args...)...)
		harness.WantCode(t, e, one.code)
		harness.WantSentence(t, e, one.words...)
		if strings.Contains(e.Out+e.Err, "look only") {
			t.Errorf("the password is printed: %s%s", e.Out, e.Err)
		}
	}
}

// Unchecked certificates are said, on standard error and in the live view.
func TestInsecureIsSaid(t *testing.T) {
	fake := func() *harness.FakeInspector { return &harness.FakeInspector{Snapshot: picture(1, nil)} }
	e := harness.Invocation{Args: []string{"ls", "--node", "rediss://h", "--insecure"}, Fake: fake()}.Run(t)
	harness.WantCode(t, e, exit.OK)
	harness.WantSentence(t, e, "--insecure", "not verified")
	var tag string
	e = harness.Invocation{
		Args: []string{"--config", harness.WriteConfig(t, "default_profile = \"prod\"\n[profile.prod]\nnodes = [\"rediss://h\"]\ninsecure = true\ntag = \"PROD\"\ntag_color = \"red\"\naudit = \"none\"\n")},
		Fake: fake(), InTTY: true, OutTTY: true,
		TUI: func(_ context.Context, conf tui.Config, _ tui.Source) error {
			tag = conf.Env + " " + conf.EnvColor
			return nil
		},
	}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if tag != "PROD INSECURE red" {
		t.Errorf("tag %q", tag)
	}
}

// A profile may forbid writing, and only the command line may allow it again.
func TestReadOnlyProfile(t *testing.T) {
	config := harness.WriteConfig(t, "default_profile = \"prod\"\n[profile.prod]\nnodes = [\"redis://h\"]\nread_only = true\n")
	e := harness.Invocation{Args: []string{"release", "lock:a", "--token", tokenA, "--config", config}}.Run(t)
	harness.WantCode(t, e, exit.Refused)
	harness.WantSentence(t, e, "rejected by read_only in "+config+":4", "nothing was sent")
	fake := &harness.FakeInspector{Snapshot: picture(3, []inspect.Lock{lockOf("lock:a", in(8*time.Second), tokenA, tokenA, tokenA)})}
	e = harness.Invocation{Args: []string{"release", "lock:a", "--token", tokenA, "--config", config, "--read-only=false", "--audit", "none"}, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if len(fake.Executed) != 1 || !slices.Equal(e.ReadOnly, []bool{false}) {
		t.Errorf("%d releases, connections %v", len(fake.Executed), e.ReadOnly)
	}
}

// A suggested command reaches the same nodes as the same user.
func TestSuggestedCommandRepeatsTheConnection(t *testing.T) {
	fake := &harness.FakeInspector{Snapshot: picture(3, nil)}
	config := harness.WriteConfig(t, "[profile.p]\nnodes = [\"rediss://h\"]\npassword_env = \"PW\"\nuser = \"ops\"\ndb = 2\n")
	e := harness.Invocation{Args: []string{"ls", "--config", config, "--profile", "p", "--sni", "a b", "--tls", "--askpass"}, Env: []string{"PW=hunter22"}, Secret: "typed-word", OutTTY: true, Fake: fake}.Run(t)
	harness.WantCode(t, e, exit.OK)
	for _, want := range []string{"--config " + text.Shell(config), "--profile p", "--sni 'a b'", "--tls", "--askpass"} {
		if !ostest.Contains(e.Err, want) {
			t.Errorf("the hint lacks %s: %s", want, e.Err)
		}
	}
	for _, not := range []string{"--user", "--db", "hunter22"} {
		if strings.Contains(e.Err, not) {
			t.Errorf("the hint has %s, which the profile says: %s", not, e.Err)
		}
	}
}

// complete is what the shell is offered.
func complete(t *testing.T, inv harness.Invocation) []string {
	t.Helper()
	inv.Args = append([]string{cobra.ShellCompNoDescRequestCmd}, inv.Args...)
	e := inv.Run(t)
	harness.WantCode(t, e, exit.OK)
	if strings.Contains(e.Err, "dlock:") {
		t.Errorf("completion complains: %s", e.Err)
	}
	// The last line is a colon and what the shell is to do.
	return strings.Fields(e.Out[:max(0, strings.LastIndex(e.Out, "\n:"))])
}

func TestCompletion(t *testing.T) {
	const allButHeld = "split,stuck,no-expiry,partial,unknown,leftover,degraded,expiring,expired,blocking,silent,problem,long-held," +
		"blocking?,two-holders,two-holders?,lost,lost?,overdue,leak,convoy,deadlock," +
		"deadlock?,overdue?,chained,leaked,hot,stray,perhaps,data,no-lock,released,"
	config := harness.WriteConfig(t, "[profile.prod]\nnodes = [\"redis://h\"]\n[profile.test]\n[profile.\"odd name\"]\n[profile.\"$(reboot)\"]\n")
	locks := []inspect.Lock{
		lockOf("lock:a", never, "t"), lockOf("lock:b", never, "t"), lockOf("job:c", never, "t"),
		lockOf("lock:with space", never, "t"), lockOf("lock:$(reboot)", never, "t"), lockOf("lock:\x1b[31m", never, "t"), lockOf("-n", never, "t"), lockOf(`"q"`, never, "t"),
	}
	fake := func() *harness.FakeInspector { return &harness.FakeInspector{Snapshot: picture(1, locks)} }
	for _, c := range []struct {
		name string
		inv  harness.Invocation
		want []string
	}{
		{"profiles", harness.Invocation{Args: []string{"--profile", ""}, Env: []string{"DLOCK_CONFIG=" + config}}, []string{"prod", "test"}},
		{"profiles of a file", harness.Invocation{Args: []string{"--config", config, "ls", "--profile", ""}}, []string{"prod", "test"}},
		{"no file", harness.Invocation{Args: []string{"ls", "--profile", ""}, Env: []string{"XDG_CONFIG_HOME=/no/such"}}, nil},
		{"a broken file", harness.Invocation{Args: []string{"ls", "--profile", ""}, Env: []string{"DLOCK_CONFIG=" + harness.WriteConfig(t, "x")}}, nil},
		{"keys", harness.Invocation{Args: []string{"get", ""}, Fake: fake()}, []string{"lock:a", "lock:b", "job:c"}},
		{"keys that begin so", harness.Invocation{Args: []string{"release", "lock:"}, Fake: fake()}, []string{"lock:a", "lock:b"}},
		{"another key", harness.Invocation{Args: []string{"get", "lock:a", "lock:"}, Fake: fake()}, []string{"lock:b"}},
		{"nobody there", harness.Invocation{Args: []string{"get", ""}, Fake: &harness.FakeInspector{Err: inspect.ErrNoNode}}, nil},
		{"wrong settings", harness.Invocation{Args: []string{"get", ""}, Env: []string{"DLOCK_TIMEOUT=1"}}, nil},
		{"a password to ask for", harness.Invocation{Args: []string{"get", "--askpass", ""}}, nil},
		{"words", harness.Invocation{Args: []string{"ls", "--theme", ""}}, []string{"default", "dark", "light", "mono", "high-contrast"}},
		{"formats", harness.Invocation{Args: []string{"acquire", "-o", ""}}, []string{"text", "env", "json"}},
		{"words behind others", harness.Invocation{Args: []string{"ls", "--fail-on", allButHeld}}, []string{allButHeld + "held"}},
		{"one word and no list", harness.Invocation{Args: []string{"doctor", "--acl", "look,"}}, []string{"look", "release", "lock", "who", "sentinel"}},
		{"no files for what is none", harness.Invocation{Args: []string{"--node", ""}}, nil},
		{"no files for what is none, behind a command", harness.Invocation{Args: []string{"release", "--reason", ""}}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := complete(t, c.inv); !slices.Equal(got, c.want) {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// What completion offers behind -o is what the command takes.
func TestOutputsAreThoseOfTheCommands(t *testing.T) {
	config := harness.WriteConfig(t, "")
	seen := 0
	for _, c := range newProgram(nil, nil, nil, nil).root().Commands() {
		args := map[string][]string{
			"acquire": {"r"}, "extend": {"r"}, "unlock": {"r"}, "run": {"r", "--", "true"}, "get": {"k"}, "release": {"k"}, "demo": {"--headless"},
		}[c.Name()]
		e := harness.Invocation{Args: append([]string{"--config", config, "-o", "no-format", c.Name()}, args...)}.Run(t)
		known := strings.Fields(c.Annotations[cmdutil.TraitFormats])
		if len(known) == 0 {
			continue
		}
		seen++
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, "-o must be "+string(words.Either(known))+" for this command")
	}
	if seen < 13 {
		t.Errorf("only %d commands name their formats", seen)
	}
}

// Nodes that hang keep nobody at the tab key.
func TestCompletionWhileANodeHangs(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	// It takes connections, as the system does for it, and never answers.
	e := runMain(t, []string{"REDIS_URL=redis://" + l.Addr().String(), "DLOCK_TIMEOUT=1h"}, cobra.ShellCompNoDescRequestCmd, "get", "")
	if e.Code != exit.OK || e.Out != ":4\n" {
		t.Errorf("code %d: %q", e.Code, e.Out)
	}
}
