package lockcore

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"dlock/lockcore/node"
)

// BenchmarkServerInstructions counts the instructions that one acquire and release take on
// one of several nodes, without the kernel's. Unlike a time, that does not depend on the
// machine's load. "commands" sends the same keys and arguments to scripts that run the same
// commands and decide nothing, which is the lower bound for this protocol. MGET and MSET
// would lower it for batches, but the documented ACL lacks them, and Redis 6.0 lacks SET … GET.
//
// On Redis 7.0, valgrind counts 125,000 for single calls and 67,000 in a batch of 16, against bounds
// of 113,000 and 55,000. An empty script takes 11,000, each key or argument 1,500, GET 4,000,
// TIME 7,000 and SET … PX 12,000.
//
//	go test ./lockcore -run - -bench ServerInstructions -benchtime 200x
func BenchmarkServerInstructions(b *testing.B) {
	server := startCountedServer(b)
	cfg := &config{prefix: DefaultPrefix, ttl: 10 * time.Second, retention: time.Hour, now: time.Now}
	marker, channel := NodeKey(cfg.prefix), newChannel(cfg.prefix)
	if err := server.pipeliner.client.Set(b.Context(), marker, fmt.Sprintf("0 10000 %040d", 0), 0).Err(); err != nil {
		b.Fatal(err)
	}
	for _, size := range []int{1, 16} {
		for _, scripts := range []string{"dlock", "commands"} {
			b.Run(fmt.Sprintf("batch=%d/%s", size, scripts), func(b *testing.B) {
				if scripts == "commands" {
					withSources(b, map[*luaScript]string{
						acquireScript: onlyAcquireCommands, acquireScript.many: onlyBatchAcquireCommands,
						releaseScript: onlyReleaseCommands, releaseScript.many: onlyBatchReleaseCommands,
					})
				}
				const names = 16
				cycle := func(round int) {
					var acquires, releases []*call
					for i := range size {
						key := Key(cfg.prefix, fmt.Sprint("job-", i, "-", round%names))
						e := newEntry(cfg, marker, key, newToken(time.Now().UnixMicro(), "web-3:4711"))
						acquire := e.call(acquireScript, cfg.seed())
						acquire.channel = &channel
						acquire.window, acquire.floor = cfg.ttl.Milliseconds(), floorKey(cfg.prefix, 0)
						acquires, releases = append(acquires, acquire), append(releases, e.call(releaseScript))
					}
					for _, calls := range [][]*call{acquires, releases} {
						for _, answer := range server.answers(calls) {
							if answer[0] != '1' {
								b.Fatal(answer)
							}
						}
					}
				}
				for round := range names {
					cycle(round) // loads the scripts and creates the counters
				}
				server.instructions(b)
				for round := 0; b.Loop(); round++ {
					cycle(round)
				}
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(server.instructions(b)/float64(b.N*size), "instructions/lock")
			})
		}
	}
}

const (
	onlyAcquireCommands = `local call = redis.call
call('GET', KEYS[5]) call('GET', KEYS[6]) call('TIME') call('EXISTS', KEYS[3], KEYS[4]) call('GET', KEYS[2])
call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[4])
call('SET', KEYS[2], ARGV[2] .. ' 1796118050123', 'PX', ARGV[3])
return '1'`
	onlyReleaseCommands = `local call = redis.call
call('EXISTS', KEYS[3]) call('GET', KEYS[1]) call('DEL', KEYS[1])
return '1'`
	onlyBatchAcquireCommands = `local call, KEYS, ARGV = redis.call, KEYS, ARGV
call('GET', KEYS[65]) call('GET', KEYS[66]) call('TIME') call('EXISTS', unpack(KEYS, 33, 64))
for i = 1, 16 do
  call('GET', KEYS[16 + i])
  call('SET', KEYS[i], ARGV[4 + 2 * i], 'NX', 'PX', ARGV[3])
  call('SET', KEYS[16 + i], ARGV[5 + 2 * i] .. ' 1796118050123', 'PX', ARGV[2])
end
return '1'`
	onlyBatchReleaseCommands = `local call, KEYS = redis.call, KEYS
call('EXISTS', unpack(KEYS, 33, 48))
for i = 1, 16 do call('GET', KEYS[i]) end
call('DEL', unpack(KEYS, 1, 16))
return '1'`
)

// withSources replaces the text of scripts until the benchmark ends.
func withSources(b *testing.B, sources map[*luaScript]string) {
	for script, source := range sources {
		wasSource, wasHash := script.load().source, script.hash
		b.Cleanup(func() { script.source, script.hash = wasSource, wasHash })
		script.source, script.hash = source, newScript(func() string { return source }).load().hash
	}
}

// countedServer is redis-server under callgrind, which writes a profile at each LOLWUT.
type countedServer struct {
	stillNode
	dir      string
	profiles int
}

func startCountedServer(b *testing.B) *countedServer {
	for _, program := range []string{"valgrind", "redis-server"} {
		if _, err := exec.LookPath(program); err != nil {
			b.Skip(err)
		}
	}
	dir := b.TempDir()
	socket := filepath.Join(dir, "socket")
	server := exec.CommandContext(b.Context(), "valgrind", "--tool=callgrind", "--callgrind-out-file=profile", "--dump-before=lolwutCommand",
		"redis-server", "--port", "0", "--unixsocket", socket, "--save", "", "--hz", "1")
	server.Dir = dir
	if err := server.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = server.Wait() })
	n, err := node.Open("unix://"+socket, node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = n.Close() })
	for deadline := time.Now().Add(time.Minute); n.Client().Ping(b.Context()).Err() != nil; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			b.Fatal("redis-server did not start under valgrind")
		}
	}
	return &countedServer{stillNode: stillNode{pipeliner: newPipeliner(voter{Node: n}, nil)}, dir: dir}
}

// instructions returns the count since the previous call.
func (s *countedServer) instructions(b *testing.B) float64 {
	if err := s.pipeliner.client.Do(b.Context(), "LOLWUT", "VERSION", 0).Err(); err != nil {
		b.Fatal(err)
	}
	s.profiles++
	profile, err := os.ReadFile(filepath.Join(s.dir, fmt.Sprint("profile.", s.profiles)))
	total := regexp.MustCompile(`(?m)^summary: (\d+)`).FindSubmatch(profile)
	if total == nil {
		b.Fatalf("callgrind wrote no total, perhaps because redis-server has no symbols: %v", err)
	}
	count, _ := strconv.ParseFloat(string(total[1]), 64)
	return count
}
