package cmdutil

import (
	"context"
	"errors"
	"io"
	"testing"
)

type closeSignal chan struct{}

func (c closeSignal) Close() error { close(c); return nil }

func TestAnInterruptDoesNotWaitForAFile(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	finish, file := make(chan struct{}), make(closeSignal)
	_, err := openUnlessInterrupted(ctx, func() (io.Closer, error) {
		interrupt()
		<-finish
		return file, nil
	})
	if !errors.Is(openError("saved.json", err), context.Canceled) {
		t.Errorf("got %v, want the interrupt", err)
	}
	close(finish)
	<-file // what was opened too late is closed
}
