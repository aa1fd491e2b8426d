package settings

import (
	"net/url"
	"strings"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

// Secrets are the passwords, in every form in which a server may repeat them.
func (a Access) Secrets() node.Secrets {
	secrets := []string{a.Password, a.SentinelPassword}
	if a.exporterURL != nil {
		password, _ := a.exporterURL.User.Password()
		secrets = append(secrets, password)
	}
	for _, raw := range a.Nodes {
		if storeOf(raw) != dialect.Redis {
			secrets = append(secrets, storeSecrets(raw)...)
			continue
		}
		user := userinfo(raw)
		if user == nil {
			continue
		}
		if p, ok := user.Password(); ok {
			_, escaped, _ := strings.Cut(user.String(), ":")
			secrets = append(secrets, p, escaped)
		} else {
			// redis://secret@host is a common typo for redis://:secret@host.
			secrets = append(secrets, user.Username())
		}
	}
	for _, s := range secrets {
		// A reply ends at the first line break, so of what a server repeats
		// only a line may come back.
		if lines := strings.FieldsFunc(s, func(r rune) bool { return r == '\r' || r == '\n' }); len(lines) > 1 {
			secrets = append(secrets, lines...)
		}
	}
	return node.NewSecrets(secrets...).With(a.PasswordSource, a.sentinelSource)
}

// userinfo is the part before the hosts of a node's URL, nil if it is missing or invalid. net/url
// cannot parse a whole URL with several hosts.
func userinfo(raw string) *url.Userinfo {
	_, rest, found := strings.Cut(raw, "://")
	if !found {
		return nil
	}
	if end := strings.IndexAny(rest, "/?#"); end >= 0 {
		rest = rest[:end]
	}
	userinfo, _, found := strings.CutLast(rest, "@")
	if !found {
		return nil
	}
	u, err := url.Parse("//" + userinfo + "@h")
	if err != nil {
		return nil
	}
	return u.User
}
