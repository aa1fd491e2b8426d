package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dlock/lockcore"
	"dlock/ui/document"
	"dlock/ui/text"
)

const acquireHelp = `Take the lock on RESOURCE and print its token, which extend and unlock need.
Nobody renews it: it ends after --ttl unless extend is called before. A name that
looks like another one, since it ends in a space or has an invisible character, is
refused, unless it is written in double quotes with escapes.

-o text  the token
-o env   a line for a shell's eval that sets and exports DLOCK_RESOURCE,
         DLOCK_TOKEN and DLOCK_FENCE, from which extend and unlock read them
-o json  the same with the time it is valid for; also when it was not acquired
         (docs/step.schema.json)

Exit codes: 3 somebody else holds it; 5 no quorum; 6 no node answers.`

const acquireExamples = `  TOKEN=$(dlock acquire orders:42 --ttl 30s) || exit
  dlock acquire orders:42 --wait 10s --owner deploy/web-3 -o json
  grant=$(dlock acquire orders:42 -o env) && eval "$grant"`

func (p *program) acquireCommand() *cobra.Command {
	var l lease
	c := &cobra.Command{
		Use:               "acquire RESOURCE [options]",
		SuggestFor:        []string{"lock", "take", "grab"},
		Short:             "Take a lock and print its token, for scripts (Redis only)",
		Long:              acquireHelp,
		Example:           acquireExamples,
		Annotations:       traits{formats: "text env json"},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			resource, err := oneResource(c, args, p.settings.Prefix())
			if err != nil {
				return err
			}
			if err := takeable(args[0], resource); err != nil {
				return err
			}
			if p.format == "env" && string(text.Escaped(resource)) != resource {
				return usage("-o env cannot carry a name that is not printable; use -o json")
			}
			return p.acquire(c.Context(), resource, l)
		},
	}
	l.registerTTL(c.Flags())
	l.registerWait(c.Flags())
	return c
}

func (p *program) acquire(ctx context.Context, resource string, l lease) error {
	locker, err := p.openLocker(l)
	if err != nil {
		return err
	}
	defer locker.close()
	if err := locker.fit(ctx); err != nil {
		return err
	}
	// No watchdog: the lock has to outlive this program, which then cannot renew
	// it.
	k, err := locker.Acquire(ctx, resource, lockcore.WithWatchdog(false))
	if err != nil {
		return p.failed(ctx, resource, locker.why(resource, err))
	}
	p.debug.Debug("acquired", "resource", string(text.Argument(resource)), "fence", k.Fence(), "valid", k.Remaining())
	err = ctx.Err()
	if err == nil {
		err = p.printGrant(k, l)
	}
	if err != nil {
		// Nobody has got the token, so nobody could give the lock back.
		if released := k.Release(ctx); released != nil {
			p.say("%s", locker.why(resource, released).sentence)
		}
		return err
	}
	return nil
}

func (p *program) printGrant(k *lockcore.Lock, l lease) error {
	switch p.format {
	case "json":
		s := p.newStep(k.Resource(), outcomeAcquired)
		s.held(k, l.ttl)
		return document.Write(p.stdout, s, true)
	case "env":
		_, err := fmt.Fprintf(p.stdout, "export %s=%s %s=%s %s=%d\n",
			envResource, singleQuoted(k.Resource()), envToken, singleQuoted(k.Token().String()), envFence, k.Fence())
		return err
	}
	_, err := io.WriteString(p.stdout, k.Token().String()+"\n")
	return err
}

// What a command finds in its environment, and `acquire -o env` sets.
const (
	envResource = "DLOCK_RESOURCE"
	envToken    = "DLOCK_TOKEN"
	envFence    = "DLOCK_FENCE"
)

// singleQuoted quotes s for a POSIX shell.
func singleQuoted(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
