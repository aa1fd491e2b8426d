package locklog_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/locklog"
)

// The writer stalls on the first failed renewal, which is a warning.
func TestAStalledWriterDoesNotKeepTheWorkRunning(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	reader, writer := io.Pipe()
	defer func() { _ = reader.Close() }()
	logger := slog.New(slog.NewTextHandler(writer, &slog.HandlerOptions{Level: slog.LevelWarn}))
	servers := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded})
	l, err := lockcore.Open(servers.URLs(), lockcore.WithTTL(2*time.Second), lockcore.WithObserver(locklog.Observer(logger)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	err = l.Do(t.Context(), "job", func(ctx context.Context, _ int64) error {
		if err := servers.Nodes()[0].Kill(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(labtest.Patience):
			t.Error("the work's context has not ended")
		}
		return nil
	})
	if !errors.Is(err, lockcore.ErrLost) {
		t.Errorf("got %v", err)
	}
}
