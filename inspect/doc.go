// Package inspect looks at locks that live in Redis, judges them, explains
// them and, when a person asks for it, releases them.
//
// It is the door: [New] opens an [Inspector], which makes each [Snapshot] and carries out
// each [Plan]. The work is done in the packages below, see docs/internals/architecture.md: poll says
// what a Watch asks when, redis what is sent to a server and what never is, judge what the
// answers mean.
//
// The examples show how to list the locks ([Inspector.Look]), watch them ([Inspector.Watch]) and release
// one ([PlanRelease]). In short:
//
//	nodes, err := node.OpenAll([]string{"redis://localhost:6379"}, node.Options{})
//	if err != nil {
//		return err
//	}
//	defer node.CloseAll(nodes)
//	snapshot, err := inspect.New(nodes, inspect.Config{}).Look(ctx)
//
// # What a lock is
//
// Package dialect knows how libraries write their locks; the inspector reads what
// a dialect needs, within bounds of number and bytes, and judges what it says.
// A lock may be a string, a hash, a set, a list or a sorted set, have one holder
// or several, consist of several keys, and have companions: queues, counters and
// signals that stand beside it. Companions and further keys are folded into
// their lock's row if their type fits their name. A queue that stands there
// without its lock for longer than a hand-over takes is a row of its own that is
// no lock ([Lock.Companion]).
//
// # Honesty
//
// A node that does not answer is unreachable, never free. A number that is
// not known is a zero [Maybe], never 0. A duration that is only a lower bound
// says so (Lock.HeldIsMinimum). Identity is (database, key bytes, token);
// never a row number, never the displayed text.
//
// Strings in these types that came from Redis (keys, tokens, owners, error
// texts) are raw bytes. They must go through the cleaner of package ui/internal/text
// before they reach a terminal.
package inspect
