package ensemble

import (
	"context"
	"errors"
	"sync/atomic"

	"dlock/inspect/access"
	"dlock/inspect/evidence"
	"dlock/lockcore/consensus"
	"dlock/lockcore/node"
)

// ClientOptions are the options for a client of package consensus.
func ClientOptions(o access.Options) node.Options {
	out := node.Options{
		Timeout: o.Timeout, DialTimeout: o.DialTimeout, Username: o.User,
		TLS: o.TLS != nil, TLSConfig: o.TLS, Dialer: o.Dial, ReadOnly: o.ReadOnly,
	}
	if o.Password != nil {
		out.PasswordSource = &passwords{options: o}
	}
	return out
}

// passwords adapts the password callbacks, and keeps the last password so that it can be redacted.
type passwords struct {
	options access.Options
	last    atomic.Value
}

func (p *passwords) Password(ctx context.Context) (string, error) {
	password, err := p.options.Password(ctx)
	if err == nil {
		p.last.Store(password)
	}
	return password, err
}

func (p *passwords) Refused() {
	if p.options.Refused != nil {
		p.options.Refused()
	}
}

func (p *passwords) Secrets() node.Secrets {
	last, _ := p.last.Load().(string)
	return node.NewSecrets(last)
}

// Forbidden reports whether the user lacks the permission.
func Forbidden(err error) bool { return consensus.KindOf(err) == node.Forbidden }

// Failure converts a client's error for the inspector.
func Failure(err error) *evidence.Failure {
	f := &evidence.Failure{Cause: evidence.OtherCause, Text: err.Error()}
	_, f.Unsent = errors.AsType[*node.StageError](err)
	f.RejectsLogin = consensus.KindOf(err) == node.Unauthorized
	switch consensus.KindOf(err) {
	case node.Unreachable:
		f.Cause = evidence.Unreachable
	case node.TimedOut:
		f.Cause = evidence.TimedOut
	case node.NotServing:
		f.Cause = evidence.NotServing
	case node.Unauthorized, node.Forbidden, node.Refused:
		f.Cause = evidence.Denied
	}
	return f
}
