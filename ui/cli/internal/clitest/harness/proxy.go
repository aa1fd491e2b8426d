package harness

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"
)

// BeforeRequests is a proxy to a server. It calls do with what a client has sent, before the server gets that.
func BeforeRequests(t *testing.T, server string, do func(request []byte)) (url string) {
	return InterceptRequests(t, server, func(_ net.Conn, request []byte) bool {
		do(request)
		return true
	})
}

// InterceptRequests is a proxy to a server that forwards only the requests for which forwards returns true.
func InterceptRequests(t *testing.T, server string, forwards func(client net.Conn, request []byte) bool) (url string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		upstream, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer upstream.Close()
		go func() { _, _ = io.Copy(client, upstream) }()
		buffer := make([]byte, 64<<10)
		for {
			n, err := client.Read(buffer)
			if err != nil {
				return
			}
			if forwards(client, buffer[:n]) {
				_, _ = upstream.Write(buffer[:n])
			}
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go forward(client)
		}
	}()
	return "redis://" + listener.Addr().String()
}

// delayingWriter is a link that delivers each write after a delay.
type delayingWriter struct {
	io.Writer
	delay time.Duration
}

func (w delayingWriter) Write(b []byte) (int, error) {
	time.Sleep(w.delay)
	return w.Writer.Write(b)
}

// ForwardSlowly returns the URL of a forwarded port, through which a round trip to the server takes rtt.
func ForwardSlowly(t testing.TB, url string, rtt time.Duration) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	forward := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", strings.TrimPrefix(url, "redis://"))
		if err != nil {
			return
		}
		defer server.Close()
		go func() { _, _ = io.Copy(client, server) }()
		_, _ = io.Copy(delayingWriter{server, rtt}, client)
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(client)
		}
	}()
	return "redis://" + listener.Addr().String()
}

// ForwardedPort is a local address that leads to the server which to names at the time. drop closes the
// connections that it has passed on.
func ForwardedPort(t *testing.T, to func() string) (addr string, drop func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	context.AfterFunc(t.Context(), func() { l.Close() })
	var open sync.Map
	pass := func(dst, src net.Conn) {
		defer dst.Close()
		_, _ = io.Copy(dst, src) // either side may close
	}
	go func() {
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			if far, err := net.Dial("tcp", to()); err == nil {
				open.Store(near, nil)
				go pass(far, near)
				go pass(near, far)
			}
		}
	}()
	return l.Addr().String(), func() {
		for conn := range open.Range {
			conn.(net.Conn).Close()
		}
	}
}
