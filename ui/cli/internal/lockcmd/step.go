package lockcmd

import (
	"context"
	"fmt"
	"time"

	"dlock/lockcore"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
	"dlock/ui/internal/text"
)

// stepJSON is what the commands that take, keep or give back a lock print with
// -o json. In it a pointer is a value that is not known or does not apply,
// printed as null.
type stepJSON struct {
	document.Head
	Outcome  string `json:"outcome"`
	Resource string `json:"resource"`
	document.Key
	Token   *string         `json:"token"`
	Fence   *int64          `json:"fence"`
	TTLMS   *int64          `json:"ttl_ms"`
	ValidMS *int64          `json:"valid_ms"`
	Holder  *stepHolderJSON `json:"holder"`
	Error   *string         `json:"error"`
}

// stepHolderJSON is the other holder of the lock, and its remaining TTL.
type stepHolderJSON struct {
	Owner *string `json:"owner"`
	TTLMS *int64  `json:"ttl_ms"`
}

func newStep(f *cmdutil.Factory, resource, outcome string) stepJSON {
	s := stepJSON{Head: document.HeadAt(f.Now()), Outcome: outcome}
	s.Resource, _ = document.Bytes(resource)
	s.Key = document.KeyOf(lockcore.Key(f.Settings.Prefix(), resource))
	return s
}

// held adds what a holder needs to know.
func (s *stepJSON) held(k *lockcore.Lock, ttl time.Duration) {
	s.Token = new(k.Token().String())
	s.Fence = document.OrNull(k.Fence())
	s.TTLMS = new(ttl.Milliseconds())
	s.ValidMS = new(k.Remaining().Milliseconds())
}

// reportFailure ends a command that did not succeed: with -o json the failure is
// printed like a success, on standard output.
func (l *Locker) reportFailure(ctx context.Context, f *cmdutil.Factory, resource string, fail failure) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	f.Debug.Debug("failed", "resource", string(text.Argument(resource)),
		"outcome", fail.outcome, "error", fail.sentence)
	if f.Format == "json" && fail.outcome != "" {
		if err := document.Write(f.Stdout, failedStep(f, resource, fail), true); err != nil {
			return err
		}
	}
	if f.Format != "json" && fail.outcome == outcomeLost { // the token may be from another server or prefix
		fail.sentence += fmt.Sprintf(" (on %s, key %s)",
			l.servers(resource), text.Argument(lockcore.Key(l.prefix, resource)))
	}
	return exit.Errorf(fail.code, "%s", fail.sentence)
}

func failedStep(f *cmdutil.Factory, resource string, fail failure) stepJSON {
	s := newStep(f, resource, fail.outcome)
	s.Holder = fail.holder
	s.Error = document.Text(fail.sentence)
	return s
}
