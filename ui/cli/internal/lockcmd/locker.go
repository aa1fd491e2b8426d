package lockcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/lockcore"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/option"
	"dlock/ui/internal/settings"
	"dlock/ui/internal/stores"
	"dlock/ui/internal/text"
	"dlock/ui/internal/words"
)

// defaultLease is the TTL of the locks that the command line takes. It is
// longer than the library's: what cron and scripts do is slower than a request,
// and the number of renewals hardly matters.
const defaultLease = 30 * time.Second

// shortestLease leaves a node time to answer.
const shortestLease = 20 * time.Millisecond

// Lease holds the flags of the commands that take or keep a lock.
type Lease struct {
	TTL   time.Duration
	Wait  time.Duration
	owner string

	trustRestarts bool
}

// registerRestarts is for every command that connects the lock core, since any of them would start a quarantine.
func (l *Lease) registerRestarts(f *pflag.FlagSet) {
	f.BoolVar(&l.trustRestarts, "trust-restarts", false,
		"skip the quarantine of a server that restarts or fails over with its data, and of a new cluster; "+
			"the first client to connect decides for all, and a crash can then allow two holders")
}

func (l *Lease) registerTTL(f *pflag.FlagSet) {
	f.Var(option.Duration(&l.TTL, defaultLease, shortestLease), "ttl", "TTL of the lock")
}

func (l *Lease) registerWait(f *pflag.FlagSet) {
	f.Var(option.Duration(&l.Wait, 0, 0), "wait", "how long to wait for the lock (default: fail if held)")
	f.StringVar(&l.owner, "owner", "", "`label` that identifies the holder (default host:pid)")
}

// Locker is the lock core on the configured nodes, with what its error messages need.
type Locker struct {
	*lockcore.Locker
	nodes      []*node.Node
	secrets    node.Secrets
	loginHint  string // follows the error of a node that rejects the login
	prefix     string
	repeated   []string // the options that a suggested command needs
	forRelease []string // those of a suggested release
	ACLCommand string
	timeout    time.Duration // of a round trip
	// limitedByTTL says that half the TTL ends the wait for a node before the timeout does.
	limitedByTTL bool
}

// OpenLocker connects the lock core to the configured nodes. Close the result.
func OpenLocker(f *cmdutil.Factory, l Lease) (*Locker, error) {
	if f.Settings.ReadOnly {
		return nil, exit.Errorf(exit.Refused, "rejected by %s: nothing was sent", f.Settings.ReadOnlyBy())
	}
	if err := requireRedis(f); err != nil {
		return nil, err
	}
	return openForLink(f, l)
}

// openWith takes the timeouts from s, which otherwise equals the settings of f.
func openWith(f *cmdutil.Factory, s *settings.Settings, l Lease) (*Locker, error) {
	nodes, err := s.Open(false)
	if err != nil {
		return nil, exit.Usagef("%s", err)
	}

	ttl := cmp.Or(l.TTL, defaultLease)
	opts := []lockcore.Option{
		lockcore.WithPrefix(f.Settings.Prefix()),
		lockcore.WithTTL(ttl),
		lockcore.WithWait(l.Wait),
		lockcore.WithNodeTimeout(min(s.FirstReplyTimeout(), ttl/2)),
	}
	if l.owner != "" {
		opts = append(opts, lockcore.WithOwner(l.owner))
	}
	if l.trustRestarts {
		opts = append(opts, lockcore.WithTrustedRestarts())
	}
	locker, err := lockcore.New(nodes, opts...)
	if err != nil {
		node.CloseAll(nodes)
		return nil, exit.Usagef("%s", strings.TrimPrefix(err.Error(), libraryPrefix))
	}

	opened := &Locker{
		Locker:       locker,
		nodes:        nodes,
		secrets:      f.Settings.Secrets(),
		loginHint:    f.Settings.Spaced.Hint(),
		prefix:       f.Settings.Prefix(),
		repeated:     f.Settings.Repeated(),
		forRelease:   releaseOptions(f),
		ACLCommand:   aclCommand(f),
		timeout:      s.Timeout,
		limitedByTTL: ttl/2 < s.Timeout,
	}
	// After New, which adds what is to be done on each connection.
	if err := f.Preconnect(nodes, settings.ToLock); err != nil {
		opened.Close()
		return nil, err
	}
	return opened, nil
}

func releaseOptions(f *cmdutil.Factory) []string {
	withNodes := f.Settings.PasteableWithRequiredNodes()
	if withNodes != nil {
		return withNodes
	}
	return f.Settings.Repeated()
}

// checkIndependent refuses nodes that are fewer independent servers than they seem to be, before
// a lock is taken on them. Nodes that do not answer are left to the lock core.
func (l *Locker) checkIndependent(ctx context.Context) error {
	if len(l.nodes) < 2 {
		return nil // asked for more than it can do, a single server says so itself
	}
	for _, p := range l.Check(ctx) {
		if p.Unfit {
			return exit.Usagef("%s", l.reasons([]lockcore.NodeError{{Node: p.Node, Err: errors.New(p.Text)}}))
		}
	}
	return ctx.Err()
}

