package procgroup

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/windows"
)

// TestMain lets the test binary play the processes of a job.
func TestMain(m *testing.M) {
	if len(os.Args) != 4 || os.Args[1] != "role" {
		os.Exit(m.Run())
	}
	if err := play(os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func inRole(role, addr string) *exec.Cmd {
	self, _ := os.Executable() // Start reports an empty name
	return exec.Command(self, "role", role, addr)
}

// play starts a worker in one of several ways. The worker echoes on a connection to addr for as long as it lives.
func play(role, addr string) error {
	switch role {
	case "supervisor":
		g, err := Start(inRole("script", addr), nil, Options{})
		if err == nil {
			<-g.Events
		}
		return err
	case "script":
		return inRole("worker", addr).Run()
	case "breakaway":
		worker := inRole("worker", addr)
		worker.SysProcAttr = &windows.SysProcAttr{CreationFlags: windows.CREATE_BREAKAWAY_FROM_JOB}
		return worker.Run()
	case "launcher":
		return inRole("worker", addr).Start()
	}
	conn, err := net.Dial("tcp", addr)
	if err == nil {
		_, err = io.Copy(conn, conn)
	}
	return err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startWorker(t *testing.T, role string, start func(*exec.Cmd) error) net.Conn {
	t.Helper()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	defer listener.Close()
	deadline := time.Now().Add(2 * time.Minute)
	must(t, listener.SetDeadline(deadline))
	must(t, start(inRole(role, listener.Addr().String())))
	worker, err := listener.Accept()
	must(t, err)
	t.Cleanup(func() { _ = worker.Close() })
	must(t, worker.SetDeadline(deadline))
	return worker
}

func startJob(t *testing.T, role string) (g *Group, worker net.Conn) {
	t.Helper()
	worker = startWorker(t, role, func(cmd *exec.Cmd) (err error) {
		g, err = Start(cmd, nil, Options{})
		return err
	})
	return g, worker
}

func awaitDeath(t *testing.T, worker net.Conn) {
	t.Helper()
	if _, err := worker.Read(make([]byte, 1)); os.IsTimeout(err) {
		t.Fatal("the worker is still running")
	}
}

func TestTerminateEndsWhatTheCommandHasStarted(t *testing.T) {
	g, worker := startJob(t, "script")
	defer g.Close()
	g.Terminate()
	awaitDeath(t, worker)
	<-g.Events
	for g.Alive() { // no event reports it
		time.Sleep(time.Millisecond)
	}
}

func TestAChildThatBreaksAwayStartsAndIsEnded(t *testing.T) {
	g, worker := startJob(t, "breakaway")
	defer g.Close()
	g.Terminate()
	awaitDeath(t, worker)
	<-g.Events
}

func TestABatchFileMayBeNamedWithASlash(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("job.bat", []byte("@exit 42\r\n"), 0o600))
	g, err := Start(exec.Command("./job.bat"), nil, Options{})
	must(t, err)
	defer g.Close()
	end := <-g.Events
	if end.Code != 42 {
		t.Errorf("the exit code is %d", end.Code)
	}
}

func TestTheJobEndsWithAKilledSupervisor(t *testing.T) {
	var supervisor *exec.Cmd
	worker := startWorker(t, "supervisor", func(cmd *exec.Cmd) error {
		supervisor = cmd
		return cmd.Start()
	})
	must(t, supervisor.Process.Kill())
	_ = supervisor.Wait()
	awaitDeath(t, worker)
}

func TestASupervisorMayItselfRunInAJob(t *testing.T) {
	g, worker := startJob(t, "supervisor")
	defer g.Close()
	g.Terminate()
	awaitDeath(t, worker)
	<-g.Events
}

func TestAnInterruptedCommandLeavesNothing(t *testing.T) {
	g, worker := startJob(t, "launcher")
	g.Forward(os.Interrupt, true)
	<-g.Events
	if !g.Alive() {
		t.Error("the lock would be released while the worker runs")
	}
	g.Close()
	awaitDeath(t, worker)
}

func TestACommandThatEndsByItselfMayLeaveADaemon(t *testing.T) {
	g, worker := startJob(t, "launcher")
	g.Exited((<-g.Events).Signal)
	if g.Alive() {
		t.Error("the daemon would be terminated")
	}
	g.Close()
	_, err := worker.Write([]byte{1})
	must(t, err)
	_, err = worker.Read(make([]byte, 1))
	must(t, err)
}

func TestBackgroundWorkIsFollowedUntilItExits(t *testing.T) {
	var g *Group
	worker := startWorker(t, "launcher", func(cmd *exec.Cmd) (err error) {
		g, err = Start(cmd, nil, Options{FollowsBackground: true})
		return err
	})
	defer g.Close()
	g.Exited((<-g.Events).Signal)
	if !g.Alive() || !g.HasBackground() {
		t.Error("the lock would be released while the worker runs")
	}
	must(t, worker.Close())
	for g.HasBackground() { // no event reports it
		time.Sleep(time.Millisecond)
	}
}
