//go:build unix

package settings

import (
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

func opened(t *testing.T, env ...string) (*Settings, *node.Node) {
	t.Helper()
	s := resolved(t, nil, append(env, "DLOCK_TIMEOUT=20s", "PATH="+os.Getenv("PATH")), false)
	nodes, err := s.Open(false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.CloseAll(nodes) })
	return s, nodes[0]
}

func TestRotatedPasswordsAreFollowed(t *testing.T) {
	for _, variable := range []string{"DLOCK_PASSWORD_FILE=", "DLOCK_PASSWORD_COMMAND=cat ", "DLOCK_SENTINEL_PASSWORD_FILE="} {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			var url, guarded string
			if strings.Contains(variable, "SENTINEL") {
				d := labtest.StartSentinel(t)
				url, guarded = d.URL, d.Sentinel
			} else {
				guarded = labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Process}).Nodes()[0].Addr()
				url = guarded
			}
			if err := labtest.ClientAt(t, guarded).Do(t.Context(), "ACL", "SETUSER", "default", ">hunter-new").Err(); err != nil {
				t.Fatal(err)
			}
			file := writeFile(t, "hunter\n")
			s, n := opened(t, "DLOCK_NODES="+url, variable+file)
			if err := n.Client().Ping(t.Context()).Err(); node.Classify(err) != node.Unauthorized {
				t.Errorf("%s, before: %v", variable, err)
			}
			secrets := s.Secrets()
			if err := os.WriteFile(file, []byte("hunter-new\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			labtest.Eventually(t, "a login with "+variable, func() bool {
				_, err := n.Primaries(t.Context())
				return err == nil && n.Client().Ping(t.Context()).Err() == nil
			})
			if got := secrets.Redact("hunter hunter-new"); got != "[hidden] [hidden]" {
				t.Error(got)
			}
		})
	}
}

func TestWrongCommandsAreTold(t *testing.T) {
	for _, c := range []struct {
		url, keys string
		mode      os.FileMode
		want      string
	}{
		{"redis://A", `password_command = "echo s3cr3t; echo s3cr3t >&2; exit 4"`, 0o600,
			":3 returned no password: the command exited with code 4; run it manually"},
		{"redis://A", `password_command = "true"`, 0o600, "printed no password"},
		{"redis://:own@A", `password_command = "false"`, 0o600, "<nil>"},
		{"redis://A", "password_command = 'true'\npassword_env = 'X'", 0o600, "not both"},
		{"redis://A", `password_command = "true"`, 0o666, "world-writable"},
		{"redis://A", `via = "true"`, 0o666, "world-writable"},
		{"redis://A", `via = "true %r"`, 0o600, "other than %h, %p"},
		{"redis+cluster://A", `via = "true"`, 0o600, "same for different servers"},
		{"redis://a:1,redis://b:1", `via = "true %p"`, 0o600, "same for different servers"},
		{"unix:///a.sock", `via = "true"`, 0o600, "a host and port"},
	} {
		file := writeFile(t, fmt.Sprintf("[profile.p]\nnodes = [%q]\n%s\n", c.url, c.keys))
		if err := os.Chmod(file, c.mode); err != nil {
			t.Fatal(err)
		}
		var s Settings
		s.Register(pflag.NewFlagSet("", pflag.ContinueOnError), Environment{"DLOCK_CONFIG": file, "DLOCK_PROFILE": "p"}, nil)
		var nodes []*node.Node
		err := s.Resolve(false)
		if err == nil {
			nodes, err = s.Open(false)
		}
		if err == nil {
			err = s.Approach(t.Context(), nodes, ToLook)
		}
		node.CloseAll(nodes)
		if !strings.Contains(fmt.Sprint(err), c.want) || strings.Contains(fmt.Sprint(err, s.List()), "s3cr3t") {
			t.Errorf("%s: %v", c.keys, err)
		}
	}
}

func TestAURLTurnsCheckingOff(t *testing.T) {
	pair, err := tls.X509KeyPair(labtest.NewAuthority(t).Issue(t, "other", time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	addr := labtest.TLSFront(t, &tls.Config{Certificates: []tls.Certificate{pair}},
		labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded}).Nodes()[0].Addr())
	for word, off := range map[string]bool{"none": true, "required": false} {
		s, n := opened(t, `REDIS_URL="valkeys://`+addr+"?ssl_cert_reqs="+word+`"`)
		if err := n.Ping(t.Context()); (err == nil) != off || (s.InsecureBy() != "") != off {
			t.Errorf("%s: %v, %q", word, err, s.InsecureBy())
		}
	}
}

func TestAnIgnoredProxyIsSaid(t *testing.T) {
	for args, reported := range map[string]bool{"--node h:1": true, "--node 127.0.0.1:1": false, "--node h:1 --via none": false} {
		if got := resolved(t, strings.Fields(args), []string{"ALL_PROXY=socks5://p:1"}, false).IgnoredProxy(); (got != "") != reported {
			t.Errorf("%s: %q", args, got)
		}
	}
}
