// Package node turns a URL into a named, connected Redis node. It is the one
// place that knows URLs, credentials, timeouts, what go-redis must be told so
// that a hanging server cannot hold its caller, and how to speak of a failure
// without telling a secret.
// Its Go API may change in any release, except for what the examples of package inspect use.
//
// Opening a node does no I/O: the connection is made by the first command and
// made again by every later one that needs it, so a node that is down when the
// program starts is used as soon as it is up.
//
// # Terms
//
//   - A holder is a program that has at least one valid lease on the node, see [Node.AddLeases]. It must reach a
//     restarted server quickly, before a new client can take its locks, so it reconnects sooner than other programs.
//   - The watch is a connection outside the pool (a [DedicatedConn]) that a Locker of package lockcore keeps open to a
//     single server, to notice a restart at once. It has nothing to do with the command WATCH.
//   - A check-in is a script that a Locker runs first on a new connection. It finds out whether the server has
//     restarted or been replaced, and if so stops the server from granting locks that may still be held.
//   - A setup is the work on a new TLS connection between the TCP connect and the login: the TLS handshake and, after a
//     failure, one PING. A finished setup that no dial waits for is kept as a spare for the next dial.
//   - A probe is an extra connection that sends a TLS ClientHello which every server rejects. The rejection costs the
//     server almost nothing, and its delay shows whether the server has a queue of handshakes.
//   - A stand-in is the watch's connection while it carries the pool's requests, to save a busy server a handshake.
//   - A sample is a short period for which a [Sampler] runs MONITOR.
//   - The program is the application that uses dlock. A borrowed node runs on the program's own go-redis client.
//   - To retire a connection is to let it finish its current request, and then never use it again.
//
// # Files
//
// The name of a file begins with its topic. Start with [Open] in node.go.
//
//   - node: the [Node] and its options, and further nodes for the same deployment.
//   - url: the URLs that dlock accepts, also as other tools write them.
//   - dial, tls: how a connection is opened, directly or through a tunnel.
//   - reconnect: how a node connects again. It has the TLS dialer and its probe, overlapping dials, and the
//     connections after a primary's demotion or a silent drop.
//   - dedicated: connections outside the pool, such as one that has sent WATCH.
//   - driver: the go-redis client, its hooks, and the limits on replies.
//   - borrow: a node on a client that the program already has, see [FromClient].
//   - servers: the single servers behind sentinels or a cluster.
//   - sentinel: what sentinels report about a failover.
//   - cluster: the slot map, the routing of scripts, and whether a server is part of a cluster.
//   - read: reads that keep a key's idle time.
//   - readonly: the commands that a read-only node may send.
//   - monitor: connections on which a server reports commands (MONITOR) or written keys (CLIENT TRACKING).
//   - info: the fields of INFO, and a server's identity.
//   - failure, stage: the kind of an error, the step of connecting at which it occurred, and its text for a user.
//   - secret: passwords that change, and the removal of credentials from a server's replies.
package node
