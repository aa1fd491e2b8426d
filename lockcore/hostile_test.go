package lockcore

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"

	"dlock/lockcore/node"
)

// A server, or what stands in for one, may answer any number. Whoever asks it for
// a lock then gets one or does not, and lives.
func TestNumbersThatNoScriptAnswers(t *testing.T) {
	redis := miniredis.RunT(t)
	redis.Server().SetPreHook(func(peer *server.Peer, cmd string, args ...string) bool {
		if !strings.HasPrefix(strings.ToLower(cmd), "eval") {
			return false
		}
		// What is answered stands in the resource's name.
		peer.WriteBulk(strings.ReplaceAll(strings.TrimPrefix(args[2], DefaultPrefix), "_", " "))
		return true
	})
	n, err := node.Open("redis://"+redis.Addr(), node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	l, err := New([]*node.Node{n}, WithWait(50*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.voters[0].pipeliner.batchSize.Store(1)
	var asking sync.WaitGroup
	for verdict := range 6 {
		for part := range 4 {
			for _, number := range []int64{math.MinInt64, -5, 1 << 40, math.MaxInt64/int64(pollPeriod) + 1, math.MaxInt64} {
				parts := []int64{7, 1000, 0, 10000} // fence, left, ahead, longest
				parts[part] = number
				resource := strings.Trim(fmt.Sprint(verdict, " ", parts), "]")
				resource = strings.NewReplacer("[", "", " ", "_").Replace(resource) + "_x"
				asking.Go(func() {
					if k, err := l.Acquire(context.Background(), resource); err == nil {
						_ = k.Release(context.Background())
					}
				})
			}
		}
	}
	asking.Wait()
}
