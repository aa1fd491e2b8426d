//go:build unix

package cli

import (
	"crypto/tls"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// inward goes through a bastion. Only this command knows where inside.invalid is.
func inward(b *labtest.Bastion, options string) string {
	return b.SSH + " " + options + " -W 127.0.0.1:%p bastion"
}

// through is the program as a process, on nodes that are named as a bastion knows them.
func through(t *testing.T, via string, urls []string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "dlock", args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GORACE=" + os.Getenv("GORACE"), "XDG_STATE_HOME=" + t.TempDir(),
		"DLOCK_AUDIT=none", "DLOCK_TIMEOUT=10s", "DLOCK_COMMAND_TIMEOUT=1m", "DLOCK_VIA=" + via,
		"DLOCK_NODES=" + strings.ReplaceAll(strings.Join(urls, " "), "127.0.0.1", "inside.invalid")}
	return cmd
}

func wantEnd(t *testing.T, cmd *exec.Cmd, code int, words string) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), words) {
		t.Errorf("%q: %v, want %d and %q: %s", cmd.Args, err, code, words, out)
	}
}

func TestViaReachesEachServerOnce(t *testing.T) {
	t.Parallel()
	b := labtest.StartBastion(t, "")
	for url, servers := range map[string]int64{labtest.StartCluster(t, 3).URL: 3, labtest.StartSentinel(t).URL: 2} {
		via, urls := inward(b, ""), []string{url}
		wantEnd(t, through(t, via, urls, "acquire", "job", "--ttl", "10m", "--owner", "ana", "--trust-restarts"), exit.OK, "")
		// A bastion of its own, which no late login of the last command reaches.
		counted := labtest.StartBastion(t, "")
		wantEnd(t, through(t, inward(counted, ""), urls, "ls"), exit.OK, "ana")
		if got := counted.Logins.Load(); got != servers {
			t.Errorf("%s: %d logins for %d servers", url, got, servers)
		}
	}
}

func TestViaTracesWithoutALoginForEachSample(t *testing.T) {
	t.Parallel()
	b := labtest.StartBastion(t, "")
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", "lock:job", "token", "PX", 600_000)
	who := through(t, inward(b, ""), s.URLs, "who", "--for", "1h", "--force")
	if err := who.Start(); err != nil {
		t.Fatal(err)
	}
	admin := labtest.Client(t, s.Lab.Nodes()[0])
	labtest.Eventually(t, "four samples have begun", func() bool {
		stats := admin.InfoMap(t.Context(), "commandstats").Item("Commandstats", "cmdstat_monitor")
		var samples int
		_, _ = fmt.Sscanf(stats, "calls=%d", &samples)
		return samples >= 4
	})
	if got := b.Logins.Load(); got > 3 {
		t.Errorf("%d logins", got)
	}
	_ = who.Process.Signal(os.Interrupt)
	_ = who.Wait()
}

func TestViaChecksTheCertificateOfTheFarHost(t *testing.T) {
	t.Parallel()
	via, authority := inward(labtest.StartBastion(t, ""), ""), labtest.NewAuthority(t)
	cert, key := authority.Issue(t, "inside.invalid", time.Hour)
	pair, err := tls.X509KeyPair(cert, key)
	trusted := filepath.Join(t.TempDir(), "ca")
	if err != nil || os.WriteFile(trusted, cert, 0o600) != nil {
		t.Fatal(err)
	}
	urls := []string{"rediss://" + labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{pair}},
		harness.NewSite(t, lab.Process, 1).Lab.Nodes()[0].Addr())}
	wantEnd(t, through(t, via, urls, "run", "--cacert", trusted, "job", "--", "echo", "held"), exit.OK, "held")
	wantEnd(t, through(t, via, urls, "ls"), exit.NoNode, "TLS: the server's certificate is not signed")
}

func TestViaFailsInTheCommandsWords(t *testing.T) {
	t.Parallel()
	b, urls := labtest.StartBastion(t, ""), []string{"redis://" + labtest.FreeAddr(t)}
	for _, args := range [][]string{{"ls"}, {"acquire", "job"}} {
		wantEnd(t, through(t, inward(b, "-oPubkeyAuthentication=no"), urls, args...), exit.NoNode, "Permission denied (publickey)")
		wantEnd(t, through(t, inward(b, ""), urls, args...), exit.NoNode, "Connection refused")
		wantEnd(t, through(t, "echo Welcome; cat", urls, args...), exit.NoNode, "via: the reply is not from Redis")
		wantEnd(t, through(t, "sleep 600", urls, append(args, "--command-timeout=20ms")...), exit.NoNode, "via: the command timed out after 20ms")
	}
}

