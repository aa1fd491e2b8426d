package inspect_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/lockcore/node"
)

// exampleNodes starts three nodes, on which another program holds lock:orders:42.
// A real program passes its own URLs to [node.OpenAll].
func exampleNodes() (nodes []*node.Node, done func()) {
	ctx := context.Background()
	servers, err := lab.Start(ctx, lab.Config{Nodes: 3})
	if err != nil {
		panic(err)
	}
	nodes, err = node.OpenAll(servers.URLs(), node.Options{Timeout: time.Minute, DialTimeout: time.Minute})
	if err != nil {
		panic(err)
	}
	for _, n := range nodes {
		err := n.Client().SetNX(ctx, "lock:orders:42", "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", time.Hour).Err()
		if err != nil {
			panic(err)
		}
	}
	return nodes, func() {
		node.CloseAll(nodes)
		servers.Close()
	}
}

// The method Look scans lock:* once. Config.Match selects other keys.
func Example_list() {
	nodes, done := exampleNodes()
	defer done()

	snapshot, err := inspect.New(nodes, inspect.Config{}).Look(context.Background())
	if err != nil {
		panic(err)
	}
	if !snapshot.Complete {
		fmt.Println("some locks may be missing")
	}
	for _, lock := range snapshot.Locks {
		// Keys and tokens are raw bytes from the servers, so quote them.
		fmt.Printf("%q is %s on %d of %d nodes\n", lock.ID.Key, lock.State, lock.Votes.Agree, lock.Votes.Of)
		for _, owner := range lock.Owners {
			fmt.Printf("token %q\n", owner.Token)
		}
	}
	// Output:
	// "lock:orders:42" is held on 3 of 3 nodes
	// token "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
}

// The method Watch delivers snapshots until its context ends. This example stops at the first lock that is held.
func Example_watch() {
	nodes, done := exampleNodes()
	defer done()

	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	var held string
	err := inspect.New(nodes, inspect.Config{}).Watch(ctx, func(snapshot inspect.Snapshot) {
		for _, lock := range snapshot.Locks {
			if lock.State == inspect.Held {
				held = lock.ID.Key
				stop()
			}
		}
	})
	if err != nil && !errors.Is(err, context.Canceled) {
		panic(err)
	}
	fmt.Printf("%q is held\n", held)
	// Output: "lock:orders:42" is held
}

// A plan removes only the token that was read, so a holder with another token is spared.
// A release does not stop the holder's process.
func Example_release() {
	nodes, done := exampleNodes()
	defer done()

	ctx := context.Background()
	inspector := inspect.New(nodes, inspect.Config{})
	snapshot, err := inspector.Get(ctx, "lock:orders:42")
	if err != nil {
		panic(err)
	}
	for _, lock := range snapshot.Locks {
		for _, owner := range lock.Owners {
			plan, err := inspect.PlanRelease(*lock, owner.Token)
			if err != nil {
				panic(err)
			}
			const dryRun = false
			result := inspector.Execute(ctx, plan, dryRun)
			fmt.Printf("%q: %s, free: %t\n", lock.ID.Key, result.Outcome, result.Freed)
		}
	}
	// Output: "lock:orders:42": released, free: true
}
