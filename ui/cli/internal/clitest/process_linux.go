package clitest

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"
)

// WatchProcess is a long-running dlock whose cost a benchmark measures.
type WatchProcess struct {
	*exec.Cmd
	Metrics string // the URL, of export
}

// StartWatchProcess runs a command until the benchmark ends. The live view gets a terminal, and export a port.
func StartWatchProcess(b *testing.B, binary, commandLine, url string) *WatchProcess {
	args := strings.Fields(commandLine)
	command := args[0]
	p := &WatchProcess{Cmd: exec.Command(binary, args...)}
	p.Env = []string{"DLOCK_NODES=" + url, "HOME=" + b.TempDir(), "TERM=xterm-256color", "LANG=C.UTF-8"}
	p.Stderr = os.Stderr
	address := make(FirstLine, 1)
	var screen *os.File
	var err error
	switch command {
	case "top":
		screen, err = pty.StartWithSize(p.Cmd, &pty.Winsize{Rows: 36, Cols: 120})
	case "export":
		p.Args = append(p.Args, "--listen", "127.0.0.1:0")
		p.Stdout = address
		fallthrough
	default:
		err = p.Start()
	}
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		_ = p.Process.Kill()
		_ = p.Wait()
	})
	if screen != nil {
		go func() {
			_, _ = io.Copy(io.Discard, screen)
			_ = screen.Close()
		}()
	}
	if command == "export" {
		select {
		case line := <-address:
			p.Metrics = strings.TrimSpace(strings.TrimPrefix(line, "listening on "))
		case <-time.After(time.Minute):
			b.Fatalf("%s export does not listen", binary)
		}
	}
	return p
}

// procNumbers adds up the numbers that a pattern captures in a file about the process.
func (p *WatchProcess) procNumbers(b *testing.B, file, pattern string) (sum float64) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.Process.Pid, file))
	found := regexp.MustCompile(pattern).FindSubmatch(content)
	if found == nil {
		b.Fatalf("%s has ended: %v", p, err)
	}
	for _, digits := range found[1:] {
		n, _ := strconv.ParseFloat(string(digits), 64)
		sum += n
	}
	return sum
}

// CPUSeconds is the user and system time since the start.
func (p *WatchProcess) CPUSeconds(b *testing.B) float64 {
	const ticksPerSecond = 100
	return p.procNumbers(b, "stat", `\) (?:\S+ ){11}(\d+) (\d+)`) / ticksPerSecond
}

// PeakBytes is the peak resident size.
func (p *WatchProcess) PeakBytes(b *testing.B) float64 {
	return 1024 * p.procNumbers(b, "status", `VmHWM:\s+(\d+)`)
}
