package benchmark

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
)

const (
	// tlsCrowd is enough clients that their handshakes queue for seconds.
	tlsCrowd    = 200
	tlsTTL      = 30 * time.Second
	tlsDowntime = 5 * time.Second
	// The weak server runs for a fifth of each throttlePeriod.
	throttlePeriod = 100 * time.Millisecond
)

// tlsServer keeps its data. Only the operator connects without TLS.
func tlsServer(b *testing.B) stage {
	cert, key := labtest.NewAuthority(b).Issue(b, "127.0.0.1", 24*time.Hour)
	file := filepath.Join(b.TempDir(), "server.pem")
	if err := os.WriteFile(file, append(cert, key...), 0o600); err != nil {
		b.Fatal(err)
	}
	addr := labtest.FreeAddr(b)
	_, port, _ := net.SplitHostPort(addr)

	s := oneServer("--appendonly", "yes",
		"--tls-port", port, "--tls-auth-clients", "no", "--tls-cert-file", file, "--tls-key-file", file)(b)
	s.tlsAddr = addr
	s.ttl = tlsTTL
	return s
}

// anyCertificate will do, since the cost of a handshake to the server is the same.
func anyCertificate() *tls.Config { return &tls.Config{InsecureSkipVerify: true} }

// crashAndReturnWeak lets each holder's renewal or watch fail, so that all reconnect at once. The server then has
// at most a fifth of a core, until all leases from before the crash have ended.
func crashAndReturnWeak(ctx context.Context, s stage) error {
	if err := s.primary.Kill(); err != nil {
		return err
	}
	time.Sleep(tlsDowntime)
	if err := s.primary.Restart(ctx, false); err != nil {
		return err
	}

	for range (tlsTTL - tlsDowntime) / throttlePeriod {
		if err := s.primary.Pause(); err != nil {
			return err
		}
		time.Sleep(throttlePeriod * 4 / 5)
		if err := s.primary.Resume(); err != nil {
			return err
		}
		time.Sleep(throttlePeriod / 5)
	}
	return nil
}

// startCrowd adds holders without rivals. Their losses are counted apart, or they would outweigh all other events.
func (w *workload) startCrowd(ctx context.Context, size int, open opener, s stage) error {
	for i := range size {
		client, err := open(s, lockcore.DefaultPrefix)
		if err != nil {
			return err
		}
		w.crowd = append(w.crowd, client)
		hold, err := client.acquire(ctx, fmt.Sprint("crowd:", i))
		if err != nil {
			return err
		}
		w.crowdHolds = append(w.crowdHolds, hold)
		w.running.Go(func() { hold.keep(ctx) })
	}
	return nil
}
