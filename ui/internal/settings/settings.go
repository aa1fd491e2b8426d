package settings

import (
	"cmp"
	"net/url"
	"path/filepath"
	"time"

	"github.com/spf13/pflag"

	"dlock/inspect"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/ui/internal/holder"
	"dlock/ui/internal/option"
	"dlock/ui/internal/reach"
	"dlock/ui/internal/shell"
)

// DefaultURL is the node that is meant where none is named.
const DefaultURL = "redis://127.0.0.1:6379"

// Settings is what holds for every command. [Settings.Register] ties the fields to
// flags, and [Settings.Resolve] fills in what no flag has set.
type Settings struct {
	// TypedMatch is Look.Match as it was given, without what else those globs may mean.
	TypedMatch []string
	// typedPrefix is Look.Prefix as it was given, possibly in quotes.
	typedPrefix string

	Access
	// Look says which keys are looked at, and how.
	Look     inspect.Config
	Mute     []string // globs of the keys whose unconfirmed alarms are expected
	Timeout  time.Duration
	ReadOnly bool
	Audit    string
	Color    string
	ASCII    bool
	Mouse    bool
	Trace    bool // the live view starts with tracing on
	Theme    string
	Debug    string
	Output   string

	// Statements are not part of Look, since a release must not depend on them.
	Statements                  inspect.Statements
	typedMaxHolds, typedLeaders []string
	// IgnoresStatements is set before Resolve, for a command that has another option --max-hold.
	IgnoresStatements bool

	noMonitor bool

	Tag, TagColor string   // of the environment
	StateDir      string   // has what runs remember; "" is no such folder
	Exposed       []string // world-readable files with a password

	// Terminal is where commands may ask during [Settings.Approach]; nil is nowhere.
	Terminal       *shell.Terminal
	commandTimeout time.Duration
	// Holder tells whether a holder is alive; nil without such a command.
	Holder        *holder.Command
	holderCommand string

	flags    *pflag.FlagSet
	env      Environment
	ownNodes bool
	profile  string            // the name of the profile in force, "" for none
	profiles []string          // all that were chosen, of which profile is the first
	file     *configFile       // nil if there is none
	chosen   map[string]entry  // the profile in force, by key
	origins  map[string]Origin // by the flag's name; passwords as "password" and "sentinel-password"
	unused   []entry           // of the profile, since its nodes are not the ones in force
}

// Access is which nodes are meant and how to log in to them. To look at other nodes,
// replace all of it, so that no credentials go there.
type Access struct {
	Nodes                          []string
	DB                             int
	User, Password                 string
	SentinelUser, SentinelPassword string
	Askpass                        bool
	TLS, Insecure                  bool
	// PasswordSource takes the place of Password where that may change; else it is nil.
	PasswordSource node.PasswordSource
	Spaced         SpacedPasswords
	// Tunnel makes connections through the command Via; nil for direct ones.
	Tunnel *reach.Tunnel
	Via    string

	overridesDB            bool // DB replaces the database of the URLs
	cacert, cert, key, sni string
	sentinelSource         node.PasswordSource
	exporter               string
	exporterURL            *url.URL // nil for none; it may have a password
	exporterErr            error    // why a variable or a profile names no valid one
	passwordCommand        string
	passwordTTL            time.Duration
}

