// Package rig holds the state that the lock core and locktest share, so that the lock core
// need neither import locktest nor export anything for it.
package rig

import (
	"strconv"
	"sync"
	"time"
)

// Patience takes the place of the default timeouts on the nodes of locktest. Those nodes
// share their processors with the tests, and a busy machine would look like a dead node.
const Patience = 3 * time.Second

var nodes sync.Map // by address; empty in a program that does not call locktest.Start

// AddNode records that a node of locktest has this address.
func AddNode(addr string) { nodes.Store(addr, nil) }

// RemoveNode undoes AddNode.
func RemoveNode(addr string) { nodes.Delete(addr) }

// HasNode reports whether a node of locktest in this process has the address.
func HasNode(addr string) bool {
	_, ok := nodes.Load(addr)
	return ok
}

// server is a process and its TCP port, as INFO shows them.
type server struct{ port, pid string }

var firstServers sync.Map // by server; empty in a program that starts no redis-server

// AddFirstServer records that this program has started a process on a port that it has just reserved.
// That server has had no predecessor, whose locks it could have lost. The result undoes the call.
func AddFirstServer(port, pid int) (remove func()) {
	s := server{strconv.Itoa(port), strconv.Itoa(pid)}
	firstServers.Store(s, nil)
	return func() { firstServers.Delete(s) }
}

// IsFirstServer reports whether AddFirstServer has recorded a server. A restart changes the process ID.
func IsFirstServer(port, pid string) bool {
	_, ok := firstServers.Load(server{port, pid})
	return ok
}

var (
	scriptsMu sync.Mutex
	scripts   []func() (hash, source string)
)

// RegisterScript records a script of the lock core. Only Scripts calls load.
func RegisterScript(load func() (hash, source string)) {
	scriptsMu.Lock()
	defer scriptsMu.Unlock()
	scripts = append(scripts, load)
}

// Scripts returns the sources of the lock core's scripts by their SHA-1.
func Scripts() map[string]string {
	scriptsMu.Lock()
	defer scriptsMu.Unlock()
	all := make(map[string]string)
	for _, load := range scripts {
		hash, source := load()
		all[hash] = source
	}
	return all
}
