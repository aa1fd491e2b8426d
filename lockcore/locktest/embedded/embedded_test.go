package embedded

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	redisserver "github.com/alicebob/miniredis/v2/server"

	"dlock/lockcore/locktest/port"
)

func start(t *testing.T) (*Server, net.Conn) {
	var e *Server
	p, err := port.Take(func(number int) error {
		e = New(Config{Port: number})
		return e.Start(t.Context(), true)
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Release)
	t.Cleanup(e.Kill)
	conn, err := net.Dial("tcp", port.Addr(p.Number))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return e, conn
}

func TestGate(t *testing.T) {
	g := newGate()
	if !g.pass() {
		t.Fatal("a new gate does not let anybody pass")
	}
	g.reopen() // open already
	g.close()
	g.close()
	passed := make(chan bool)
	for range 3 {
		go func() { passed <- g.pass() }()
	}
	select {
	case <-passed:
		t.Fatal("somebody passed a closed gate")
	default:
	}
	g.reopen()
	for range 3 {
		if !<-passed {
			t.Fatal("the gate turned somebody away when it was opened")
		}
	}
	g.close()
	go func() { passed <- g.pass() }()
	g.breakDown()
	if <-passed {
		t.Fatal("somebody passed a broken gate")
	}
	g.reopen()
	if g.pass() {
		t.Fatal("a broken gate was opened again")
	}
}

// The reply to a command that was under way when the pause began.
func TestPauseHoldsReplies(t *testing.T) {
	r := &run{replies: newGate(), conns: map[*heldConn]struct{}{}}
	server, client := net.Pipe()
	defer client.Close()
	held := &heldConn{Conn: server, run: r}
	defer held.Close()
	r.replies.close()
	wrote := make(chan error, 1)
	go func() {
		_, err := held.Write([]byte("+OK"))
		wrote <- err
	}()
	reply := make([]byte, 3)
	if err := client.SetReadDeadline(time.Now().Add(20 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Read(reply); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("during the pause: %q, %v", reply, err)
	}
	if err := client.SetReadDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}
	r.replies.reopen()
	if _, err := io.ReadFull(client, reply); err != nil || string(reply) != "+OK" {
		t.Fatalf("after the pause: %q, %v", reply, err)
	}
	if err := <-wrote; err != nil {
		t.Fatal(err)
	}
	r.replies.breakDown()
	if _, err := held.Write([]byte("+OK")); !errors.Is(err, net.ErrClosed) {
		t.Fatalf("after the kill: %v", err)
	}
}

// What is stored is not charged with time that has passed before it came, and what is
// asked about is, however late the ticker is that counts times to live down.
func TestNewKeysHaveTheirWholeTime(t *testing.T) {
	e, conn := start(t)
	e.ageing.Lock() // as if it had not been its turn for a minute
	e.aged = e.aged.Add(-time.Minute)
	e.ageing.Unlock()
	const script = "redis.call('SET', KEYS[1], 1, 'PX', 30000) return 1"
	fmt.Fprintf(conn, "*4\r\n$4\r\nEVAL\r\n$%d\r\n%s\r\n$1\r\n1\r\n$1\r\nk\r\n", len(script), script)
	if reply, err := bufio.NewReader(conn).ReadString('\n'); err != nil || reply != ":1\r\n" {
		t.Fatalf("%q, %v", reply, err)
	}
	e.age(e.redis)
	if !e.redis.Exists("k") {
		t.Error("the key is gone at once")
	}
	e.ageing.Lock()
	e.aged = e.aged.Add(-20 * time.Second)
	e.ageing.Unlock()
	if _, err := io.WriteString(conn, "*2\r\n$3\r\nTTL\r\n$1\r\nk\r\n"); err != nil {
		t.Fatal(err)
	}
	var left int
	if _, err := fmt.Fscanf(conn, ":%d\r\n", &left); err != nil || left > 10 {
		t.Errorf("20 s later %d s of 30 are left, %v", left, err)
	}
}

// INFO and scripts use the server, and would crash the process if a kill took it from them.
func TestKillLetsRunningCommandsEnd(t *testing.T) {
	e, conn := start(t)
	running, had := make(chan struct{}), make(chan bool, 1)
	err := e.run.server.Register("BLOCK", func(*redisserver.Peer, string, []string) {
		close(running)
		<-e.redis.Ctx.Done() // as BLPOP does
		e.redis.Lock()
		defer e.redis.Unlock()
		had <- e.redis.Server() != nil
	})
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(conn, "*1\r\n$5\r\nBLOCK\r\n")
	<-running
	e.Kill()
	if !<-had {
		t.Error("the server was gone before the command ended")
	}
}

// Between fork and exec, each child process has a copy of the server's listener.
func TestKillFreesThePortWhileProgramsAreStarted(t *testing.T) {
	program, err := exec.LookPath("true")
	if err != nil {
		t.Skip(err)
	}
	var starters sync.WaitGroup
	t.Cleanup(starters.Wait)
	for range 2 {
		starters.Go(func() {
			for t.Context().Err() == nil {
				_ = exec.Command(program).Run()
			}
		})
	}
	e, _ := start(t)
	for i := range 200 {
		e.Kill()
		if conn, err := net.Dial("tcp", port.Addr(e.config.Port)); err == nil {
			_ = conn.Close()
			t.Fatalf("after kill %d, the port accepts a connection", i)
		}
		if err := e.Start(t.Context(), false); err != nil {
			t.Fatalf("after kill %d: %v", i, err)
		}
	}
}
