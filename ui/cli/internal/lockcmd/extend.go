package lockcmd

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"dlock/lockcore"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

const extendHelp = `Reset the TTL of a lock from "dlock acquire" if its token matches --token.

The new TTL starts now. With --ttl, it may be shorter than the old one. Without
it, a lock that has more than the default left keeps that time.

Do not shorten the TTL of a lock held by "dlock run": the lock could expire
before the next renewal, while the command is still running.

An extend that timed out can still arrive after a later one and replace its
TTL, so use the same --ttl for every extend of a token.

` + namedServerHelp + `

Exit codes:
  4  the lock is gone or has a different token
  5  no quorum; outcome unknown
  6  no node reachable, or the key's primary in a cluster is unreachable
  7  all reachable nodes deny access or reply READONLY, or --read-only is set

See docs/locking.md.`

const extendExamples = `  dlock extend orders:42 --node redis://10.0.0.1:6379 --token "$TOKEN" --ttl 30s
  DLOCK_TOKEN=$TOKEN dlock extend orders:42 --ttl 5m
  dlock extend orders:42 -o json`

// NewCmdExtend returns dlock extend.
func NewCmdExtend(f *cmdutil.Factory) *cobra.Command {
	var (
		l  Lease
		by claim
	)
	c := &cobra.Command{
		Use:               "extend RESOURCE --token T [options]",
		SuggestFor:        []string{"renew", "refresh", "keep"},
		Short:             "Reset the TTL of an acquired lock (Redis only)",
		Long:              extendHelp,
		Example:           extendExamples,
		Annotations:       cmdutil.Traits{cmdutil.TraitFormats: "text json"},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(requireRedis(f), by.read(c, args, f.Settings.Prefix(), f.Env)); err != nil {
				return err
			}
			if err := requireNamedServer(f, c); err != nil {
				return err
			}
			return extend(c.Context(), f, by, l, c.Flags().Changed("ttl"))
		},
	}
	l.registerTTL(c.Flags())
	l.registerRestarts(c.Flags())
	by.registerToken(c)
	c.Flags().Int64Var(&by.fence, "fence", 0,
		"fencing `token`, to restore the lock on a minority of nodes, except quarantined ones (without --token: $"+
			envFence+")")
	return c
}

func extend(ctx context.Context, f *cmdutil.Factory, by claim, l Lease, mayShorten bool) error {
	locker, err := OpenLocker(f, l)
	if err != nil {
		return err
	}
	defer locker.Close()
	if err := locker.resolve(ctx, f, &by); err != nil {
		return err
	}

	ttl := l.TTL
	if !mayShorten {
		left, err := locker.timeLeft(ctx, by)
		if err != nil {
			return locker.reportFailure(ctx, f, by.resource, locker.why(by.resource, err))
		}
		ttl = max(ttl, left)
	}
	k, err := locker.Attach(ctx, by.resource, by.token, by.fence, lockcore.WithTTL(ttl), lockcore.WithWatchdog(false))
	if err != nil {
		return locker.reportFailure(ctx, f, by.resource, locker.why(by.resource, err))
	}
	if f.Format == "json" {
		s := newStep(f, by.resource, outcomeExtended)
		s.held(k, ttl)
		return document.Write(f.Stdout, s, true)
	}

	result := "extended, valid for " + text.Duration(k.Remaining())
	if ttl > l.TTL {
		result = "still valid for " + text.Duration(k.Remaining()) + "; use --ttl to extend it further"
	}
	_, err = fmt.Fprintf(f.Stdout, "%s: %s\non %s\n", text.Argument(by.resource), result, locker.servers(by.resource))
	return err
}
