package lockcore_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

const hugeArray, hugeElement = "*4611686018427387904\r\n", "*2\r\n$9223372036854775807\r\n"

// replacingProxy forwards a command to a server unless replace, which also gets the proxy's port, has a reply.
func replacingProxy(t *testing.T, server string, replace func(command, port string) string) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	_, port, _ := net.SplitHostPort(l.Addr().String())
	serve := func(client net.Conn) {
		defer func() { _ = client.Close() }()
		context.AfterFunc(t.Context(), func() { _ = client.Close() })
		upstream, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer func() { _ = upstream.Close() }()
		go func() { _, _ = io.Copy(client, upstream) }()
		for in := bufio.NewReader(client); ; {
			var count, length int
			if _, err := fmt.Fscanf(in, "*%d\n", &count); err != nil {
				return
			}
			request, command := fmt.Sprintf("*%d\r\n", count), ""
			for n := range count {
				if _, err := fmt.Fscanf(in, "$%d\n", &length); err != nil {
					return
				}
				word := make([]byte, length+2)
				if _, err := io.ReadFull(in, word); err != nil {
					return
				}
				request += fmt.Sprintf("$%d\r\n%s", length, word)
				if n == 0 {
					command = strings.ToLower(string(word[:length]))
				}
			}
			if reply := replace(command, port); reply != "" {
				_, _ = io.WriteString(client, reply)
			} else {
				_, _ = io.WriteString(upstream, request)
			}
		}
	}
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go serve(client)
		}
	}()
	return l.Addr().String()
}

func TestAWaiterSurvivesAHugeLengthOnItsSubscription(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	for _, broken := range []string{"hello", "subscribe"} {
		t.Run(broken, func(t *testing.T) {
			t.Parallel()
			server := labtest.Start(t, lab.Config{Nodes: 1}).Nodes()[0]
			held, err := lockerOfClient(t, redis.NewClient(&redis.Options{Addr: server.Addr()})).TryAcquire(t.Context(), "job")
			if err != nil {
				t.Fatal(err)
			}
			var pooled atomic.Bool
			var corrupted atomic.Int32
			client := redis.NewClient(&redis.Options{Addr: replacingProxy(t, server.Addr(), func(command, _ string) string {
				if command == broken && pooled.Load() && corrupted.Add(1) <= 2 {
					return hugeElement
				}
				return ""
			})})
			locker, done := lockerOfClient(t, client), make(chan error, 1)
			if _, err := locker.TryAcquire(t.Context(), "job"); err == nil {
				t.Fatal("acquired a held lock")
			}
			pooled.Store(true) // the next connection is the subscription's
			go func() {
				_, err := locker.Acquire(t.Context(), "job", lockcore.WithWait(labtest.Patience))
				done <- err
			}()
			labtest.Eventually(t, "a retry of the subscription", func() bool { return corrupted.Load() > 1 })
			if err := held.Release(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := <-done; err != nil {
				t.Error(err)
			}
		})
	}
}

func TestALockSurvivesAHugeSlotMapOfTheProgramsClient(t *testing.T) {
	t.Parallel()
	var queries atomic.Int32
	addr := replacingProxy(t, labtest.Start(t, lab.Config{Nodes: 1}).Nodes()[0].Addr(), func(command, port string) string {
		if command != "cluster" {
			return ""
		} else if queries.Add(1) > 1 { // the first query is dlock's own
			return hugeArray
		}
		return "*1\r\n*3\r\n:0\r\n:16383\r\n*2\r\n$9\r\n127.0.0.1\r\n:" + port + "\r\n"
	})
	locker := lockerOfClient(t, redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}}))
	if _, err := locker.TryAcquire(t.Context(), "job"); err != nil {
		t.Error(err)
	}
	labtest.Eventually(t, "the program's query", func() bool { return queries.Load() > 1 })
}

func lockerOfClient(t *testing.T, client redis.UniversalClient) *lockcore.Locker {
	t.Helper()
	t.Cleanup(func() { _ = client.Close() })
	locker, err := lockcore.FromClient(client, lockcore.WithNodeTimeout(labtest.Patience), lockcore.WithTTL(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = locker.Close() })
	return locker
}
