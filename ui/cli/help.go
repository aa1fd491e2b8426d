package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

const helpWidth = 80

// commandGroups is the order of the commands in the root help.
var commandGroups = []struct{ title, names string }{
	{"Start here", "top why ls release run demo"},
	{"More ways to inspect locks", "get who watch doctor replay export"},
	{"Locks in scripts", "acquire extend unlock"},
	{"Other commands", "config completion version help"},
}

// commonOptions are the global options that the root help shows.
var commonOptions = []string{"node", "profile", "match", "all", "read-only", "output"}

const rootExamples = `  dlock demo
  dlock redis://10.0.0.1:6379
  dlock 10.0.0.1:6379 10.0.0.2:6379 10.0.0.3:6379
  REDIS_URL=redis://10.0.0.1:6379 dlock ls --all
  dlock why --node redis://10.0.0.1:6379
  dlock why lock:orders:42
  dlock release lock:orders:42 --token 5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa
  dlock run nightly-report --node redis://10.0.0.1:6379 -- ./report.sh`

// printUsage replaces cobra's template, which would keep the linker from dropping unused methods.
func printUsage(c *cobra.Command) error {
	usage := rootUsage
	if c.HasParent() {
		usage = commandUsage
	}
	_, err := fmt.Fprint(c.OutOrStderr(), usage(c))
	return err
}

func commandUsage(c *cobra.Command) string {
	return usageSections(c, c.Example, c.LocalFlags()) +
		"\nSee \"dlock help options\" for the global options, such as --node and -o.\n"
}

// usageSections has a command's usage line, examples, subcommands and options.
func usageSections(c *cobra.Command, examples string, options *pflag.FlagSet) string {
	var b strings.Builder
	line := c.UseLine()
	if c.HasAvailableSubCommands() {
		line = c.CommandPath() + " [command] [options]"
	}
	b.WriteString("Usage:\n  " + line + "\n")
	if examples != "" {
		b.WriteString("\nExamples:\n" + examples + "\n")
	}
	if c.HasAvailableSubCommands() {
		b.WriteString("\nCommands:\n")
	}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			fmt.Fprintf(&b, "  %-*s %s\n", sub.NamePadding(), sub.Name(), sub.Short)
		}
	}
	if options.HasAvailableFlags() {
		b.WriteString("\nOptions:\n" + strings.TrimRight(cmdutil.FlagUsages(options, helpWidth), " \n") + "\n")
	}
	return b.String()
}

// printHelp puts the usage after the first paragraph of a command's description, so that both are on the first screen.
func printHelp(c *cobra.Command, _ []string) {
	summary, details, _ := strings.Cut(cmp.Or(c.Long, c.Short), "\n\n")
	rest := []string{details}
	if wantsShortHelp(c) {
		rest = shortHelp(c)
	} else if !c.IsAdditionalHelpTopicCommand() {
		rest = []string{c.UsageString(), details}
	}
	parts := []string{summary}
	for _, part := range rest {
		if part != "" {
			parts = append(parts, strings.TrimRight(part, "\n"))
		}
	}
	fmt.Fprintln(c.OutOrStdout(), strings.Join(parts, "\n\n"))
}

// rootHelp is the sentence that the root help starts with.
func rootHelp() string {
	var names []string
	for _, s := range stores.All {
		names = append(names, s.Kind.Name())
	}
	lines := text.Wrap("dlock shows who holds each distributed lock in "+words.Either(names)+
		", diagnoses problems, and safely releases stuck locks.", helpWidth)
	return string(text.Join(lines, "\n"))
}

