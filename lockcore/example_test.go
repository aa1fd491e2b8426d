package lockcore_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dlock/demo/lab"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

// Three independent nodes; in production their URLs come from configuration.
func exampleNodes() (nodes []*node.Node, done func()) {
	l, err := lab.Start(context.Background(), lab.Config{Nodes: 3})
	if err != nil {
		panic(err)
	}
	nodes, err = node.OpenAll(l.URLs(), node.Options{Timeout: 10 * time.Second, DialTimeout: 10 * time.Second})
	if err != nil {
		panic(err)
	}
	return nodes, func() {
		node.CloseAll(nodes)
		l.Close()
	}
}

func Example() {
	nodes, done := exampleNodes()
	defer done()

	locker, err := lockcore.New(nodes, lockcore.WithTTL(10*time.Second), lockcore.WithNodeTimeout(2*time.Second))
	if err != nil {
		panic(err)
	}
	defer locker.Close()

	ctx := context.Background()
	lock, err := locker.Acquire(ctx, "orders:42")
	if err != nil {
		panic(err)
	}
	fmt.Println(lock.Key(), lock.Valid(), lock.Fence() > 0)
	err = lock.Release(ctx)
	fmt.Println("released:", err == nil, lock.Valid())
	// Output:
	// lock:orders:42 true true
	// released: true false
}

// Who holds a lock that is not to be had is part of the error.
func ExampleLocker_TryAcquire() {
	nodes, done := exampleNodes()
	defer done()
	ctx := context.Background()

	one, _ := lockcore.New(nodes, lockcore.WithOwner("web-1:4711"), lockcore.WithNodeTimeout(2*time.Second))
	defer one.Close()
	lock, err := one.TryAcquire(ctx, "nightly-report")
	if err != nil {
		panic(err)
	}
	defer lock.Release(ctx)

	two, _ := lockcore.New(nodes, lockcore.WithOwner("web-2:815"), lockcore.WithNodeTimeout(2*time.Second))
	defer two.Close()
	_, err = two.TryAcquire(ctx, "nightly-report")
	var held *lockcore.NotAcquiredError
	if errors.As(err, &held) {
		fmt.Println("held by", held.Owner)
	}
	// Output: held by web-1:4711
}

// Work for a request gets a context that ends with the request and with the lock.
func ExampleLock_Within() {
	nodes, done := exampleNodes()
	defer done()
	locker, _ := lockcore.New(nodes, lockcore.WithNodeTimeout(2*time.Second))
	defer func() { _ = locker.Close() }()

	request, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	lock, err := locker.Acquire(request, "orders:42")
	if err != nil {
		panic(err)
	}
	work := lock.Within(request)
	_, limited := work.Deadline()
	fmt.Println("has the deadline of the request:", limited)
	_ = lock.Release(request)
	fmt.Println(context.Cause(work))
	// Output:
	// has the deadline of the request: true
	// lock released
}

// Work that outlives the request gets the lock's context, which ends when the lock
// does.
func ExampleLock_Context() {
	nodes, done := exampleNodes()
	defer done()
	locker, _ := lockcore.New(nodes, lockcore.WithTTL(300*time.Millisecond), lockcore.WithNodeTimeout(250*time.Millisecond), lockcore.WithWatchdog(false))
	defer locker.Close()
	lock, err := locker.Acquire(context.Background(), "slow-job")
	if err != nil {
		panic(err)
	}
	<-lock.Context().Done() // nobody renews it
	fmt.Println(errors.Is(lock.Err(), lockcore.ErrLost))
	// Output: true
}

// A lock passes from one process to another, and is never free in between.
func ExampleLock_Detach() {
	nodes, done := exampleNodes()
	defer done()
	ctx := context.Background()
	sender, _ := lockcore.New(nodes, lockcore.WithNodeTimeout(2*time.Second))
	defer sender.Close()
	receiver, _ := lockcore.New(nodes, lockcore.WithNodeTimeout(2*time.Second))
	defer receiver.Close()

	lock, err := sender.Acquire(ctx, "export:7")
	if err != nil {
		panic(err)
	}
	defer func() { _ = lock.Release(ctx) }() // does nothing after Detach
	if err := lock.Detach(); err != nil {
		panic(err) // the lock was lost
	}

	// These travel with the job, and must arrive within lock.Remaining().
	tokenText := lock.Token().String()
	fence := lock.Fence()

	token, _ := lockcore.ParseToken(tokenText)
	attached, err := receiver.Attach(ctx, "export:7", token, fence)
	if err != nil {
		panic(err)
	}
	fmt.Println("sender:", lock.Err())
	fmt.Println("receiver:", attached.Valid(), attached.Release(ctx))
	// Output:
	// sender: lock detached
	// receiver: true <nil>
}
