package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"dlock/lockcore"
)

func exampleLocker() (locker *lockcore.Locker, done func()) {
	nodes, stop := exampleNodes()
	locker, err := lockcore.New(nodes, lockcore.WithOwner("web-1:4711"), lockcore.WithNodeTimeout(2*time.Second))
	if err != nil {
		panic(err)
	}
	return locker, func() {
		_ = locker.Close()
		stop()
	}
}

func ExampleOpen() {
	locker, err := lockcore.Open([]string{"redis://10.0.0.1", "redis://10.0.0.2", "redis://10.0.0.3"})
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = locker.Close() }()
	fmt.Println(locker.Quorum())
}

// An hourly job runs once, although the second host's clock is late.
func ExampleLocker_Do() {
	locker, done := exampleLocker()
	defer done()
	for range 2 {
		err := locker.Do(context.Background(), "report", func(context.Context, int64) error {
			fmt.Println("reporting")
			return nil
		}, lockcore.WithoutWait(), lockcore.WithMinHold(5*time.Minute))
		if errors.Is(err, lockcore.ErrNotAcquired) {
			fmt.Println("another host has this tick")
		} else if err != nil {
			fmt.Println(err)
		}
	}
	// Output:
	// reporting
	// another host has this tick
}

func ExampleLocker_DoAll() {
	locker, done := exampleLocker()
	defer done()
	from, to := "account:7", "account:3"
	err := locker.DoAll(context.Background(), []string{from, to}, func(_ context.Context, fences map[string]int64) error {
		fmt.Println(fences[from] > 0, fences[to] > 0)
		return nil
	})
	fmt.Println(err)
	// Output:
	// true true
	// <nil>
}

func ExampleLocker_Holder() {
	locker, done := exampleLocker()
	defer done()
	ctx := context.Background()
	if _, err := locker.Acquire(ctx, "report"); err != nil {
		panic(err)
	}
	holding, err := locker.Holder(ctx, "report")
	fmt.Println(holding.Held, holding.Owner, err)
	// Output: true web-1:4711 <nil>
}

func ExampleLocker_Lead() {
	locker, done := exampleLocker()
	defer done()
	ctx, shutDown := context.WithCancel(context.Background())
	defer shutDown()
	err := locker.Lead(ctx, "leader:scheduler", func(ctx context.Context, _ int64) error {
		fmt.Println("leading")
		shutDown() // as a signal would
		<-ctx.Done()
		return ctx.Err()
	})
	fmt.Println(err)
	// Output:
	// leading
	// context canceled
}
