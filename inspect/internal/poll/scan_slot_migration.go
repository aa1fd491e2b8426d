package poll

import (
	"context"
	"maps"
	"slices"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/inspect/store"
)

// A key that moves between the servers of a cluster during a scan can be missed by both. It is
// found if the destination is scanned after the source's scan has ended, so each server is asked
// after its scan which slots have departed, and their destinations are scanned again.

const (
	// maxRescans is how often a Look or Stream scans the destinations of moved slots again, if slots keep moving.
	maxRescans = 2
	// slotCheckEvery is how often a Watch asks a shard which of its hash slots have moved away. A shard to which a slot
	// is moving is asked after each scan instead.
	slotCheckEvery = 10 * time.Second
)

type shard interface {
	// Departed returns those of the slots that have moved or are moving, with the address of
	// the destination.
	Departed(ctx context.Context, slots []int) (map[int]string, error)
}

// migration describes a hash slot that has moved or is moving to another shard, so that the scans may have missed some
// of its keys.
type migration struct {
	to    string    // the address of the server that has to be scanned
	since time.Time // the destination's scan must begin after this time to find all keys
	// asOf is the start of the last scan that saw all keys of the slot, before they began to move. It is zero if there
	// was no such scan.
	asOf time.Time
}

// slotCheck asks a shard, after its scan, which of its slots have moved. departed is the reply, and nil after an
// error.
type slotCheck struct {
	slots    []int
	departed map[int]string
}

// newSlotCheck prepares the question "which of these hash slots have moved away?" for a member. The member's next job
// asks it, but only if that job completes the scan. The result is nil if there is no need to ask, as outside a cluster.
func (in *inspection) newSlotCheck(m *member, now time.Time) *slotCheck {
	isPattern := func(glob string) bool {
		_, exact := dialect.GlobName(glob)
		return !exact
	}
	if _, ok := m.server.(shard); !ok || !in.layout.Sharded() || !slices.ContainsFunc(in.match, isPattern) {
		return nil // a key that is named in full needs no scan, and its reads follow redirections
	}
	check := new(slotCheck)
	for slot, move := range in.migrations {
		if move.to == m.status.Addr {
			check.slots = append(check.slots, slot)
		}
	}
	if len(check.slots) == 0 && now.Sub(m.checked) < slotCheckEvery {
		return nil
	}
	for slot, owner := range in.layout.Owners {
		if int(owner) == m.at && in.migrations[slot].to != m.status.Addr {
			check.slots = append(check.slots, slot)
		}
	}
	return check
}

func (in *inspection) applySlotCheck(m *member, check *slotCheck, now time.Time) {
	began := m.scanned.Began
	if in.purpose == forStream {
		began = m.feedBegan
	}
	m.rescanning = false
	m.unchecked = check.departed == nil
	if m.unchecked {
		return
	}
	for _, slot := range check.slots {
		to, departed := check.departed[slot]
		switch move, moving := in.migrations[slot]; {
		case departed:
			in.expectSlot(slot, to, now, m.checked)
		case !moving:
		case move.to != m.status.Addr: // the slot has stayed on m after all, so m must be scanned again
			in.expectSlot(slot, m.status.Addr, now, m.checked)
		case !began.Before(move.since):
			delete(in.migrations, slot)
		}
	}
	m.previous = m.checked
	m.checked = began
}

func (in *inspection) expectSlot(slot int, to string, now, asOf time.Time) {
	move, moving := in.migrations[slot]
	if moving && move.to == to {
		return
	}
	if moving {
		asOf = move.asOf
	}
	in.migrations[slot] = migration{to, now, asOf}
}

// compareSlots adds to in.migrations each hash slot whose owner in newer differs from its owner in the current layout.
func (in *inspection) compareSlots(newer *store.Layout) {
	if in.layout == nil || !in.layout.Sharded() {
		return
	}
	now := in.inspector.now()
	for slot, owner := range newer.Owners {
		was := in.layout.Owners[slot]
		if owner < 0 || was < 0 {
			continue
		}
		if newer.Servers[owner] != in.members[was].server && !in.members[was].launched.IsZero() {
			in.expectSlot(slot, newer.Servers[owner].Describe().Addr, now, in.members[was].previous)
		}
	}
}

// needsRescan reports whether a member must be scanned again, because a hash slot has moved to it before any scan had
// seen all of the slot's keys.
func (in *inspection) needsRescan(m *member) bool {
	for _, move := range in.migrations {
		if move.to == m.status.Addr && move.asOf.IsZero() {
			return true
		}
	}
	return false
}

// rescan calls scan for the destinations of slots that moved during a Look or Stream.
func (in *inspection) rescan(ctx context.Context, scan func([]*member) error) error {
	if !in.layout.Sharded() || !slices.ContainsFunc(in.members, func(m *member) bool { return !m.checked.IsZero() }) {
		return nil
	}

	// A new slot map shows the moved slots even if the user may not run the commands of a slot check.
	var reachable []string
	for _, m := range in.members {
		if m.answers() {
			reachable = append(reachable, m.status.Addr)
		}
	}
	in.inspector.deployment.LookUp(ctx, reachable)
	known := maps.Clone(in.migrations)
	in.compareSlots(in.inspector.deployment.Layout())
	maps.Copy(in.migrations, known) // what the slot checks have found takes precedence over the slot map
	for range maxRescans {
		again := slices.DeleteFunc(slices.Clone(in.members), func(m *member) bool {
			return !m.answers() || m.scanned.Cut || !in.needsRescan(m)
		})
		if len(again) == 0 || ctx.Err() != nil {
			break
		}
		if err := scan(again); err != nil {
			return err
		}
	}
	return nil
}

// showMigrations marks a snapshot as incomplete where a migration may have hidden locks.
func (in *inspection) showMigrations(s *judge.Snapshot) {
	mark := func(n int, why string) {
		if n >= 0 && s.Target.Nodes[n].Partial == "" {
			s.Target.Nodes[n].Partial = why
			s.Complete = false
		}
	}
	scanned := make(map[string]bool)
	for n, m := range in.members {
		scanned[m.status.Addr] = true
		if m.unchecked && m.answers() {
			mark(n, "did not report its slots after the scan, so locks may be missing")
		}
	}
	for slot, move := range in.migrations {
		isOldest := s.Scan.AsOf.IsZero() || move.asOf.Before(s.Scan.AsOf)
		owner := int(in.layout.Owners[slot])
		switch {
		case !scanned[move.to]:
			mark(owner, "has slots migrating to a server that was not scanned, so locks may be missing")
		case move.asOf.IsZero():
			mark(owner, "has slots that were migrating during the scan, so locks may be missing")
		case in.purpose == forWatch && s.At.Sub(move.asOf) > 2*s.Interval && isOldest:
			s.Scan.AsOf = move.asOf
		}
	}
}