func TestViaAsksAtTheStartAndNotLater(t *testing.T) {
	t.Parallel()
	via, s := inward(labtest.StartBastion(t, "sesame"), "-oStrictHostKeyChecking=ask"), harness.NewSite(t, lab.Process, 2)
	s.Do([]int{1, 2}, "SET", "lock:job", "token", "PX", 600_000)
	watch := through(t, via, s.URLs)
	watch.Path, watch.Args = "/bin/sh", []string{"sh", "-c", "trap '' TTIN TTOU; exec dlock watch"} // as tmux starts a program
	y := harness.StartTerminal(t, watch)
	y.Sees("continue connecting") // once for both nodes
	y.Types("yes\n")
	for range 2 {
		y.Sees("Enter passphrase")
		y.Types("sesame\n")
	}
	y.Sees("1 lock found;")
	s.Do([]int{1}, "CLIENT", "KILL", "TYPE", "normal")
	y.Sees("ssh-add")
	y.Types("\x03") // which arrives only if the terminal is dlock's again
	y.Code()

	y = harness.StartTerminal(t, through(t, via, s.URLs, "ls"))
	y.Sees("Enter passphrase")
	y.Types("\x03")
	if code := y.Code(); code != exit.Interrupted {
		t.Errorf("exit code %d after Ctrl-C at the question", code)
	}
}

func TestHangingCommandsHoldUpNoOtherDeployment(t *testing.T) {
	t.Parallel()
	s, config := harness.NewSite(t, lab.Process, 1), filepath.Join(t.TempDir(), "config.toml")
	s.Do([]int{1}, "SET", "lock:job", "token", "PX", 600_000)
	var profiles strings.Builder
	for name, command := range map[string]string{
		"asks":    "via = '''" + inward(labtest.StartBastion(t, "sesame"), "") + "'''",
		"bastion": "via = 'sleep 3600'",
		"token":   "password_command = 'sleep 3600'",
	} {
		profiles.WriteString("[profile." + name + "]\nnodes = ['" + s.URLs[0] + "']\n" + command + "\n")
	}
	if err := os.WriteFile(config, []byte(profiles.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	y := harness.StartTerminal(t, through(t, "", nil, "watch", "--config", config, "--profile=bastion,token,asks", "--command-timeout=1h"))
	y.Sees("Enter passphrase")
	y.Types("sesame\n")
	y.Sees("1 lock found;")
	y.Types("\x03")
	y.Code()
}

func TestViaLogsInAgainToRelease(t *testing.T) {
	t.Parallel()
	s, pid := harness.NewSite(t, lab.Process, 1), filepath.Join(t.TempDir(), "pid")
	// The second login takes longer than a round trip may.
	via := "[ -e " + pid + " ] && sleep 2; echo $$ >" + pid + "; exec " + inward(labtest.StartBastion(t, ""), "")
	wantEnd(t, through(t, via, s.URLs, "run", "job", "--timeout=2s", "--ttl=10m", "--", "sh", "-c", "kill -KILL $(cat "+pid+")"), exit.OK, "")
	if s.Stored(1, "lock:job") != "" {
		t.Error("the lock was left behind")
	}
}

func TestViaLeavesNoProcess(t *testing.T) {
	t.Parallel()
	for _, signal := range []os.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		fifo := filepath.Join(t.TempDir(), "alive")
		cmd := through(t, "trap '' TERM HUP; sleep 600 >"+fifo+" & wait", []string{"redis://" + labtest.FreeAddr(t)}, "ls")
		if syscall.Mkfifo(fifo, 0o600) != nil || cmd.Start() != nil {
			t.Fatal("not started")
		}
		alive, err := os.Open(fifo)
		if err != nil {
			t.Fatal(err)
		}
		_ = cmd.Process.Signal(signal)
		_ = cmd.Wait()
		_ = alive.SetReadDeadline(time.Now().Add(labtest.Patience))
		if _, err := io.ReadAll(alive); err != nil {
			t.Errorf("%v: a process still has the pipe: %v", signal, err)
		}
		_ = alive.Close()
	}
}
