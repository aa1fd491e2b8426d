package settings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dlock/lockcore/node"
)

// Open makes the configured nodes; nothing is sent yet.
func (s *Settings) Open(readOnly bool) ([]*node.Node, error) {
	if i := slices.IndexFunc(s.Nodes, hasUnknownScheme); i >= 0 {
		return nil, fmt.Errorf("%s: node %d: the URL must start with %s", s.From("node"), i+1, knownStores())
	}
	tlsConfig, err := s.tlsConfig()
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(s.Nodes, isPostgresJDBC) {
		return nil, fmt.Errorf("%s: %w", s.From("node"), errPostgresJDBC)
	}
	if err := s.anonymous(); err != nil {
		return nil, err
	}

	o := node.Options{
		Timeout:          s.Timeout,
		DialTimeout:      s.ConnectTimeout(),
		Username:         s.User,
		Password:         s.Password,
		SentinelUsername: s.SentinelUser,
		SentinelPassword: s.SentinelPassword,
		TLS:              s.TLS,
		TLSConfig:        tlsConfig,
		DB:               s.DB,
		ReadOnly:         readOnly,

		PasswordSource:         s.PasswordSource,
		SentinelPasswordSource: s.sentinelSource,
	}
	if s.Tunnel != nil {
		if err := s.checkTunnel(); err != nil {
			return nil, err
		}
		// Each connection costs a login, so waiting for the only one is quicker than making another.
		o.Via = s.Tunnel.DialRedis
		o.PoolSize = 1
		o.DialTimeout = s.commandTimeout + s.Timeout
	}

	nodes, err := node.OpenAll(s.Nodes, o)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", s.From("node"), err)
	}
	for i, n := range nodes {
		if s.overridesDB && n.DB() != s.DB {
			other, err := n.InDatabase(s.DB)
			if err != nil {
				node.CloseAll(nodes)
				return nil, err
			}
			n.Close()
			nodes[i] = other
		}
	}
	return nodes, nil
}

// UseDatabase has the effect of the option --db on later connections and printed commands. No URL may name a database.
func (s *Settings) UseDatabase(db int) error {
	if err := s.flags.Set("db", strconv.Itoa(db)); err != nil {
		return err
	}
	s.DB = db
	s.origins["db"] = Origin{FromFlag, "--db"}
	return nil
}

// resolveAgainstURLs settles what both a setting and a URL name. An option beats a variable, and
// that a profile. Within a profile, db is the default for URLs without a database.
func (s *Settings) resolveAgainstURLs() error {
	nodes := s.From("node")
	db := s.From("db")
	urls := s.urls()
	// A URL's password belongs to its user, so --user cannot take that place.
	usesUser := func(u node.URL) bool { return u.User == "" || u.User == s.User }
	hasUserOption := s.From("user").Kind == FromFlag && s.User != ""
	if hasUserOption && len(urls) > 0 && !slices.ContainsFunc(urls, usesUser) {
		return fmt.Errorf("--user conflicts with the user in the URL of %s; remove one of them", nodes)
	}

	for _, u := range urls {
		hasEqualRank := db.rank() == nodes.rank() && db.Kind != FromProfile
		if u.DB >= 0 && u.DB != s.DB && hasEqualRank {
			return fmt.Errorf("%s selects database %d, but the URL of %s selects database %d; remove one of them",
				db, s.DB, nodes, u.DB)
		}
	}
	s.overridesDB = db.rank() > nodes.rank()
	return nil
}

// conflict names a variable and a profile that select different servers, "" if there are none.
// Nothing is written then, unless it only [Settings.overridesDefaultProfile].
func (s *Settings) conflict() string {
	if !s.overridesProfile() || s.overridesDefaultProfile() {
		return ""
	}
	return fmt.Sprintf("the conflict between %s and profile %s", s.From("node"), s.profile)
}

