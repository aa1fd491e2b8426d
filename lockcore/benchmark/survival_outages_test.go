package benchmark

import (
	"context"
	"errors"
	"net"
	"os/exec"
	"testing"
	"time"

	"dlock/lockcore/node"
)

const (
	// droppingTime is no whole number of seconds, after which the kernel would repeat the holders' first packets.
	droppingTime = 3500 * time.Millisecond
	loadingTime  = 33 * time.Second
	loadingTTL   = time.Minute
	// slowKeys would take longer than loadingTime, at slowKeyDelay µs each.
	slowKeys     = 400
	slowKeyDelay = "100000"
)

// crashSilently restarts the server without data, and drops all packets meanwhile, as a firewall or a load balancer does.
func crashSilently(ctx context.Context, s stage) error {
	if err := s.primary.Kill(); err != nil {
		return err
	}
	if err := dropPackets(ctx, s.primary.Addr(), droppingTime); err != nil {
		return err
	}
	return s.primary.Restart(ctx, true)
}

// dropPackets takes an address with a listener whose queue is full, which needs no privileges.
func dropPackets(ctx context.Context, addr string, d time.Duration) error {
	end := time.Now().Add(d)
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	defer listener.Close()
	if err := shrinkBacklog(listener.(*net.TCPListener)); err != nil {
		return err
	}

	for {
		conn, err := net.DialTimeout("tcp", addr, jobPause)
		if node.Classify(err) == node.TimedOut {
			return sleep(ctx, time.Until(end))
		}
		if err != nil {
			return err
		}
		defer conn.Close()
	}
}

func slowLoadingServer(b *testing.B) stage {
	s := oneServer("--rdbcompression", "no")(b)
	s.ttl = loadingTTL
	return s
}

// saveSlowKeys writes keys that are so large that the server replies to its clients after loading each.
func saveSlowKeys(ctx context.Context, s stage) error {
	const fill = "for i = 1, ARGV[1] do redis.call('SET', 'data:' .. i, string.rep('x', 1100)) end return 0"
	if err := s.operator.Eval(ctx, fill, nil, slowKeys).Err(); err != nil {
		return err
	}
	return save(ctx, s)
}

// crashAndLoadSlowly starts the server itself, since a lab gives up on one that loads for so long. It runs until ctx ends.
func crashAndLoadSlowly(ctx context.Context, s stage) error {
	program := node.InfoField(s.operator.Info(ctx, "server").Val(), "executable")
	dir := s.operator.ConfigGet(ctx, "dir").Val()["dir"]
	host, port, _ := net.SplitHostPort(s.primary.Addr())
	if err := s.primary.Kill(); err != nil {
		return err
	}

	server := exec.CommandContext(ctx, program, "--bind", host, "--port", port, "--dir", dir, "--save", "",
		"--key-load-delay", slowKeyDelay, "--loading-process-events-interval-bytes", "1024")
	if err := server.Start(); err != nil {
		return err
	}
	go func() { _ = server.Wait() }()

	// A busy machine would stretch the delays, so the clock ends them.
	time.Sleep(loadingTime)
	hurry := []any{"config", "set", "key-load-delay", 0, "loading-process-events-interval-bytes", 2 << 20}
	for start := time.Now(); time.Since(start) < (loadingTTL-loadingTime)/2; time.Sleep(jobPause) {
		if s.operator.Do(ctx, hurry...).Err() == nil && s.operator.Ping(ctx).Err() == nil {
			return nil
		}
	}
	return errors.New("the server loaded for longer than a lease lasts; repeat the run")
}
