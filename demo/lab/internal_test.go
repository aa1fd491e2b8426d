package lab

import (
	"context"
	"errors"
	"net"
	"strconv"
	"testing"
	"time"

	"dlock/lockcore/locktest/port"
)

// A port can be taken between the moment it was found free and the moment the
// server wants it.
func TestStartOnPortJustTaken(t *testing.T) {
	kinds := map[string]func(name string, port int) server{
		"embedded": func(_ string, port int) server { return newEmbedded(port) },
	}
	if _, ok := FindServer(); ok {
		s, err := openSite("", nil)
		if err != nil {
			t.Fatal(err)
		}
		defer s.close()
		kinds["process"] = s.newServer
	}
	for kind, build := range kinds {
		t.Run(kind, func(t *testing.T) {
			taken := map[int]bool{}
			n, err := startNode(t.Context(), context.Background(), "n1", func(name string, port int) server {
				if len(taken) < 3 {
					taken[port] = true
					thief := newEmbedded(port) // one that answers like a server
					if err := thief.start(t.Context(), true); err != nil {
						t.Fatal(err)
					}
					t.Cleanup(func() { thief.kill() })
				}
				return build(name, port)
			})
			if err != nil {
				t.Fatal(err)
			}
			defer n.close()
			_, port, _ := net.SplitHostPort(n.Addr())
			if number, _ := strconv.Atoi(port); len(taken) != 3 || taken[number] {
				t.Errorf("the node is on port %s; taken were %v", port, taken)
			}
		})
	}
}

func TestStartWithoutAnyPort(t *testing.T) {
	tries := 0
	_, err := startNode(t.Context(), context.Background(), "n1", func(string, int) server {
		tries++
		return stub{startErr: port.ErrTaken}
	})
	if !errors.Is(err, port.ErrTaken) || tries != port.Tries {
		t.Errorf("after %d tries: %v; want %d and that the port is taken", tries, err, port.Tries)
	}
}

// stub is a server that does not start.
type stub struct{ startErr error }

func (s stub) start(context.Context, bool) error { return s.startErr }
func (stub) kill() error                         { return nil }
func (stub) pause() error                        { return nil }
func (stub) resume() error                       { return nil }
func (stub) jump(time.Duration) error            { return nil }
func (stub) state() State                        { return Down }
func (stub) pid() int                            { return 0 }
