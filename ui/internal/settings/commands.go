package settings

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
	"dlock/ui/internal/reach"
	"dlock/ui/internal/shell"
)

const (
	defaultCommandTimeout = 15 * time.Second
	// defaultPasswordTTL is well below the 15 minutes of a token of AWS.
	defaultPasswordTTL = 5 * time.Minute
)

// Runner runs the commands of these settings.
func (s *Settings) Runner() shell.Runner {
	return shell.Runner{Env: s.env.Entries(), Limit: s.commandTimeout, Terminal: s.Terminal}
}

// trusted rejects a command from a world-writable config file.
func (s *Settings) trusted(from Origin) error {
	if from.Kind == FromProfile && s.file.open {
		return fmt.Errorf("%s: the file is world-writable, so its commands are not run; restrict it with chmod 600", from)
	}
	return nil
}

func (s *Settings) resolveVia() (err error) {
	if s.Via == "" || s.Via == "none" {
		return nil
	}
	// The shell would repeat a leading URL with its password.
	if regexp.MustCompile(`^\s*[^\s=]*://`).MatchString(s.Via) {
		return fmt.Errorf("%s takes a command, not a URL; for example 'ssh -W %%h:%%p bastion', or 'nc -X 5 -x HOST:PORT %%h %%p' for SOCKS",
			s.From("via"))
	}
	if s.Tunnel, err = reach.NewTunnel(s.Via, s.Runner()); err != nil {
		return fmt.Errorf("%s: %w", s.From("via"), err)
	}
	return s.trusted(s.From("via"))
}

// checkTunnel refuses a command that takes different servers to the same place: one
// server would vote several times.
func (s *Settings) checkTunnel() error {
	reached := make(map[string]string)
	for _, u := range s.urls() {
		if u.Topology != node.Single {
			u.Addrs = []string{"one:1", "another:2"} // stand for what will be announced
		}
		for _, addr := range u.Addrs {
			line, err := s.Tunnel.Line(addr)
			if err != nil {
				return fmt.Errorf("%s: %w", s.From("via"), err)
			}
			if other, ok := reached[line]; ok && other != addr {
				return fmt.Errorf("%s: the command is the same for different servers; use %%h for the host and %%p for the port",
					s.From("via"))
			}
			reached[line] = addr
		}
	}
	return nil
}

// IgnoredProxy returns a warning that ALL_PROXY is ignored, "" if the user would not expect it to apply.
func (s *Settings) IgnoredProxy() string {
	far := func(addr string) bool {
		host, _, err := net.SplitHostPort(addr)
		return err == nil && host != "localhost" && !net.ParseIP(host).IsLoopback()
	}
	remote := s.Store() != dialect.Redis || s.anyURL(func(u node.URL) bool { return slices.ContainsFunc(u.Addrs, far) })
	if s.Via != "" || s.env.First("ALL_PROXY", "all_proxy") == "" || !remote {
		return ""
	}
	return "ALL_PROXY is ignored; for a SOCKS proxy use --via 'nc -X 5 -x HOST:PORT %h %p', or --via none to connect directly without this warning"
}
