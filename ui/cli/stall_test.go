package cli

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// longestStall runs do, and returns the longest time in which this process got no reply from a server meanwhile.
func longestStall(ctx context.Context, server *redis.Client, do func()) time.Duration {
	probing, stop := context.WithCancel(ctx)
	defer stop()
	result := make(chan time.Duration, 1)
	last := time.Now()
	go func() {
		var longest time.Duration
		for range time.Tick(10 * time.Millisecond) {
			server.Ping(ctx)
			longest = max(longest, time.Since(last))
			last = time.Now()
			if probing.Err() != nil {
				break
			}
		}
		result <- longest
	}()
	do()
	stop()
	return <-result
}
