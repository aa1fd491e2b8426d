package cli

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
)

var (
	watchLocks  = flag.Int("cli.watchlocks", 100_000, "how many locks BenchmarkWatchCost watches")
	watchSettle = flag.Duration("cli.watchsettle", 30*time.Second, "how long BenchmarkWatchCost waits after the first scan before it measures CPU time")
	watchFor    = flag.Duration("cli.watchfor", 8*time.Minute, "how long BenchmarkWatchCost measures CPU time")
	watchBeside = flag.String("cli.watchbeside", "", "another dlock binary that BenchmarkWatchCost runs at the same time")
	watchArgs   = flag.String("cli.watchargs", "", "options for each command of BenchmarkWatchCost, such as --stuck-after 20s")
)

// BenchmarkWatchCost runs the live view, export and watch side by side on a server with plain
// locks that do not change. It reports the steady CPU use of each in percent of a core, and its
// peak resident size since the start. An unchanged lock is classified again every four minutes, so a
// shorter measurement misses some of the work.
//
//	go test ./ui/cli -run - -bench WatchCost -benchtime 1x -cli.watchbeside /path/to/older/dlock
func BenchmarkWatchCost(b *testing.B) {
	own := clitest.BuildProgram(b)
	l := labtest.Start(b, lab.Config{Nodes: 1, Kind: lab.Process})
	pipe, random := labtest.Client(b, l.Nodes()[0]).Pipeline(), rand.New(rand.NewPCG(1, 1))
	for n := range *watchLocks {
		uuid := fmt.Sprintf("%08x-%04x-4%03x-8%03x-%012x", random.Uint32(), random.IntN(1<<16), random.IntN(1<<12), random.IntN(1<<12), random.Int64N(1<<48))
		pipe.SetNX(b.Context(), "lock:order:"+strconv.Itoa(n), uuid, time.Hour)
		if pipe.Len() == 5000 || n == *watchLocks-1 {
			if _, err := pipe.Exec(b.Context()); err != nil {
				b.Fatal(err)
			}
		}
	}

	commands := []string{"top", "export", "watch"}
	running := make(map[string]*watchProcess)
	for _, command := range commands {
		running[command] = startWatchProcess(b, own, command, l.URLs()[0])
		if *watchBeside != "" {
			running["other-"+command] = startWatchProcess(b, *watchBeside, command, l.URLs()[0])
		}
	}
	deadline := time.Now().Add(5 * time.Minute)
	for _, p := range running {
		for !p.hasAllLocks(b) && time.Now().Before(deadline) {
			time.Sleep(time.Second)
		}
	}
	time.Sleep(*watchSettle)
	for _, p := range running {
		p.share = p.cpuSeconds(b)
	}
	began := time.Now()
	for b.Loop() {
		const scrapes = 8
		for range scrapes {
			time.Sleep(*watchFor / scrapes)
			for _, p := range running {
				if !p.hasAllLocks(b) {
					b.Fatalf("%s does not export all locks as held", p.Path)
				}
			}
		}
	}
	for name, p := range running {
		p.share = (p.cpuSeconds(b) - p.share) / time.Since(began).Seconds()
		b.ReportMetric(100*p.share, name+"-cpu-%")
		b.ReportMetric(p.peakBytes(b)/1e6, name+"-peak-MB")
	}
	for _, command := range commands {
		if other := running["other-"+command]; other != nil {
			b.ReportMetric(running[command].share/other.share, command+"-cpu-x-other")
		}
	}
	b.ReportMetric(0, "ns/op")
}

type watchProcess struct {
	*exec.Cmd
	metrics string // the URL, of export
	share   float64
}

func startWatchProcess(b *testing.B, binary, command, url string) *watchProcess {
	p := &watchProcess{Cmd: exec.Command(binary, strings.Fields(command+" "+*watchArgs)...)}
	p.Env, p.Stderr = []string{"DLOCK_NODES=" + url, "HOME=" + b.TempDir(), "TERM=xterm-256color", "LANG=C.UTF-8"}, os.Stderr
	address := make(firstLine, 1)
	var screen *os.File
	var err error
	switch command {
	case "top":
		screen, err = pty.StartWithSize(p.Cmd, &pty.Winsize{Rows: 36, Cols: 120})
	case "export":
		p.Args, p.Stdout = append(p.Args, "--listen", "127.0.0.1:0"), address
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
			p.metrics = strings.TrimSpace(strings.TrimPrefix(line, "listening on "))
		case <-time.After(time.Minute):
			b.Fatalf("%s export does not listen", binary)
		}
	}
	return p
}

// hasAllLocks scrapes an exporter. It is true of the other commands.
func (p *watchProcess) hasAllLocks(b *testing.B) bool {
	if p.metrics == "" {
		return true
	}
	answer, err := http.Get(p.metrics)
	if err != nil {
		b.Fatal(err)
	}
	body, err := io.ReadAll(answer.Body)
	if err := cmp.Or(err, answer.Body.Close()); err != nil {
		b.Fatal(err)
	}
	return strings.Contains(string(body), fmt.Sprintf("state=\"held\"} %v\n", float64(*watchLocks)))
}

// procNumbers adds up the numbers that a pattern captures in a file about the process.
func (p *watchProcess) procNumbers(b *testing.B, file, pattern string) (sum float64) {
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

func (p *watchProcess) cpuSeconds(b *testing.B) float64 {
	const ticksPerSecond = 100
	return p.procNumbers(b, "stat", `\) (?:\S+ ){11}(\d+) (\d+)`) / ticksPerSecond
}

func (p *watchProcess) peakBytes(b *testing.B) float64 {
	return 1024 * p.procNumbers(b, "status", `VmHWM:\s+(\d+)`)
}
