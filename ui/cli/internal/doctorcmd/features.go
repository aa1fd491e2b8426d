package doctorcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/lockcore/node"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/output"
	"dlock/ui/internal/text"
)

// availability is whether a node allows a feature, as doctor prints it.
type availability string

const (
	available availability = "available"
	removed   availability = "removed" // no ACL rule can bring it back
	denied    availability = "denied"
	off       availability = "off"
	unchecked availability = "unknown"
)

// feature is an optional part of Redis on one node.
type feature struct {
	Node    string       `json:"node"`
	Name    string       `json:"name"`
	State   availability `json:"state"`
	Without string       `json:"without"`
}

const notifications = "keyspace notifications"

// optional lists the features, with a command that needs each and what is lost without it.
// Nothing may follow MONITOR on its connection. RESET would end the transaction, so it gets its own.
var optional = []struct{ name, command, without string }{
	{"INFO", "INFO", "no findings about memory, restarts or replicas, no tracking, and no samples; " +
		"dlock's own lock is not protected after a failover or a restart from a snapshot, and an empty restart can stop its holders"},
	{"CONFIG", "CONFIG GET save", "snapshot and replica settings are not checked"},
	{"OBJECT", "OBJECT IDLETIME", "no likely waiters, and less evidence of a lock's age"},
	{"CLIENT TRACKING", "CLIENT TRACKING OFF", "among many keys, locks that are shorter than a scan can be missed"},
	{"WAIT", "WAIT 0 1", "no tracking, notifications or samples"},
	{notifications, "PUNSUBSCRIBE", "how a hold ended is inferred from its TTL. They need the flags Kgxe in the setting notify-keyspace-events"},
	{"SUBSCRIBE", "SUBSCRIBE dlock:sample", "no samples, even if MONITOR is available. They need the channel dlock:sample"},
	{"MONITOR", "MONITOR", "no addresses of holders and waiters; dlock who --for reports what polling shows"},
	{"RESET", "", "samples need dlock who --force, and Redis 6.2 or later"},
}

// forSamples are the last features of the list, which are not checked if the settings rule out samples.
var forSamples = []string{"SUBSCRIBE", "MONITOR", "RESET"}

// primaryOnly are the features that a replica queues in a transaction, although it rejects WAIT when that
// runs. The others need WAIT to limit their output.
var primaryOnly = []string{"CLIENT TRACKING", "WAIT", notifications, "MONITOR"}

// checkFeatures finds out what each node that is up allows, without running any of it but RESET.
// It also returns an error for each node where that failed.
func checkFeatures(
	ctx context.Context, f *cmdutil.Factory, in cmdutil.Inspector, t inspect.Target,
) ([]feature, []error) {
	c, ok := in.(*cmdutil.Connection)
	if !ok || len(c.Nodes) == 0 {
		return nil, nil
	}

	found := make([][]feature, len(t.Nodes))
	failures := make([]error, len(t.Nodes))
	var checks sync.WaitGroup
	for i, status := range t.Nodes {
		server, err := serverOf(c, i, status)
		if status.Up() && err == nil {
			checks.Go(func() { found[i], failures[i] = featuresOf(ctx, f, server, status) })
		}
	}
	checks.Wait()
	return slices.Concat(found...), slices.DeleteFunc(failures, func(err error) bool { return err == nil })
}

func featuresOf(
	ctx context.Context, f *cmdutil.Factory, server *node.Node, status inspect.NodeStatus,
) (all []feature, err error) {
	var commands [][]string
	for _, o := range optional {
		if command := strings.Fields(o.command); o.name == "OBJECT" {
			commands = append(commands, append(command, f.Settings.Prefix()))
		} else if len(command) > 0 && (!slices.Contains(forSamples, o.name) || f.WhyNoMonitor() == "") {
			commands = append(commands, command)
		}
	}

	rejections, err := server.Rejections(ctx, commands...)
	if err != nil {
		return nil, notChecked(status.Name, err)
	}
	if f.WhyNoMonitor() == "" {
		rejections = append(rejections, server.CheckReset(ctx))
	}

	for i, err := range rejections {
		state := available
		switch kind := node.Classify(err); {
		case kind == node.Forbidden:
			state = denied
		case kind == node.Refused:
			state = removed
		case err != nil:
			state = unchecked
		case status.State == inspect.NodeReplica && slices.Contains(primaryOnly, optional[i].name):
			state = off
		case optional[i].name == notifications:
			state = notificationState(ctx, server)
		}
		all = append(all, feature{status.Name, optional[i].name, state, optional[i].without})
	}
	return all, nil
}

// notChecked says why a node's features are unknown. The check needs a connection of its own, which can fail too.
func notChecked(name string, err error) error {
	if node.Classify(err).Transient() {
		return fmt.Errorf("not checked on %s: %s", name, node.Explain(err))
	}
	return fmt.Errorf("not checked on %s (the check needs HELLO and MULTI): %w", name, err)
}

func notificationState(ctx context.Context, server *node.Node) availability {
	const name = "notify-keyspace-events"
	switch flags, known := server.Client().ConfigGet(ctx, name).Val()[name]; {
	case !known:
		return unchecked
	case strings.ContainsAny(flags, "KE") && strings.ContainsAny(flags, "Agxe"):
		return available
	}
	return off
}

// writeFeatures has a row for each feature and state. One last row has all that is available.
func writeFeatures(pg *output.Page, features []feature, failures []error) {
	if len(features)+len(failures) > 0 {
		pg.Line("\nOptional features")
	}
	for _, err := range failures {
		pg.Paragraph(2, text.Clean(err.Error()))
	}
	writeFeatureRows(pg, features, removed, denied, off, unchecked)
	writeAvailable(pg, features)
}

// writeAvailable lists the features that all checked nodes have.
func writeAvailable(pg *output.Page, features []feature) {
	var names, nodes []string
	for _, f := range features {
		isLacking := func(other feature) bool { return other.Name == f.Name && other.State != available }
		if !slices.Contains(names, f.Name) && !slices.ContainsFunc(features, isLacking) {
			names = append(names, f.Name)
		}
		nodes = append(nodes, f.Node)
	}
	if len(names) > 0 {
		where := strings.Join(slices.Compact(nodes), " ")
		pg.Paragraph(2, text.Clean("available on "+where+": "+strings.Join(names, ", ")))
	}
}

func writeFeatureRows(pg *output.Page, features []feature, states ...availability) {
	for _, o := range optional {
		for _, state := range states {
			var nodes []string
			for _, f := range features {
				if f.Name == o.name && f.State == state {
					nodes = append(nodes, f.Node)
				}
			}
			message := o.name + ": " + string(state) + " on " + strings.Join(nodes, " ")
			if state != available {
				message += ". Without: " + o.without + "."
			}
			if state == removed && o.name == "CONFIG" {
				message += " That is usual on managed Redis: change settings in the provider's console or parameter group."
			}
			if state == off && o.name == "WAIT" {
				message += " A replica rejects it: connect to the primary."
			}
			if len(nodes) > 0 {
				pg.Paragraph(2, text.Clean(message))
			}
		}
	}
}