// quietWait is how long an acquisition lasts before it says that it waits for a quarantine.
const quietWait = 2 * time.Second

// quarantineNotice warns once if an acquisition that begins now has to wait for a quarantine.
func (l *Locker) quarantineNotice(f *cmdutil.Factory) lockcore.Observer {
	var once sync.Once
	began := f.Now()
	return lockcore.Observer{Refused: func(resource string, reason error) {
		few, ok := errors.AsType[*lockcore.NoQuorumError](reason)
		if ok && few.Answered() > few.Reached && f.Now().Sub(began) >= quietWait {
			what := "a quorum"
			if few.Of == 1 {
				what = "the server"
			}
			once.Do(func() { f.Warnf("waiting for %s: %s", what, l.quarantine(few)) })
		}
	}}
}

// holderNotice says once, on a terminal, whom an acquisition waits for. Under cron, any output would send a mail.
// It is not for acquire: under ssh -t, a script reads stderr together with the token.
func (l *Locker) holderNotice(f *cmdutil.Factory, wait time.Duration) lockcore.Observer {
	_, isTerminal := f.Terminal(f.Stderr)
	if wait == 0 || !isTerminal {
		return lockcore.Observer{}
	}
	var once sync.Once
	return lockcore.Observer{Refused: func(resource string, reason error) {
		held, isHeld := errors.AsType[*lockcore.NotAcquiredError](reason)
		if !isHeld {
			return
		}
		isBetweenHolders := held.Holder == "" && held.Remaining == 0
		if !isBetweenHolders {
			once.Do(func() { f.Warnf("waiting up to %s: %s", text.Exact(wait), l.heldBy(resource, held)) })
		}
	}}
}

// libraryPrefix begins what the lock core says of wrong parameters.
const libraryPrefix = "lockcore: "

// Close waits for what is still on its way to the nodes. A lock that is held
// stays held until its TTL ends.
func (l *Locker) Close() {
	l.Locker.Close()
	node.CloseAll(l.nodes)
}

// leftoverWarning waits for the nodes that a release did not need, and names those that may
// keep the key. It is "" if there are none.
func (l *Locker) leftoverWarning(resource string, token lockcore.Token) string {
	l.Locker.Close()
	nodes := l.Unreleased()
	if len(nodes) == 0 {
		return ""
	}
	key := lockcore.Key(l.prefix, resource)
	return fmt.Sprintf("released %s, but the key may stay on other nodes until it expires: %s; "+
		"the next holder then tolerates fewer node failures, so release it again when those nodes reply: %s",
		text.Argument(resource), l.reasons(nodes),
		cmdutil.ShellCommand("release", []string{key}, append([]string{"--token", token.String()}, l.forRelease...)...))
}

// servers names the servers that have the lock on resource, for results in text.
func (l *Locker) servers(resource string) text.Safe {
	t := inspect.Target{Store: dialect.Redis}
	for _, n := range l.nodes {
		server := cmp.Or(n.KnownServerFor(lockcore.Key(l.prefix, resource)), n)
		t.Nodes = append(t.Nodes, inspect.NodeStatus{Addr: server.Addr()})
	}
	return words.Servers(t, &inspect.Lock{ID: inspect.ID{DB: l.nodes[0].DB()}}, false, len(l.nodes))
}

const namedServerHelp = `Name the server with --node, DLOCK_NODES, REDIS_URL or a profile. This command
has no default, since each host would lock on its own localhost.`

// requireNamedServer rejects the default address. Cron drops DLOCK_NODES, and each host would then
// run the job under a lock of its own.
func requireNamedServer(f *cmdutil.Factory, c *cobra.Command) error {
	if !f.UsesDefaultNode() {
		return nil
	}
	return exit.Usagef("%s needs a named server, since each host would lock on its own localhost: "+
		"use --node redis://HOST:6379, or set DLOCK_NODES (for cron, in the crontab); "+
		"for a lock on this host only, HOST is 127.0.0.1", c.Name())
}

// requireRedis refuses to take, extend or give back a lock in another store.
func requireRedis(f *cmdutil.Factory) error {
	if s := f.Settings.Store(); s != dialect.Redis {
		return exit.Usagef("this command works on Redis only; to hold a lock in %s use %s",
			s.Name(), stores.Of(s).LockTool)
	}
	return nil
}

// aclCommand is the command that prints what a user needs to take locks.
func aclCommand(f *cmdutil.Factory) string {
	options := append([]string{"--acl", "lock"}, f.Settings.RepeatedPrefix()...)
	return string(cmdutil.ShellCommand("doctor", nil, options...))
}
