//go:build !unix

package tty

import (
	"context"
	"errors"
)

var errNotStopped = errors.New("suspend is not supported on this system")

// Jobs is the job control of systems that have none.
type Jobs struct{}

func NewJobs() *Jobs { return &Jobs{} }

func (*Jobs) Close() {}

func (*Jobs) Watch(ctx context.Context, _, _ func()) { <-ctx.Done() }

func (*Jobs) Stop() error { return errNotStopped }
