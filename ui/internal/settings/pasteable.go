package settings

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dlock/inspect/dialect"
	"dlock/lockcore/node"
	"dlock/ui/internal/cmdline"
)

// maskedStorePassword matches a password as maskStore writes it. Its groups are the separators to keep.
const maskedStorePassword = `:\*{3}(@)|([?&])password=\*{3}&?`

// Pasteable is [Settings.Repeated] for a command that must work as it is printed. Where a URL has a
// password, that command asks for it.
func (s *Settings) Pasteable() []string {
	options := s.Repeated()
	asks := false
	user := ""
	for i := 1; i < len(options); i++ {
		if options[i-1] != "--node" {
			continue
		}
		if s.Store() != dialect.Redis {
			bare := regexp.MustCompile(maskedStorePassword).ReplaceAllString(options[i], "$1$2")
			asks = asks || bare != options[i]
			options[i] = strings.TrimRight(bare, "?&")
		} else if start, address, masked := strings.Cut(options[i], ":[hidden]@"); masked {
			scheme, name, _ := strings.Cut(start, "://")
			options[i] = scheme + "://" + address
			user = name
			asks = true
		} else if strings.Contains(options[i], "://[hidden]@") {
			// The name is masked in case it is a password. A command is printed only after it has
			// worked as a user name.
			options[i] = strings.Replace(options[i], "[hidden]@", "", 1)
			user = userinfo(s.Nodes[i/2]).Username()
		}
	}

	if user != "" && !slices.Contains(options, "--user") {
		options = append(options, "--user", user)
	}
	if asks && !slices.Contains(options, "--askpass") {
		options = append(options, "--askpass")
	}
	return options
}

// ReleaseAccess is what a printed release command needs to know of these settings.
func (s *Settings) ReleaseAccess() cmdline.Access {
	access := cmdline.Access{Options: s.Pasteable(), User: s.User, ReadOnlyBy: s.ReadOnlyBy()}
	access.ReleaseOptions = s.PasteableWithRequiredNodes()
	access.VerdictOptions = s.repeatedStatements()
	if !s.hasTLSOnlyForExporter() { // or Options has it
		access.VerdictOptions = append(access.VerdictOptions, s.repeatedExporter()...)
	}
	if s.noMonitor && s.From("no-monitor").Kind == FromFlag { // or a pasted command would trace against the user's will
		access.VerdictOptions = append(access.VerdictOptions, "--no-monitor")
	}
	for _, raw := range s.Nodes {
		u := userinfo(raw)
		if u != nil && u.Username() != "" {
			access.User = u.Username()
		}
	}
	if access.User == "default" {
		access.User = ""
	}
	if s.From("read-only").Kind == FromFlag { // the command does not repeat it
		access.ReadOnlyBy = ""
	}
	return access
}

// PasteableWithRequiredNodes is [Settings.Pasteable] with the --node that [Settings.WhyReleaseNeedsNode] asks for. It is
// nil if a release needs none.
func (s *Settings) PasteableWithRequiredNodes() []string {
	if !s.overridesDefaultProfile() {
		return nil
	}
	return s.pasteableForNodes(s.Nodes)
}

// PasteableForNode is [Settings.Pasteable] for a command that uses only the node with this index.
func (s *Settings) PasteableForNode(i int) []string { return s.pasteableForNodes(s.Nodes[i : i+1]) }

func (s *Settings) pasteableForNodes(nodes []string) []string {
	named := *s
	named.Nodes = nodes
	named.origins = maps.Clone(s.origins)
	named.origins["node"] = Origin{FromFlag, "--node"}
	options := named.Pasteable()
	if s.overridesDB { // --db does not override the database in the URL of --node
		for i := range nodes {
			options[2*i+1] = withDatabase(options[2*i+1], s.DB)
		}
	}
	if named.foreignNodes() && !s.foreignNodes() { // a profile's login applies to --node only if both are options
		options = append(options, "--profile", s.profile)
	}
	return options
}

// withDatabase replaces the database of a Redis URL that names one.
func withDatabase(raw string, db int) string {
	u, err := node.ParseURL(raw)
	if err != nil || u.DB < 0 {
		return raw
	}
	return regexp.MustCompile(`(/|\?db=)\d+/?(\?|$)`).ReplaceAllString(raw, "${1}"+strconv.Itoa(db)+"${2}")
}
