package lockcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"dlock/lockcore"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

const unlockHelp = `Release a lock from "dlock acquire" if its token matches --token.

The lock passes to the next waiter. If you do not have the token, or the lock
belongs to another library, use "dlock release".

If Redis is unavailable, the release is repeated for up to 5s.

` + namedServerHelp + `

Exit codes:
  4  the lock is gone or has a different token
  5  too few nodes confirmed the release; the lock may stay until it expires,
     unless the message says that it is gone
  6  no node reachable, or the key's primary in a cluster is unreachable
  7  all reachable nodes deny access or reply READONLY, or --read-only is set

See docs/locking.md.`

const unlockExamples = `  dlock unlock orders:42 --node redis://10.0.0.1:6379 --token "$TOKEN"
  DLOCK_TOKEN=$TOKEN dlock unlock orders:42
  dlock unlock orders:42 --token "$TOKEN" -o json`

// NewCmdUnlock returns dlock unlock.
func NewCmdUnlock(f *cmdutil.Factory) *cobra.Command {
	by := claim{unlocks: true}
	var l Lease
	c := &cobra.Command{
		Use:               "unlock RESOURCE --token T [options]",
		Short:             "Release a lock that you hold, by token (Redis only)",
		Long:              unlockHelp,
		Example:           unlockExamples,
		Annotations:       cmdutil.Traits{cmdutil.TraitFormats: "text json"},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(requireRedis(f), by.read(c, args, f.Settings.Prefix(), f.Env)); err != nil {
				return err
			}
			if err := requireNamedServer(f, c); err != nil {
				return err
			}
			return unlock(c.Context(), f, by, l)
		},
	}
	by.registerToken(c)
	l.registerRestarts(c.Flags())
	return c
}

func unlock(ctx context.Context, f *cmdutil.Factory, by claim, l Lease) error {
	locker, err := OpenLocker(f, l)
	if err != nil {
		return err
	}
	defer locker.Close()
	if err := locker.resolve(ctx, f, &by); err != nil {
		return err
	}
	retrying, cancel := context.WithTimeout(ctx, releaseRetryLimit)
	defer cancel()
	if err := locker.AwaitReleaseToken(retrying, by.resource, by.token); err != nil {
		fail := locker.why(by.resource, err)
		if errors.Is(err, lockcore.ErrNotReleased) {
			fail.sentence += "; other clients must wait until it expires"
		}
		return locker.reportFailure(ctx, f, by.resource, fail)
	}
	if warning := locker.leftoverWarning(by.resource, by.token); warning != "" {
		f.Warnf("%s", warning)
	}
	if f.Format == "json" {
		s := newStep(f, by.resource, outcomeReleased)
		s.Token = new(by.token.String())
		return document.Write(f.Stdout, s, true)
	}
	_, err = fmt.Fprintf(f.Stdout, "%s: released\non %s\n", text.Argument(by.resource), locker.servers(by.resource))
	return err
}
