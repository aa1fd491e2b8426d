package lockcore_test

import (
	"context"
	"log"
	"os"
	"strings"

	"github.com/redis/go-redis/v9"

	"dlock/lockcore"
)

func ExampleFromClient() {
	client := redis.NewClient(&redis.Options{Addr: os.Getenv("REDIS_ADDR")})
	defer client.Close()
	locker, err := lockcore.FromClient(client)
	if err != nil {
		log.Print(err)
		return
	}
	defer locker.Close() // leaves the client open

	err = locker.Do(context.Background(), "invoices", func(ctx context.Context, _ int64) error {
		return client.Incr(ctx, "invoices:sent").Err()
	})
	if err != nil {
		log.Print(err)
	}
}

func ExampleFromClients() {
	var clients []*redis.Client
	for addr := range strings.FieldsSeq(os.Getenv("REDIS_ADDRS")) {
		clients = append(clients, redis.NewClient(&redis.Options{Addr: addr}))
	}
	locker, err := lockcore.FromClients(clients)
	if err != nil {
		log.Fatal(err)
	}
	defer locker.Close()
	log.Printf("%d of %d servers must agree", locker.Quorum(), len(clients))
}
