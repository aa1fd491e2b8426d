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
	// Refused is called when a server rejects the login.
	Refused()
	// Secrets returns a [Secrets] with the passwords that Password has returned, to remove them from error texts. It is
	// called often, so it must be cheap.
	Secrets() Secrets
}

// credentials returns the function with which go-redis gets the user and password from the target's [PasswordSource].
// It returns nil if the target has no source.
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

// sentinelLogin returns an OnConnect function that logs in to a sentinel, and then calls next. It is needed because the
// failover client of go-redis takes only a fixed password for sentinels. go-redis calls the function for connections to
// the primary too, and only the text of cn.String() tells the two kinds apart.
//
// It is not a method of Options, since the compiler would then generate the method wrappers of redis.Client in each
// package that uses Options; see [Driver].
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
			return fmt.Errorf("%w", &StageError{Password, err}) // wrapped, since go-redis unwraps the error once
		case username == "":
			err = cn.Auth(ctx, password).Err()
		default:
			err = cn.AuthACL(ctx, username, password).Err()
		}
		// A sentinel without a password accepts any password in HELLO, but not in AUTH. That error is ignored here.
		if err != nil && !strings.Contains(err.Error(), "without any password configured") {
			return fmt.Errorf("%w", redaction{source.Secrets(), source}.seen(&StageError{Auth, err}))
		}
		return next(ctx, cn)
	}
}