// rootUsage is the rest of the root help.
func rootUsage(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString("Usage:\n  dlock [command] [options]\n")
	all := root.Commands()
	list := func(c *cobra.Command) { fmt.Fprintf(&b, "  %-12s %s\n", c.Name(), c.Short) }
	for _, g := range commandGroups {
		b.WriteString("\n" + g.title + ":\n")
		for name := range strings.FieldsSeq(g.names) {
			list(all[slices.IndexFunc(all, func(c *cobra.Command) bool { return c.Name() == name })])
		}
	}

	var common pflag.FlagSet
	for _, name := range commonOptions {
		common.AddFlag(root.PersistentFlags().Lookup(name))
	}
	b.WriteString("\nCommon options:\n" + cmdutil.FlagUsages(&common, helpWidth))
	b.WriteString("\nExamples:\n" + root.Example + "\n")
	b.WriteString("\nMore help (dlock help COMMAND, or dlock help TOPIC):\n")
	for _, c := range all {
		if c.IsAdditionalHelpTopicCommand() {
			list(c)
		}
	}
	return b.String()
}

// helpTopics are pages of help that are not commands.
func helpTopics(global *pflag.FlagSet) []*cobra.Command {
	return []*cobra.Command{
		{Use: "connecting", Short: "Server URLs, quorum, passwords and profiles", Long: connectingHelp()},
		{Use: "environment", Short: "Environment variables", Long: environmentHelp(global)},
		{Use: "exit-codes", Short: "Exit codes", Long: exitCodesHelp},
		{Use: "options", Short: "All global options", Long: optionsHelp(global)},
	}
}

func connectingHelp() string {
	var b strings.Builder
	b.WriteString("Select a server with --node URL:\n\n")
	for _, s := range stores.All {
		fmt.Fprintf(&b, "  %-26s %s\n", s.URL, s.Summary)
	}
	return b.String() + `
Other Redis URLs:

  rediss://HOST:6379/DB      TLS; see also --cacert, --cert, --key and --sni
  unix:///PATH               Unix socket
  redis+sentinel://H1,H2/M   Sentinel hosts and master name
  redis+cluster://H1,H2      Redis Cluster

The URLs of other tools work too. Their pool and tuning settings are ignored:

  Redis       valkey://, valkeys://, redis+socket://, and redis-sentinel://
              with ?sentinelMasterId=M or #M. TLS: ssl, ssl_cert_reqs,
              skip_verify. Database: db, database, virtual_host, dbindex.
              Unknown parameters are rejected, as is read_only=true.
  PostgreSQL  a driver's name, as in postgresql+psycopg://. Of several hosts
              the primary is used, unless target_session_attrs=standby.
  MySQL       mariadb://, mysql2://, jdbc:mysql://, and ?socket=PATH. TLS:
              ssl-mode, useSSL, tls, sslaccept. A plain-text password needs
              verified TLS, or allowCleartextPasswords=true.

A plain URL of a Cluster's server is enough to inspect and release. A database
other than 0 on a Cluster needs Valkey 9 with cluster-databases.

Repeat --node for independent Redis nodes (Redlock): a lock is then held if
more than half of the configured nodes have the same token.

For one server, redis-cli's options work too: -h HOST (--host), -p PORT (--port)
or -u URL, with -n DB and --tls. They mean the same as --node. A line that could
mean something else is rejected, and so is -a. In "dlock run", use --db for -n.
Since a variable may be empty, -h without a host exits with 2, except alone on a
terminal. --help always prints the help.

Without --node, dlock uses DLOCK_NODES, then REDIS_URL, then the profile, then
redis://127.0.0.1:6379; run, acquire, extend and unlock have no such default.
Unset both variables to use a profile's nodes. Other settings come from their
option, then their variable, then the profile.
A profile's password and connection settings are normally ignored if its nodes
are replaced. "dlock config" shows each value and its source.

If the URL has no password, dlock uses the first that is set of --askpass,
--password-command, DLOCK_PASSWORD, DLOCK_PASSWORD_FILE, DLOCK_PASSWORD_COMMAND,
the profile's password, and REDISCLI_AUTH (Redis only).

See docs/connecting.md for more.

Examples:
  dlock ls -h cache.internal -p 6380 -n 2 --tls
  dlock --node redis://a:6379 --node redis://b:6379 --node redis://c:6379
  dlock --node redis://10.0.0.1:6379 --via 'ssh -W %h:%p bastion' --askpass
  dlock --profile prod-eu,prod-us`
}

