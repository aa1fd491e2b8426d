package node

import (
	"context"
	"fmt"
	"strings"

	"github.com/redis/go-redis/v9"
)

// PasswordSource gives a password that may change while the program runs. It must be safe
// for concurrent use.
type PasswordSource interface {
	// Password is called for each new connection. Its error is shown as it is.
	Password(ctx context.Context) (string, error)
	// Refused is called when a server does not let us in.
	Refused()
	// Secrets hides the passwords that were given out. It is called often.
	Secrets() Secrets
}

// credentials is how go-redis asks the target's source, nil if there is none.
func (t target) credentials() func(context.Context) (string, string, error) {
	if t.source == nil {
		return nil
	}
	return func(ctx context.Context) (string, string, error) {
		password, err := t.source.Password(ctx)
		if err != nil {
			return "", "", &StageError{Password, err}
		}
		return t.username, password, nil
	}
}

// sentinelLogin logs in to sentinels before next runs. The failover client of go-redis
// takes only a fixed password for them, and tells them from the master only by its name.
//
// As a method of Options, it would make each package that uses Options compile the wrappers of redis.Client.
func sentinelLogin(
	username string, source PasswordSource, next func(context.Context, *redis.Conn) error,
) func(context.Context, *redis.Conn) error {
	return func(ctx context.Context, cn *redis.Conn) error {
		if strings.HasPrefix(cn.String(), "Redis<FailoverClient ") {
			return next(ctx, cn)
		}
		password, err := source.Password(ctx)
		switch {
		case err != nil:
			return fmt.Errorf("%w", &StageError{Password, err}) // go-redis takes one layer away
		case username == "":
			err = cn.Auth(ctx, password).Err()
		default:
			err = cn.AuthACL(ctx, username, password).Err()
		}
		// A sentinel that has no password takes any with HELLO, so it must do here too.
		if err != nil && !strings.Contains(err.Error(), "without any password configured") {
			return fmt.Errorf("%w", redaction{source.Secrets(), source}.seen(&StageError{Auth, err}))
		}
		return next(ctx, cn)
	}
}