// overridesProfile reports whether a variable selects other servers than the profile does.
func (s *Settings) overridesProfile() bool {
	isByVariable := !s.ownNodes && s.From("node").Kind == FromEnv && s.foreignNodes()
	return isByVariable && !slices.Equal(s.Nodes, splitAll(s.chosen["nodes"].values))
}

// overridesDefaultProfile reports whether dlock's own variable does that to the default profile. A crontab does so on
// purpose, but in a shell the variable may be forgotten.
func (s *Settings) overridesDefaultProfile() bool {
	return s.overridesProfile() && s.From("node").where == "DLOCK_NODES" && s.From("profile").Kind == FromProfile
}

// WhyReleaseNeedsNode explains that a release and an undo need the option --node, and is "" if they do not.
func (s *Settings) WhyReleaseNeedsNode() string {
	if !s.overridesDefaultProfile() {
		return ""
	}
	return fmt.Sprintf("DLOCK_NODES overrides the default profile %s; unset it, or name its servers with --node", s.profile)
}

// ConflictWarning explains that a variable overrides the nodes of the profile, "" if none does.
func (s *Settings) ConflictWarning() string {
	if s.conflict() == "" {
		return ""
	}
	return fmt.Sprintf("%s overrides the nodes of profile %s (selected by %s), so dlock only reads, from %s; unset %[1]s, or use --node",
		s.From("node"), s.profile, s.From("profile"), strings.Join(maskAll(s.Nodes), " "))
}

// urls are those of the nodes' URLs that can be read.
func (a Access) urls() (urls []node.URL) {
	for _, raw := range a.Nodes {
		if u, err := node.ParseURL(raw); err == nil {
			urls = append(urls, u)
		}
	}
	return urls
}

func (a Access) anyURL(is func(node.URL) bool) bool { return slices.ContainsFunc(a.urls(), is) }

// OnCluster reports whether the nodes are a cluster.
func (a Access) OnCluster() bool {
	return a.anyURL(func(u node.URL) bool { return u.Topology == node.Cluster })
}

// anonymous rejects a user name without a password if a URL has none either, since that login cannot succeed.
func (s *Settings) anonymous() error {
	bare := slices.ContainsFunc(s.Nodes, func(url string) bool { return userinfo(url) == nil })
	lacksPassword := s.Password == "" && s.PasswordSource == nil && bare
	switch {
	case s.User != "" && lacksPassword:
		return fmt.Errorf("%s sets a user but no password is set; set DLOCK_PASSWORD or DLOCK_PASSWORD_FILE, or add --askpass",
			s.origins["user"])
	case s.SentinelUser != "" && s.SentinelPassword == "":
		return fmt.Errorf("%s sets a Sentinel user but no password is set; set DLOCK_SENTINEL_PASSWORD or DLOCK_SENTINEL_PASSWORD_FILE",
			s.origins["sentinel-user"])
	}
	return nil
}

// Repeated are the options to give again for another command to reach the same locks as the same user. A
// password in --node is masked, and --password-command, which may contain one, is left to the user.
func (s *Settings) Repeated() []string {
	var options []string
	if s.From("node").Kind == FromFlag {
		for i, masked := range maskAll(s.Nodes) {
			if !strings.ContainsAny(s.Nodes[i], "@?=#") {
				masked = s.Nodes[i] // as it was typed
			}
			options = append(options, "--node", masked)
		}
	}

	names := []string{
		"config", "profile", "via", "db", "user", "sentinel-user", "cacert",
		"cert", "key", "sni", "askpass", "tls", "insecure", "timeout",
	}
	for _, name := range names {
		switch f := s.flags.Lookup(name); {
		case !f.Changed:
		case f.Value.Type() != "bool":
			options = append(options, "--"+name, f.Value.String())
		case f.Value.String() == "true":
			options = append(options, "--"+name)
		}
	}
	if s.hasTLSOnlyForExporter() { // without it the TLS options would be rejected
		options = append(options, s.repeatedExporter()...)
	}
	return append(options, s.RepeatedPrefix()...)
}
