//go:build unix

package labtest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
)

// Bastion is an sshd on loopback that forwards to loopback, with keys of its own.
type Bastion struct {
	// SSH begins a command line for which the host "bastion" is this sshd.
	SSH string
	// Logins counts the connections to the sshd.
	Logins atomic.Int64
}

// StartBastion starts a bastion, whose client key has the passphrase. The test is [Optional].
func StartBastion(t testing.TB, passphrase string) *Bastion {
	t.Helper()
	sshd := Program(t, requireSSHD, "sshd")

	dir := t.TempDir()
	for name, phrase := range map[string]string{"host": "", "id": passphrase} {
		file := filepath.Join(dir, name)
		must(t, exec.Command("ssh-keygen", "-q", "-a", "1", "-t", "ed25519", "-N", phrase, "-f", file).Run())
	}
	// Under root sshd needs an account and a folder on the machine.
	out, err := exec.Command(sshd, "-t", "-f", os.DevNull, "-h", dir+"/host").CombinedOutput()
	if err != nil {
		skipUnless(t, requireSSHD, fmt.Errorf("sshd cannot run here: %s", out))
	}

	who, err := user.Current()
	must(t, err)
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	b := &Bastion{SSH: "ssh -F " + dir + "/config"}
	var served sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		served.Wait()
	})

	served.Go(func() {
		for {
			conn, err := l.AcceptTCP()
			if err != nil {
				return
			}
			b.Logins.Add(1)
			socket, _ := conn.File()
			cmd := exec.CommandContext(t.Context(), sshd, "-i", "-e", "-f", os.DevNull,
				"-h", dir+"/host", "-oAuthorizedKeysFile="+dir+"/id.pub",
				"-oStrictModes=no", "-oAuthenticationMethods=publickey", "-oPermitOpen=127.0.0.1:*", "-oMaxSessions=0")
			cmd.Stdin = socket
			cmd.Stdout = socket
			cmd.Stderr = t.Output()
			if err := cmd.Start(); err != nil && t.Context().Err() == nil {
				t.Error(err)
			}
			_ = socket.Close()
			_ = conn.Close()
			served.Go(func() { _ = cmd.Wait() })
		}
	})

	const config = "HostName 127.0.0.1\nPort %d\nUser %s\nIdentityFile %[3]s/id\nUserKnownHostsFile %[3]s/known\n" +
		"IdentityAgent none\nStrictHostKeyChecking accept-new\nKexAlgorithms curve25519-sha256\n"
	port := l.Addr().(*net.TCPAddr).Port
	must(t, os.WriteFile(dir+"/config", fmt.Appendf(nil, config, port, who.Username, dir), 0o600))
	return b
}
