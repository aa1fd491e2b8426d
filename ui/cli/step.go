package cli

import (
	"context"
	"time"

	"dlock/lockcore"
	"dlock/ui/document"
	"dlock/ui/text"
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

// stepHolderJSON is who is in the way, and for how long unless it renews.
type stepHolderJSON struct {
	Owner *string `json:"owner"`
	TTLMS *int64  `json:"ttl_ms"`
}

func (p *program) newStep(resource, outcome string) stepJSON {
	s := stepJSON{Head: document.HeadAt(p.now()), Outcome: outcome}
	s.Resource, _ = document.Bytes(resource)
	s.Key = document.KeyOf(lockcore.Key(p.settings.Prefix(), resource))
	return s
}

// held adds what a holder needs to know.
func (s *stepJSON) held(k *lockcore.Lock, ttl time.Duration) {
	s.Token, s.Fence = new(k.Token().String()), document.OrNull(k.Fence())
	s.TTLMS, s.ValidMS = new(ttl.Milliseconds()), new(k.Remaining().Milliseconds())
}

// failed ends a command that did not succeed: with -o json the failure is
// printed like a success, on standard output.
func (p *program) failed(ctx context.Context, resource string, f failure) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	p.debug.Debug("failed", "resource", string(text.Argument(resource)), "outcome", f.outcome, "error", f.sentence)
	if p.format == "json" && f.outcome != "" {
		if err := document.Write(p.stdout, p.failedStep(resource, f), true); err != nil {
			return err
		}
	}
	return exitWith(f.code, "%s", f.sentence)
}

func (p *program) failedStep(resource string, f failure) stepJSON {
	s := p.newStep(resource, f.outcome)
	s.Holder = f.holder
	s.Error = document.Text(f.sentence)
	return s
}
