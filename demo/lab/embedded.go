package lab

import (
	"context"
	"time"

	"dlock/lockcore/locktest/embedded"
)

// inProcess is the server of an [Embedded] node.
type inProcess struct{ *embedded.Server }

func newEmbedded(port int) server { return inProcess{embedded.New(embedded.Config{Port: port})} }

func (s inProcess) start(ctx context.Context, wipe bool) error { return s.Start(ctx, wipe) }
func (s inProcess) kill() error                                { s.Kill(); return nil }
func (s inProcess) pause() error                               { s.Pause(); return nil }
func (s inProcess) resume() error                              { s.Resume(); return nil }
func (s inProcess) jump(d time.Duration) error                 { s.Jump(d); return nil }
func (s inProcess) state() State                               { return State(s.State()) }
func (inProcess) pid() int                                     { return 0 }
