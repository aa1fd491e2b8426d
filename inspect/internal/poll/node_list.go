package poll

import (
	"context"
	"slices"

	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// memberList lists the servers of an inspection, and maps keys to them.
type memberList struct {
	layout   *store.Layout
	members  []*member // one per server of the layout, in its order
	noServer []*member // a placeholder for keys whose slot has no server
}

// followServers adopts the deployment's current layout (primaries and shards), and starts a new lookup when one is due.
// It waits for the lookup only while no server has replied or failed yet; later lookups run in the background.
func (w *watch) followServers(ctx context.Context) {
	i := w.inspector
	d := i.deployment
	due := d.Due(w.urgent)
	w.urgent = false
	if !due {
		w.adopt(d.Layout())
		return
	}

	first := true
	var reachable []string
	for _, m := range w.members {
		first = first && m.status.State == judge.NodePending
		if m.answers() {
			reachable = append(reachable, m.status.Addr)
		}
	}
	if first {
		d.LookUp(ctx, nil)
	} else {
		go func() {
			if d.LookUp(ctx, reachable) {
				store.Signal(i.nudge)
			}
		}()
	}
	w.adopt(d.Layout())
}

// adopt makes the list of members match the servers of l. A server that was already in the list keeps its member, and
// so its state.
func (in *inspection) adopt(l *store.Layout) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.layout == l {
		return
	}
	in.compareSlots(l)
	old := in.memberList
	in.layout = l
	in.members = nil
	for n, server := range l.Servers {
		m := old.at(server)
		if m == nil {
			d := server.Describe()
			m = &member{
				server: server,
				status: judge.NodeStatus{
					Name:  d.Name,
					Addr:  d.Addr,
					State: judge.NodePending,
					Since: in.inspector.now(),
					Error: "not queried yet",
				},
			}
			if at := slices.IndexFunc(old.members, func(m *member) bool { return m.status.Name == d.Name }); at >= 0 {
				m.replace(old.members[at])
			}
			if m.moved != "" { // after a planned failover too, the new primary may lack locks
				in.history.Away(d.Name, m.status.Since)
			}
		}
		m.at = n
		in.members = append(in.members, m)
	}

	for _, m := range old.members {
		if m.notices != nil && in.at(m.server) == nil {
			m.unlisten()
		}
	}
	in.keyCounts = keyCounts{locks: make([]int, len(in.members)), denied: make([]int, len(in.members))}
	for _, k := range in.known {
		k.counted = 0
	}
}

// replace makes m the replacement of another server, as after a failover. The old server's samples stay in the table,
// since they are the best guess at what the new server has.
func (m *member) replace(before *member) {
	if before.server.Describe().Missing {
		// The old member was only a placeholder for a server that could not be found, so this is no failover.
		m.status.State = before.status.State
		m.status.Since = before.status.Since
		m.status.Error = before.status.Error
		return
	}
	m.moved = before.status.Addr
	m.was = before.status.State
	m.survival = survival{resumed: m.status.Since, before: before.run}
}

// at returns the member whose server is s, or nil if there is none.
func (r *memberList) at(s store.Server) *member {
	for _, m := range r.members {
		if m.server == s {
			return m
		}
	}
	return nil
}

// voters returns the members that are queried for a key: all, or in a cluster the slot's owner. base is the index of
// the first voter in r.members, or -1 if the slot has no owner.
func (r *memberList) voters(key string) (base int, voters []*member) {
	if !r.layout.Sharded() {
		return 0, r.members
	}
	o := r.layout.Owner(key)
	if o < 0 {
		return -1, r.noServer
	}
	return o, r.members[o : o+1]
}

// place returns a member's index among the voters of a key, or -1.
func (r *memberList) place(m *member, key string) int {
	if !r.layout.Sharded() {
		return m.at
	}
	if o := r.layout.Owner(key); o >= 0 && r.members[o] == m {
		return 0
	}
	return -1
}

// shares distributes keys to the members, and is indexed like r.members. In a cluster each member gets the keys of its
// own slots; otherwise each gets all keys.
func (r *memberList) shares(keys []*knownKey) [][]*knownKey {
	if !r.layout.Sharded() {
		return slices.Repeat([][]*knownKey{keys}, len(r.members))
	}
	out := make([][]*knownKey, len(r.members))
	for _, k := range keys {
		if o := r.layout.Owner(k.key); o >= 0 {
			out[o] = append(out[o], k)
		}
	}
	return out
}

func (r *memberList) up() int {
	up := 0
	for _, m := range r.members {
		if m.answers() {
			up++
		}
	}
	return up
}

// sorter returns the function for the field Sort of a [store.Find], which gets the key names that m's scan has found.
// It returns the names that belong to another shard as others, and passes the rest to ask, which decides what to read.
func (r *memberList) sorter(
	m *member, ask func(*member, []string) []store.Question,
) func([]string) ([]store.Question, []string) {
	l := r.layout
	return func(names []string) (about []store.Question, others []string) {
		if l.Sharded() {
			names = slices.DeleteFunc(names, func(name string) bool {
				o := l.Owner(name)
				foreign := o >= 0 && l.Servers[o] != m.server
				if foreign {
					others = append(others, name)
				}
				return foreign
			})
		}
		return ask(m, names), others
	}
}