func environmentHelp(global *pflag.FlagSet) string {
	var b strings.Builder
	b.WriteString(`Nodes and passwords, each in order of precedence:
  DLOCK_NODES                   node URLs, separated by spaces or commas
  REDIS_URL                     node URL
  DLOCK_PASSWORD                password, if not in the URL
  DLOCK_PASSWORD_FILE           file that contains the password
  REDISCLI_AUTH                 fallback password, as in redis-cli
  DLOCK_SENTINEL_PASSWORD       password for Sentinel
  DLOCK_SENTINEL_PASSWORD_FILE  file that contains the Sentinel password
  DLOCK_EXPORTER_PASSWORD       password for the user in the URL of --exporter
  DLOCK_EXPORTER_PASSWORD_FILE  file that contains that password

Variables that correspond to options; the command line takes precedence:
  DLOCK_CONFIG                  --config
  DLOCK_PROFILE                 --profile
`)
	global.VisitAll(func(f *pflag.Flag) {
		for _, variable := range f.Annotations["variable"] {
			fmt.Fprintf(&b, "  %-29s --%s\n", variable, f.Name)
		}
	})
	return b.String() + `
Set by run and acquire -o env:
  DLOCK_RESOURCE                name of the resource
  DLOCK_TOKEN                   token of the lock, read by extend and unlock
  DLOCK_FENCE                   fencing token, read by extend

Files and display:
  XDG_CONFIG_HOME               base directory for the config file
                                (default ~/.config; Windows: %APPDATA%)
  XDG_STATE_HOME                base directory for the audit log and state
                                (default ~/.local/state;
                                Windows: %LOCALAPPDATA%)
  NO_COLOR                      disables color, as do CLICOLOR=0 and TERM=dumb;
                                --color=always wins, except in the live view`
}

func optionsHelp(global *pflag.FlagSet) string {
	return "Global options; each command uses those that apply to it:\n\n" + cmdutil.FlagUsages(global, helpWidth) + `
--json means -o json, or -o jsonl in watch. For redis-cli's -h HOST, -p, -u and
-n, see "dlock help connecting".

Every command accepts --help, or -h alone, for a short form of its help. Without
a command, dlock also accepts the options of "dlock top", and -v or --version.`
}

const exitCodesHelp = `Exit codes are stable across versions:

  0    success, which includes Ctrl+C in watch, export and the live view
  1    unexpected failure
  2    usage error
  3    not acquired: another client holds the lock (run: change with -E N)
  4    get: no such lock
       release: not released (dlock help release lists the causes)
       who: no such lock, and no client used it as one
       extend, unlock: the lock is gone or has a different token
       run: the lock was lost, or --max-hold elapsed
  5    no quorum: too few nodes replied, agreed or accepted the lock
  6    no node that the command needs is reachable
  7    rejected by the servers (such as NOAUTH, NOPERM or READONLY) or by
       --read-only, or dlock cannot release this key safely
       who: MONITOR is denied, disabled or unsafe
  8    incomplete: dlock printed partial results or completed only part of the
       operation, for example because a node was unreachable
       ls --fail-on: the age of a lock with a --max-hold is unknown, or
       each run has found the same value for longer than that
       why, who: a problem may have been missed (their help lists the causes)
  9    why, doctor or --fail-on found a problem; demo: a guarantee was violated
  126  run: the command cannot be executed
  127  run: command not found
  130  interrupted; who and why use the codes above if they print a result
  141  broken pipe: the output was closed

run exits with its command's exit code, or 128 + N if signal N killed it. With
several keys, release uses the most severe code, in this order: 1, 6, 7, 8, 4.`

// helpCommand is cobra's help command, except that an unknown topic is wrong
// usage.
func helpCommand() *cobra.Command {
	return &cobra.Command{
		Use:         "help [command|topic]",
		Short:       "Show help for a command or topic",
		Annotations: cmdutil.Traits{cmdutil.TraitNeeds: cmdutil.NeedsNothing},
		RunE: func(c *cobra.Command, args []string) error {
			topic, rest, err := c.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return exit.Usagef("unknown help topic; see dlock --help")
			}
			topic.InitDefaultHelpFlag()
			return topic.Help()
		},
	}
}