// Register adds the flags of the settings to f. themes are what --theme takes.
func (s *Settings) Register(f *pflag.FlagSet, env Environment, themes []string) {
	s.flags = f
	s.env = env
	s.origins = make(map[string]Origin)

	f.String("config", "", "config `file`, or none (default $XDG_CONFIG_HOME/dlock/config.toml)")
	f.String("profile", "", "config profile `name`; some commands, such as ls, take a comma-separated list")
	f.StringArrayVar(&s.Nodes, "node", nil, "server `URL`; repeat for independent Redis nodes (default "+DefaultURL+")")
	f.Var(option.Count(&s.DB, 0, 0, 1<<20), "db", "database number; overrides that of a URL from a variable or profile")
	f.StringVar(&s.User, "user", "", "user `name`, if not in the URL")
	f.BoolVar(&s.Askpass, "askpass", false, "prompt for the password")
	f.StringVar(&s.passwordCommand, "password-command", "", "`command` that prints the password or an auth token")
	f.Var(option.Duration(&s.passwordTTL, defaultPasswordTTL, time.Second), "password-ttl",
		"how long to cache the output of --password-command")
	f.StringVar(&s.Via, "via", "", "connect through this `command`, such as 'ssh -W %h:%p bastion'")
	f.StringVar(&s.holderCommand, "holder-command", "",
		"`command` that exits with 0, and prints output only if the holder is alive; placeholders: %o name (web for web:12), %h host, %p PID, %a address")
	f.Var(option.Duration(&s.commandTimeout, defaultCommandTimeout, time.Millisecond), "command-timeout",
		"timeout for --password-command, --holder-command and connecting with --via")
	f.StringVar(&s.SentinelUser, "sentinel-user", "", "user `name` for Sentinel authentication")

	f.BoolVar(&s.TLS, "tls", false, "use TLS over TCP even without rediss://")
	f.StringVar(&s.cacert, "cacert", "", "CA certificate `file` to verify servers with")
	f.StringVar(&s.cert, "cert", "", "client certificate `file`")
	f.StringVar(&s.key, "key", "", "private key `file` for --cert")
	f.StringVar(&s.sni, "sni", "", "server `name` to expect in TLS certificates, if not the hostname")
	f.BoolVar(&s.Insecure, "insecure", false, "skip TLS certificate verification")

	f.Var(option.Duration(&s.Timeout, defaultTimeout, time.Millisecond), "timeout",
		"timeout per round trip to a node; when locking, 300ms if most nodes reply that fast")
	f.Var(option.Duration(&s.Look.Interval, inspect.DefaultInterval, inspect.MinInterval), "interval",
		"refresh interval; 400ms in watch, who and why")
	f.Var(option.Share(&s.Look.ScanBudget, inspect.DefaultScanBudget), "scan-budget",
		"share of each node's time for repeated scans and background refreshes; a first scan uses more")
	f.StringVar(&s.typedPrefix, "prefix", lockcore.DefaultPrefix,
		"key prefix (`text` before the resource name) of dlock's own locks")
	f.StringArrayVar(&s.Look.Match, "match", nil,
		"key `glob` to scan for; repeatable (default in Redis: \""+inspect.DefaultMatch+
			"\" or the keys under --prefix; some commands find more)")
	f.BoolVar(&s.Look.All, "all", false, "search all keys; list those that look like locks")
	f.BoolVar(&s.ReadOnly, "read-only", false, "disable all writes to the configured nodes")
	f.BoolVar(&s.noMonitor, "no-monitor", false, "never send MONITOR (dlock who --for then only polls)")
	f.BoolVar(&s.Trace, "trace", false,
		"start the live view with tracing on, to show holders and waiters (toggle with o)")
	f.Var(option.Duration(&s.Look.StuckAfter, inspect.DefaultStuckAfter, time.Second), "stuck-after",
		"minimum age for a lock to be flagged stuck")
	f.StringArrayVar(&s.typedMaxHolds, flagMaxHold, nil,
		"longest normal hold of some locks, as `GLOB=TIME`; the TIME none allows any length; repeatable")
	f.StringArrayVar(&s.typedLeaders, flagLeader, nil,
		"N locks (default 1) are always held and renewed, as `GLOB[=N]`; repeatable")
	f.StringVar(&s.exporter, flagExporter, "",
		"`URL` of a dlock export whose ages and statements the live view, ls, get and why start with, or none")
	f.StringArrayVar(&s.Mute, "mute", nil, "key `glob` whose unconfirmed alarms are expected; repeatable")
	f.StringVar(&s.Audit, "audit", "",
		"audit log `file` for releases, or none (default $XDG_STATE_HOME/dlock/audit.jsonl)")

	f.Var(option.Choice(&s.Color, "auto", "auto", "always", "never"), "color",
		"`when` to use color: auto, always or never")
	f.BoolVar(&s.ASCII, "ascii", false, "use ASCII instead of Unicode symbols")
	f.Var(option.Choice(&s.Theme, "default", themes...), "theme",
		"live view theme: default, dark, light, mono or high-contrast")
	f.Lookup("theme").DefValue = "" // otherwise the help ends in "(default default)"
	f.BoolVar(&s.Mouse, "mouse", false, "enable the mouse in the live view (toggle with %)")
	f.StringVar(&s.Debug, "debug", "", "append a debug log to this `file`")
	f.StringVarP(&s.Output, "output", "o", "", "output `format`, such as json; varies by command")

	// The help lists the variables from these annotations.
	for _, one := range catalogue {
		if one.variable != "" {
			f.Lookup(one.flag).Annotations = map[string][]string{"variable": {one.variable}}
		}
	}
}

// AuditFile is the file that releases are recorded in, none or "" if there is
// no place for one.
func (s *Settings) AuditFile() string {
	if s.Audit != "" {
		return s.Audit
	}
	if dir := s.env.stateDir(); dir != "" {
		return filepath.Join(dir, "dlock", "audit.jsonl")
	}
	return ""
}

// ReadOnlyBy names the flag, variable or line that forbids writing, "" if none does.
func (s *Settings) ReadOnlyBy() string {
	return cmp.Or(s.conflict(), s.setBy(s.ReadOnly, "read-only", "read_only"))
}

// NoMonitorBy names the flag, variable or line that forbids MONITOR, "" if none does.
func (s *Settings) NoMonitorBy() string { return s.setBy(s.noMonitor, "no-monitor", "no_monitor") }

func (s *Settings) setBy(set bool, flag, key string) string {
	switch from := s.From(flag); {
	case !set:
		return ""
	case from.Kind == FromProfile:
		return key + " in " + from.where
	default:
		return from.where
	}
}
