package node

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

func TestNoScriptWaitsForASlotMapWhoseLoadHasPanicked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{"127.0.0.1:1"}})
		defer client.Close()
		loads := 0
		// The hook ends each request, so nothing is dialled.
		client.OnNewNode(func(server *redis.Client) {
			server.AddHook(endingIn(func(context.Context, request) error {
				loads++
				announced := math.MaxInt
				_ = make([]redis.ClusterShard, announced) // as go-redis does for a huge reply
				return nil
			}))
		})
		cluster, err := FromClient(client, ClientOptions{})
		if err != nil {
			t.Fatal(err)
		}
		defer cluster.Close()

		for _, addr := range []string{"127.0.0.1:1", "127.0.0.1:1", "127.0.0.1:2"} {
			server, err := cluster.Server(addr)
			if err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			chooser := clientChooser{server: server}
			chooser.choose(t.Context(), "job")
			if waited := time.Since(began); waited > 0 {
				t.Errorf("a script for %s waited %v", addr, waited)
			}
		}
		if loads != 1 {
			t.Errorf("the slot map was loaded %d times, want once", loads)
		}
	})
}
