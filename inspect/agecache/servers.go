package agecache

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"dlock/lockcore/node"
)

// A forwarded port leads to one server today and to another tomorrow. Each of them has its own files.

const (
	// serversFile lists the servers that a deployment's addresses have led to, the latest first.
	serversFile = "servers"
	maxServers  = 32
	// uptimeSlack is the error of a start that is computed from an uptime.
	uptimeSlack = time.Second
)

type knownServer struct {
	// Number tells its files from those of the others. 0 also has the files of runs that identify no server.
	Number int                  `json:"number"`
	Nodes  map[string]knownNode `json:"nodes"` // by address
}

// knownNode is a [node.Identity] in hashes, since servers choose its texts.
type knownNode struct {
	IDs     []string  `json:"ids"` // of its run and its replication histories
	Setup   string    `json:"setup"`
	Started time.Time `json:"started"`
	Seen    time.Time `json:"seen"`
}

func knownNodeOf(id node.Identity, now time.Time) knownNode {
	hash := func(s string) string { return fmt.Sprintf("%016x", xxhash.Sum64String(s)) }
	n := knownNode{IDs: []string{hash(id.Run)}, Setup: hash(id.Setup), Started: now.Add(-id.Uptime), Seen: now}
	for _, history := range id.Histories {
		n.IDs = append(n.IDs, hash(history))
	}
	return n
}

// continues reports whether n is the same process as was, or has replicated the same data.
func (n knownNode) continues(was knownNode) bool {
	return slices.ContainsFunc(n.IDs, func(id string) bool { return slices.Contains(was.IDs, id) })
}

// mayBeRestartOf rules out a server that is set up differently, or that ran at the same time as was.
func (n knownNode) mayBeRestartOf(was knownNode) bool {
	return n.Setup == was.Setup && n.Started.After(was.Seen.Add(-uptimeSlack))
}

// indexOfServer finds the server that these nodes are, or returns -1. Proof goes before a possible restart.
func indexOfServer(known []knownServer, nodes map[string]knownNode) int {
	restarted := -1
	for i, server := range known {
		possible := true
		for addr, n := range nodes {
			was, seen := server.Nodes[addr]
			if n.continues(was) {
				return i
			}
			possible = possible && (!seen || n.mayBeRestartOf(was))
		}
		if possible && restarted < 0 {
			restarted = i
		}
	}
	return restarted
}

func (c *Cache) knownServers() (known []knownServer) {
	if !readJSON(c.serversFile, &known) {
		return nil
	}
	return known
}

// Follow switches to the files of the server that has given these identities, by address.
func (c *Cache) Follow(identities map[string]node.Identity) {
	nodes := make(map[string]knownNode)
	for addr, id := range identities {
		nodes[addr] = knownNodeOf(id, c.now())
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.knownServers()
	server := knownServer{Nodes: make(map[string]knownNode)}
	for _, other := range known {
		server.Number = max(server.Number, other.Number+1)
	}
	if i := indexOfServer(known, nodes); i >= 0 {
		server.Number = known[i].Number
		maps.Copy(server.Nodes, known[i].Nodes)
		known = slices.Delete(known, i, i+1)
	}
	maps.Copy(server.Nodes, nodes)

	known = slices.Insert(known[:min(len(known), maxServers-1)], 0, server)
	// Save reports an unwritable folder.
	_ = replaceFile(c.serversFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(known) })
	if server.Number != c.server {
		_ = c.save() // likewise
		c.open(server.Number)
	}
}

// MarkUnidentified says that a forwarded port leads to a server without an identity, so the file may be
// another server's. It then neither gives nor stores [Cache.YoungSince]: a young lock there would make
// a stuck one here look healthy.
func (c *Cache) MarkUnidentified() { c.unidentified.Store(true) }

// Server changes when [Cache.Follow] switches to another server.
func (c *Cache) Server() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.server
}
