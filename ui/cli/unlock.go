package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"dlock/lockcore"
	"dlock/ui/document"
	"dlock/ui/text"
)

const unlockHelp = `Give back the lock on RESOURCE, if it still belongs to the token: whoever waits
for it next has it at once. To free a lock whose token is not known, or that of
another library, see dlock release.

Exit codes: 4 the token does not hold the lock any more; 5 too few nodes were
reached, so that others wait until its time to live ends; 6 no node answers.`

const unlockExamples = `  dlock unlock orders:42 --token "$TOKEN"
  DLOCK_TOKEN=$TOKEN dlock unlock orders:42`

func (p *program) unlockCommand() *cobra.Command {
	var by claim
	c := &cobra.Command{
		Use:               "unlock RESOURCE --token T [options]",
		Short:             "Give back a lock that acquire has taken (Redis only)",
		Long:              unlockHelp,
		Example:           unlockExamples,
		Annotations:       traits{formats: "text json"},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			if err := cmp.Or(p.needRedis(), by.read(c, args, p.settings.Prefix(), p.env)); err != nil {
				return err
			}
			return p.unlock(c.Context(), by)
		},
	}
	by.registerToken(c)
	return c
}

func (p *program) unlock(ctx context.Context, by claim) error {
	locker, err := p.openLocker(lease{})
	if err != nil {
		return err
	}
	defer locker.close()
	if err := locker.ReleaseToken(ctx, by.resource, by.token); err != nil {
		f := locker.why(by.resource, err)
		if errors.Is(err, lockcore.ErrNotReleased) {
			f.sentence += "; others wait until its time to live ends"
		}
		return p.failed(ctx, by.resource, f)
	}
	if p.format == "json" {
		s := p.newStep(by.resource, outcomeReleased)
		s.Token = new(by.token.String())
		return document.Write(p.stdout, s, true)
	}
	_, err = fmt.Fprintf(p.stdout, "%s: released\n", text.Argument(by.resource))
	return err
}
