package lockcore

import (
	"context"
	"errors"
)

// canceledError is the error of a call that its context has cut short. It has the text of err.
type canceledError struct{ err, end, cause error }

func (e *canceledError) Error() string { return e.err.Error() }

func (e *canceledError) Unwrap() []error { return []error{e.err, e.end, e.cause} }

// cutShort makes err match both ctx.Err() and the cause, if ctx has ended.
func cutShort(ctx context.Context, err error) error {
	end := ctx.Err()
	if err == nil || end == nil {
		return err
	}
	cause := context.Cause(ctx)
	if errors.Is(err, end) && errors.Is(err, cause) {
		return err
	}
	return &canceledError{err: err, end: end, cause: cause}
}

// matchingContext is cutShort for an error that may have nothing to do with ctx: it must match one of the two already.
func matchingContext(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil {
		return err
	}
	if errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx)) {
		return cutShort(ctx, err)
	}
	return err
}
