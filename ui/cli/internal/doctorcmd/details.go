package doctorcmd

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"dlock/inspect"
	"dlock/inspect/evidence"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
)

const readOnlySetting = "replica-read-only"

// serverDetails is what doctor reads of a server beyond the snapshot, so that polling does not pay for it.
type serverDetails struct {
	info     string // the reply to INFO, "" if there is none
	readOnly string // the value of readOnlySetting, "" if unknown
	noTouch  node.NoTouch
}

// readDetails returns an element for each node, and nil for a recording or another store than Redis.
func readDetails(ctx context.Context, in *cmdutil.Connection, t inspect.Target) []serverDetails {
	if in.Nodes == nil || t.Up() == 0 {
		return nil
	}
	details := make([]serverDetails, len(t.Nodes))
	var reads sync.WaitGroup
	for i, status := range t.Nodes {
		server, err := serverOf(in, i, status)
		if err == nil && status.Up() {
			reads.Go(func() { details[i] = detailsOf(ctx, server, status.Denied) })
		}
	}
	reads.Wait()
	return details
}

// detailsOf leaves out the commands that the server has rejected before.
func detailsOf(ctx context.Context, server *node.Node, rejected []string) serverDetails {
	pipe := server.Client().Pipeline()
	info := new(redis.StringCmd)
	if !slices.Contains(rejected, "INFO") {
		info = pipe.Info(ctx)
	}
	setting := new(redis.MapStringStringCmd)
	if !slices.Contains(rejected, "CONFIG") {
		setting = pipe.ConfigGet(ctx, readOnlySetting)
	}
	_, _ = pipe.Exec(ctx) // a command that fails leaves its value unknown
	return serverDetails{info: info.Val(), readOnly: setting.Val()[readOnlySetting], noTouch: server.CheckNoTouch(ctx)}
}

// writableReplicas reports the nodes that accept writes as replicas. That includes primaries, since
// a client leaves a demoted primary only when it replies READONLY.
func writableReplicas(t inspect.Target, details []serverDetails) []inspect.NodeFinding {
	var found []inspect.NodeFinding
	for i, d := range details {
		// Only a replica has the setting in INFO.
		isWritable := d.readOnly == "no" || strings.Contains(d.info, "\nslave_read_only:0")
		// A replica in a cluster redirects writes whatever the setting is.
		inCluster := t.Topology == inspect.Cluster || strings.Contains(d.info, "\ncluster_enabled:1")
		if !isWritable || inCluster {
			continue
		}
		name := t.Nodes[i].Name
		f := inspect.Finding{
			ID:       evidence.FindingWritableReplica,
			Severity: inspect.Low, // a higher one would change the exit code for existing deployments
			Text: name + " has replica-read-only set to no: as a replica, for example after a failover, " +
				"it keeps granting locks to connected clients, which can result in two holders.",
			Advice: "Set replica-read-only yes on the primary and on all of its replicas.",
		}
		found = append(found, inspect.NodeFinding{Finding: f, Nodes: []string{name}})
	}
	return found
}
