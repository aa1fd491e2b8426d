package cli

import (
	"cmp"
	"net"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"dlock/lockcore/node"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/text"
)

// redisCLITarget is what a command line says about the server in redis-cli's options.
type redisCLITarget struct {
	host, port, db, socket, url string
	password                    bool
}

// take stores one option, and reports whether it is redis-cli's and the value fits it.
// Only values that fit are printed later, since any other may be a password.
func (t *redisCLITarget) take(name, value string) bool {
	hostArg := regexp.MustCompile(`^(\w[\w.-]*|\[?[[:xdigit:]]*:[[:xdigit:]]*:[[:xdigit:]:.]*\]?)$`)
	numberArg := regexp.MustCompile(`^\d{1,5}$`)
	switch name {
	case "-h", "--host":
		host, port, err := net.SplitHostPort(value)
		if err == nil && numberArg.MatchString(port) && hostArg.MatchString(host) {
			t.host = host
			t.port = port
			return true
		}
		if hostArg.MatchString(value) {
			t.host = strings.Trim(value, "[]")
			return true
		}
		return (text.HasCredentials(value) || strings.Contains(value, "://")) && t.take("--url", value)
	case "-p", "--port":
		if numberArg.MatchString(value) {
			t.port = value
			return true
		}
	case "-n":
		if numberArg.MatchString(value) {
			t.db = value
			return true
		}
	case "-s":
		if strings.HasPrefix(value, "/") {
			t.socket = value
			return true
		}
	case "-u", "--url", "--uri":
		if strings.Contains(value, "://") || name != "-u" {
			t.url = "URL"
			if u, err := node.ParseURL(value); err == nil && !u.HasPassword {
				t.url, _ = node.Mask(value)
			}
			return true
		}
	case "-a":
		t.password = value != ""
		return t.password
	}
	return false
}

// advice says the same in dlock's options.
func (t redisCLITarget) advice() string {
	var parts []string
	switch {
	case t.url != "":
		parts = append(parts, "use --node "+t.url)
	case t.socket != "" && t.db != "":
		parts = append(parts, "use --node unix://"+t.socket+" --db "+t.db)
	case t.socket != "":
		parts = append(parts, "use --node unix://"+t.socket)
	case t.host != "" || t.port != "":
		address := net.JoinHostPort(cmp.Or(t.host, "127.0.0.1"), cmp.Or(t.port, "6379"))
		parts = append(parts, strings.TrimSuffix("use --node redis://"+address+"/"+t.db, "/"))
	case t.db != "":
		parts = append(parts, "use --db "+t.db+", or --node redis://HOST:6379/"+t.db)
	}
	if t.password {
		parts = append(parts, "set DLOCK_PASSWORD or add --askpass")
	}
	return strings.Join(parts, ", and ")
}

// refuseForeignOptions rejects options that belong to redis-cli, or to a command that lacks
// the -- before it, and those that are ambiguous. This runs before the flags are parsed: to cobra
// -h asks for help and is a success, so a cron job would report success without having run.
func refuseForeignOptions(root *cobra.Command, args []string) error {
	// Until it knows this flag, cobra takes the word after it for its value.
	root.InitDefaultHelpFlag()
	c, rest, err := root.Find(args)
	if err != nil {
		c = root
		rest = args
	}
	c.InheritedFlags() // adds them to c.Flags
	c.InitDefaultHelpFlag()

	var target redisCLITarget
	operands := 0
	given := make(givenOptions)
	for i := 0; i < len(rest) && rest[i] != "--"; i++ {
		name, value, joined := strings.Cut(rest[i], "=")
		if !joined && i+1 < len(rest) && rest[i+1] != "--" {
			value = rest[i+1]
		}

		long, isLong := strings.CutPrefix(name, "--")
		flag := c.Flags().Lookup(long)
		takesValue := false
		switch {
		case !strings.HasPrefix(name, "-"):
			operands++
		case name == "-o", isLong && flag != nil && long != "help":
			takesValue = !isLong || flag.NoOptDefVal == ""
			takesNext := takesValue && !joined && i+1 < len(rest)
			if takesNext && swallows(c, name, rest[i+1]) {
				swallowed, _, _ := strings.Cut(rest[i+1], "=")
				return exit.Usagef("%s needs a value, but %s follows it; check for an empty variable, or write %[1]s=%[2]s if that is the value",
					name, swallowed)
			}
			if !takesValue && !joined {
				value = "true"
			}
			if err := given.add(name, value); err != nil {
				return err
			}
		case c.Name() == "run" && operands > 1:
			return exit.Usagef("the command to run and its options go after --, as in: dlock run nightly -- ./report.sh -v")
		case c.Flags().Lookup(name[1:]) != nil: // pflag would read -force as -f -o rce
			return exit.Usagef("unknown option %s; did you mean -%[1]s?", name)
		case name == "-h" && joined: // pflag's -h=true
		default:
			takesValue = target.take(name, value)
		}
		if takesValue && !joined {
			i++
		}
	}

	// Without an address, the word after -a may as well be a glob or the next option.
	instead := insteadOfForeign(c, "-a")
	if instead != "" && target == (redisCLITarget{password: true}) {
		return exit.Usagef("unknown option -a; %s; for a password, %s", instead, target.advice())
	}
	if advice := target.advice(); advice != "" {
		return exit.Usagef("dlock does not accept redis-cli's connection options; %s", advice)
	}
	return nil
}
