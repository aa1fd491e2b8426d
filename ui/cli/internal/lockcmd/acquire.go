package lockcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"dlock/lockcore"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

const acquireHelp = `Acquire the lock on RESOURCE and print its token, for use with "dlock extend"
and "dlock unlock".

The lock is not renewed: it expires after --ttl unless you extend it.

` + namedServerHelp + `

Output formats:
  -o text  the token
  -o env   a shell command that exports DLOCK_RESOURCE, DLOCK_TOKEN and
           DLOCK_FENCE; extend and unlock then need no --token, but still the
           same connection options and --prefix
  -o json  the same values and the validity time, or why the nodes did not
           grant the lock (schema: docs/step.schema.json)

Exit codes:
  3  another client holds the lock, or its key is already in use
  5  no quorum: too few nodes replied or accepted the lock in time
  6  no node reachable, or the key's primary in a cluster is unreachable
  7  all reachable nodes deny access or reply READONLY, or --read-only is set

See docs/locking.md.`

const acquireExamples = `  TOKEN=$(dlock acquire orders:42 --node redis://10.0.0.1:6379 --ttl 30s) || exit
  dlock acquire orders:42 --wait 10s --owner deploy/web-3 -o json
  grant=$(dlock acquire orders:42 -o env) && eval "$grant"`

// NewCmdAcquire returns dlock acquire.
func NewCmdAcquire(f *cmdutil.Factory) *cobra.Command {
	var l Lease
	c := &cobra.Command{
		Use:               "acquire RESOURCE [options]",
		SuggestFor:        []string{"lock", "take", "grab"},
		Short:             "Acquire a lock and print its token, for scripts (Redis only)",
		Long:              acquireHelp,
		Example:           acquireExamples,
		Annotations:       cmdutil.Traits{cmdutil.TraitFormats: "text env json"},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			resource, err := oneResource(c, args, f.Settings.Prefix())
			if err != nil {
				return err
			}
			if err := takeable(args[0], resource); err != nil {
				return err
			}
			if f.Format == "env" && string(text.Escaped(resource)) != resource {
				return exit.Usagef("-o env does not support names with unprintable characters; use -o json")
			}
			if err := requireNamedServer(f, c); err != nil {
				return err
			}
			return acquire(c.Context(), f, resource, l)
		},
	}
	l.registerTTL(c.Flags())
	l.registerWait(c.Flags())
	l.registerRestarts(c.Flags())
	return c
}

func acquire(ctx context.Context, f *cmdutil.Factory, resource string, l Lease) error {
	locker, err := OpenLocker(f, l)
	if err != nil {
		return err
	}
	defer locker.Close()
	if err := locker.checkIndependent(ctx); err != nil {
		return err
	}
	warning, err := locker.refuseMasked(ctx, f, resource)
	if err != nil {
		return err
	}
	if warning != "" {
		f.Warnf("%s", warning)
	}

	// No watchdog: the lock has to outlive this program, which then cannot renew
	// it.
	opts := []lockcore.Option{
		lockcore.WithWatchdog(false),
		lockcore.WithObserver(locker.quarantineNotice(f)),
	}
	if l.Wait == 0 {
		opts = append(opts, lockcore.WithoutWait()) // this request may be what starts a quarantine
	}
	k, err := locker.acquire(ctx, resource, l.Wait, opts...)
	if err != nil {
		return locker.reportFailure(ctx, f, resource, locker.why(resource, err))
	}

	f.Debug.Debug("acquired", "resource", string(text.Argument(resource)), "fence", k.Fence(), "valid", k.Remaining())
	err = ctx.Err()
	if err == nil {
		err = printGrant(f, k, l)
	}
	if err != nil {
		// The caller did not get the token, so it could not release the lock.
		if released := k.Release(ctx); released != nil {
			f.Warnf("%s", locker.why(resource, released).sentence)
		}
		return err
	}
	return nil
}

func printGrant(f *cmdutil.Factory, k *lockcore.Lock, l Lease) error {
	switch f.Format {
	case "json":
		s := newStep(f, k.Resource(), outcomeAcquired)
		s.held(k, l.TTL)
		return document.Write(f.Stdout, s, true)
	case "env":
		_, err := fmt.Fprintf(f.Stdout, "export %s=%s %s=%s %s=%d\n",
			envResource, text.SingleQuoted(k.Resource()), envToken,
			text.SingleQuoted(k.Token().String()), envFence, k.Fence())
		return err
	}
	_, err := io.WriteString(f.Stdout, k.Token().String()+"\n")
	return err
}

// What a command finds in its environment, and `acquire -o env` sets.
const (
	envResource = "DLOCK_RESOURCE"
	envToken    = "DLOCK_TOKEN"
	envFence    = "DLOCK_FENCE"
)
