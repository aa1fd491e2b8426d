package settings

import (
	"fmt"
	"slices"

	"dlock/lockcore/node"
)

// Open makes the configured nodes; nothing is sent yet.
func (s *Settings) Open(readOnly bool) ([]*node.Node, error) {
	tlsConfig, err := s.tlsConfig()
	if err != nil {
		return nil, err
	}
	if err := s.anonymous(); err != nil {
		return nil, err
	}
	nodes, err := node.OpenAll(s.Nodes, node.Options{
		Timeout:          s.Timeout,
		DialTimeout:      s.Timeout,
		Username:         s.User,
		Password:         s.Password,
		SentinelUsername: s.SentinelUser,
		SentinelPassword: s.SentinelPassword,
		TLS:              s.TLS,
		TLSConfig:        tlsConfig,
		DB:               s.DB,
		ReadOnly:         readOnly,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %s", s.From("node"), err)
	}
	return nodes, nil
}

// anonymous refuses a user without a password if a URL has none either: nobody can
// log in like that.
func (s *Settings) anonymous() error {
	bare := slices.ContainsFunc(s.Nodes, func(url string) bool { return userinfo(url) == nil })
	switch {
	case s.User != "" && s.Password == "" && bare:
		return fmt.Errorf("%s names a user, and there is no password for it; set DLOCK_PASSWORD or DLOCK_PASSWORD_FILE, or add --askpass", s.origins["user"])
	case s.SentinelUser != "" && s.SentinelPassword == "":
		return fmt.Errorf("%s names a user of the sentinels, and there is no password for it; set DLOCK_SENTINEL_PASSWORD or DLOCK_SENTINEL_PASSWORD_FILE", s.origins["sentinel-user"])
	}
	return nil
}

// Repeated are the options to give again for another command to reach the same
// nodes as the same user. A password may stand in those of --node, so they are
// left to the person.
func (s *Settings) Repeated() []string {
	var options []string
	for _, name := range []string{"config", "profile", "db", "user", "sentinel-user", "cacert", "cert", "key", "sni", "askpass", "tls", "insecure"} {
		switch f := s.flags.Lookup(name); {
		case !f.Changed:
		case f.Value.Type() != "bool":
			options = append(options, "--"+name, f.Value.String())
		case f.Value.String() == "true":
			options = append(options, "--"+name)
		}
	}
	return options
}
