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
// # Files
//
// The name of a file begins with its topic. Start with [Open] in node.go.
//
//   - node: the [Node] and its options, and further nodes for the same deployment.
//   - url: the URLs that dlock accepts, also as other tools write them.
//   - dial, tls: how a connection is opened, directly or through a tunnel.
//   - reconnect: how a node connects again. It has the TLS dialer and its probe, overlapping dials, and the
//     connections after a primary's demotion.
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
