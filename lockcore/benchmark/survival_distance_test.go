package benchmark

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"dlock/demo/lab"
)

// distantRoundTrip is the longest that dlock's margins allow for.
const distantRoundTrip = 300 * time.Millisecond

// distantServer is in another region than its running clients. Only the newcomers are near it.
func distantServer(b *testing.B) stage {
	s := oneServer()(b)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = listener.Close() })

	link := new(lab.Link)
	link.Slow(distantRoundTrip)
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(b.Context(), client, link, s.primary.Addr())
		}
	}()
	s.routeAddr = listener.Addr().String()
	return s
}

// relay carries one connection over a link. Opening it, or being refused, takes a round trip too.
func relay(ctx context.Context, client net.Conn, link *lab.Link, addr string) {
	defer client.Close()
	if sleep(ctx, distantRoundTrip) != nil {
		return
	}
	server, err := link.Dial(ctx, "tcp", addr)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}

// nearby returns the stage as a client next to the server sees it.
func (s stage) nearby() stage {
	s.routeAddr = ""
	return s
}
