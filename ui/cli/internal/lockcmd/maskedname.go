package lockcmd

import (
	"context"
	"strings"

	"dlock/inspect/dialect"
	"dlock/lockcore"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/text"
)

// refuseMasked fails for a resource that is the masked name of a stored key, as a log shows it: a job under that name
// would run beside the key's holder. A name may only look masked, and a holder's role need not allow a scan, so
// without such a key there is only a warning. Any other name costs no query.
func (l *Locker) refuseMasked(ctx context.Context, f *cmdutil.Factory, resource string) (warning string, err error) {
	if !dialect.IsMaskedName(resource) {
		return "", nil
	}
	name := string(text.Argument(resource))
	key, err := f.FindOtherKey(ctx, lockcore.Key(l.prefix, resource))
	const asGiven = "; it is used as given, so it does not exclude a holder of the real name"
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case key != "":
		return "", exit.Usagef("%s is the masked name of %s, and would be a different lock; use the real name: %s",
			name, text.Argument(key), text.Argument(strings.TrimPrefix(key, l.prefix)))
	case err != nil:
		return name + " looks like a masked name, and the search for its key has failed" + asGiven, nil
	}
	return name + " looks like a masked name, but no other key has its hash now" + asGiven, nil
}
