package cli

import (
	"encoding/json"
	"flag"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest"
)

var commandsBinary = flag.String("cli.commandsof", "", "the build that BenchmarkCommandsPerSecond measures, if not this one")

// lockLoad is what clients do with twenty locks.
type lockLoad struct {
	name      string
	ttl       time.Duration
	own       bool          // they are dlock's, which have a fencing counter and a queue
	period    time.Duration // between two writes of a lock, 0 for none
	handsOver bool          // a write is a new holder, and not a renewal
	otherKeys int
}

// BenchmarkCommandsPerSecond reports how many commands a second the live view, export and who --for send to a
// server with twenty locks, by that server's statistics, and what doctor has estimated. Each has a server of its
// own, and is measured for a minute after 45 s.
//
//	go test ./ui/cli -run - -bench CommandsPerSecond -benchtime 1x -timeout 0
func BenchmarkCommandsPerSecond(b *testing.B) {
	binary := *commandsBinary
	if binary == "" {
		binary = clitest.BuildProgram(b)
	}
	for _, load := range []lockLoad{
		{name: "held", ttl: time.Hour},
		{name: "held-by-dlock", ttl: time.Hour, own: true},
		{name: "held-among-200k", ttl: time.Hour, otherKeys: 200_000},
		{name: "renewed", ttl: 30 * time.Second, period: 10 * time.Second},
		{name: "changing-hands", ttl: 10 * time.Second, period: 2 * time.Second, handsOver: true},
	} {
		b.Run(load.name, func(b *testing.B) {
			for b.Loop() {
				measureCommands(b, binary, load)
			}
			b.ReportMetric(0, "ns/op")
		})
	}
}

func measureCommands(b *testing.B, binary string, load lockLoad) {
	const locks, warmUp, measured = 20, 45 * time.Second, time.Minute
	commands := []struct{ args, inDoctor string }{{"top", "dlock"}, {"export", "dlock export"}, {"who --for 1h", "dlock who --for"}}
	l := labtest.Start(b, lab.Config{Nodes: len(commands), Kind: lab.Process})
	var clients []*redis.Client
	for n, command := range commands {
		client := labtest.Client(b, l.Nodes()[n])
		clients = append(clients, client)
		client.Eval(b.Context(), "for n = 1, ARGV[1] do redis.call('set', 'page:' .. n, 'x') end", nil, load.otherKeys)
		for lock := range locks {
			load.acquire(b, client, lock)
		}
		name, _, _ := strings.Cut(command.args, " ")
		b.ReportMetric(estimateOfDoctor(b, binary, l.URLs()[n], command.inDoctor), name+"-estimate/s")
		clitest.StartWatchProcess(b, binary, command.args, l.URLs()[n])
	}
	runClients := func(d time.Duration) {
		if load.period == 0 {
			time.Sleep(d)
			return
		}
		tick := time.Tick(load.period / locks)
		for write := range int(d / (load.period / locks)) {
			<-tick
			for _, client := range clients {
				load.write(b, client, write%locks)
			}
		}
	}
	runClients(warmUp.Round(max(load.period, time.Second)))
	for _, client := range clients {
		client.ConfigResetStat(b.Context())
	}
	began := time.Now()
	runClients(measured)
	for n, command := range commands {
		name, _, _ := strings.Cut(command.args, " ")
		b.ReportMetric(commandsOfDlock(b, clients[n])/time.Since(began).Seconds(), name+"-commands/s")
	}
}

func (l lockLoad) acquire(b *testing.B, c *redis.Client, lock int) {
	token := uuid.NewString()
	if l.own {
		token = labtest.Token(lock)
	}
	if err := c.Set(b.Context(), fmt.Sprint("lock:order:", lock), token, l.ttl).Err(); err != nil {
		b.Fatal(err)
	}
}

func (l lockLoad) write(b *testing.B, c *redis.Client, lock int) {
	key := fmt.Sprint("lock:order:", lock)
	if !l.handsOver {
		c.PExpire(b.Context(), key, l.ttl)
		return
	}
	c.Del(b.Context(), key)
	l.acquire(b, c, lock)
}

// commandsOfDlock counts all commands since the statistics were reset, except the writes of a lockLoad.
func commandsOfDlock(b *testing.B, c *redis.Client) (sum float64) {
	for name, stats := range c.InfoMap(b.Context(), "commandstats").Val()["Commandstats"] {
		calls, _, _ := strings.Cut(strings.TrimPrefix(stats, "calls="), ",")
		if n, err := strconv.ParseFloat(calls, 64); err == nil && name != "cmdstat_set" && name != "cmdstat_del" && name != "cmdstat_pexpire" {
			sum += n
		}
	}
	return sum
}

// estimateOfDoctor is 0 for a build that makes no estimate.
func estimateOfDoctor(b *testing.B, binary, url, command string) float64 {
	doctor := exec.Command(binary, "doctor", "--watch", "0", "-o", "json")
	doctor.Env = []string{"DLOCK_NODES=" + url, "DLOCK_TIMEOUT=10s", "HOME=" + b.TempDir()}
	out, _ := doctor.Output() // findings make it fail
	var diagnosis struct {
		Costs []struct {
			Command   string
			PerSecond float64 `json:"commands_per_second"`
		}
	}
	if err := json.Unmarshal(out, &diagnosis); err != nil {
		b.Fatalf("doctor: %v", err)
	}
	for _, cost := range diagnosis.Costs {
		if cost.Command == command {
			return cost.PerSecond
		}
	}
	return 0
}
