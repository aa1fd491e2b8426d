package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/lockcore"
	"dlock/lockcore/node"
)

func TestOpenSlotFindings(t *testing.T) {
	shard := func(name string, moves ...string) serverFacts {
		line := "id-" + name + " 10.0.0." + name[1:] + ":6379@16379,host myself,master - 0 0 1 connected 0-99 "
		return voter(name, func(s *serverFacts) {
			s.facts.openSlots = readOpenSlots("id-far 10.0.0.9:6379@16379 master - 0 0 1 connected 100-200 [7->-id-n1]\n" + line + strings.Join(moves, " ") + "\n")
		})
	}
	for _, c := range []struct {
		what    string
		servers []serverFacts
		want    []string
		says    string
	}{
		{what: "none", servers: []serverFacts{shard("n1"), shard("n2")}},
		{what: "not permitted", servers: []serverFacts{voter("n1"), voter("n2")}},
		{what: "told by both", servers: []serverFacts{shard("n1", "[5->-id-n2]"), shard("n2", "[5-<-id-n1]")},
			want: []string{"open-slot/medium/n1+n2"}, says: "Slot 5 is open, on the way from n1 to n2: "},
		{what: "told by one", servers: []serverFacts{voter("n1"), shard("n2", "[5-<-id-n1]", "[6-<-id-far]")},
			want: []string{"open-slot/medium/n2", "open-slot/medium/n2"}, says: "Slot 6 is open, on the way from 10.0.0.9:6379 to n2: "},
		{what: "to a server that is gone", servers: []serverFacts{shard("n1", "[5->-id-gone]")},
			want: []string{"open-slot/medium/n1"}, says: "from n1 to a server that has left the cluster: "},
		{what: "several", servers: []serverFacts{shard("n1", "[5->-id-n2]", "[7->-id-n2]", "[6->-id-n2]", "[99->-id-n2]"), shard("n2", "[5-<-id-n1]", "[50->-id-n1]")},
			want: []string{"open-slot/medium/n1+n2", "open-slot/medium/n1+n2"}, says: "Slots 5-7 and 99 are open, on the way from n1 to n2: "},
		{what: "a silent server has no findings of old facts", servers: []serverFacts{voter("n1", func(s *serverFacts) {
			s.answers, s.facts.openSlots = false, readOpenSlots("a b:1@2 myself - 0 0 0 connected [5->-c]")
		})}},
	} {
		got := (deploymentFacts{topology: Cluster, quorum: 1, servers: c.servers}).findings(nil, time.Now())
		if !slices.Equal(ids(got), c.want) || len(got) > 0 && !strings.Contains(got[0].Text, c.says) {
			t.Errorf("%s: %q %+v", c.what, ids(got), got)
		}
	}
}

func TestSlotList(t *testing.T) {
	var every2 []int
	for i := range 20 {
		every2 = append(every2, 2*i)
	}
	for _, c := range []struct {
		slots []int
		want  string
	}{
		{[]int{3}, "3"}, {[]int{3, 4}, "3-4"}, {[]int{1, 3, 4, 5, 9}, "1, 3-5 and 9"}, {every2, "0, 2, 4, 6, 8, 10, 12, 14 and 12 more"},
	} {
		if got := slotList(c.slots); got != c.want {
			t.Errorf("%v: %q, want %q", c.slots, got, c.want)
		}
	}
}

// Servers may answer anything.
func FuzzOpenSlots(f *testing.F) {
	f.Add("a 1.2.3.4:5@6 myself,master - 0 0 1 connected 0-99 [5->-b]\nb :0@0 master - 0 0 1 connected [7-<-a] [-1->-x] [->-] [x]\n")
	f.Fuzz(func(t *testing.T, text string) {
		open := readOpenSlots(text)
		if open == nil {
			return
		}
		for _, m := range open.moves {
			if m.slot < 0 || m.slot >= 16384 || m.peer == "" {
				t.Errorf("%+v", m)
			}
		}
		for _, finding := range (deploymentFacts{topology: Cluster, servers: []serverFacts{voter("n1", func(s *serverFacts) { s.facts.openSlots = open })}}).findings(nil, time.Now()) {
			if len(finding.Text) > 1000 {
				t.Errorf("%d bytes: %s", len(finding.Text), finding.ID)
			}
		}
	})
}

func TestAnOpenSlotIsFoundAndClosed(t *testing.T) {
	t.Parallel()
	d := labtest.StartCluster(t, 3)
	f := fieldOn(t, d, Config{})
	d.OpenSlot(t, 100, 0, 2)
	snap := f.look()
	at := slices.IndexFunc(snap.Findings, func(f NodeFinding) bool { return f.ID == "open-slot" })
	if at < 0 {
		t.Fatalf("%+v", snap.Findings)
	}
	if got := snap.Findings[at]; !slices.Equal(got.Nodes, []string{"n1", "n3"}) || !strings.HasPrefix(got.Text, "Slot 100 is open, on the way from n1 to n3: ") {
		t.Errorf("%+v", got)
	}
	d.CloseSlot(t, 100, 2)
	if snap := fieldOn(t, d, Config{}).look(); slices.ContainsFunc(snap.Findings, func(f NodeFinding) bool { return f.ID == "open-slot" }) {
		t.Error(fmt.Sprint(snap.Findings))
	}
}

// What the page of permissions lists is enough to lock in an open slot. Who may not
// follow the keys to the other server is told so.
func TestLeastUserLocksInAnOpenSlot(t *testing.T) {
	t.Parallel()
	const user = "dlock-lock"
	g := grantsFor(t, user)
	d := labtest.StartCluster(t, 2)
	slot := node.Slot("lock:job")
	from := slot * 2 / node.SlotCount
	d.OpenSlot(t, slot, from, 1-from)
	for _, c := range []struct {
		more []string
		says string // "" if all goes well
	}{
		{[]string{"+cluster|slots"}, "asking"}, {[]string{"+cluster|slots", "+asking"}, ""},
	} {
		for _, n := range d.Lab.Nodes() {
			permit(t, labtest.Client(t, n), user, append(slices.Clone(g.needed), c.more...)...)
		}
		locker, err := lockcore.New(as(t, user, d.URL), lockcore.WithNodeTimeout(patient))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = locker.Close() })
		k, err := locker.TryAcquire(t.Context(), "job")
		if c.says != "" {
			if err == nil || !strings.Contains(strings.ToLower(err.Error()), c.says) {
				t.Errorf("%q: %v", c.more, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := k.Extend(t.Context()); err != nil {
			t.Error(err)
		}
		if err := k.Release(t.Context()); err != nil {
			t.Error(err)
		}
		for _, n := range d.Lab.Nodes() {
			if log := fmt.Sprint(labtest.Client(t, n).Do(t.Context(), "acl", "log").Val()); strings.Contains(log, "lua") {
				t.Errorf("refused: %s", log)
			}
		}
	}
}

// A forced release needs no more than the lock's own key. Whoever waits finds the lock
// free by asking.
func TestReleaseInAnOpenSlot(t *testing.T) {
	t.Parallel()
	d := labtest.StartCluster(t, 2)
	f := fieldOn(t, d, Config{})
	locker, err := lockcore.New(f.nodes, lockcore.WithNodeTimeout(patient), lockcore.WithTTL(time.Minute), lockcore.WithWatchdog(false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = locker.Close() })
	slot := node.Slot("lock:job")
	from := slot * 2 / node.SlotCount
	for _, waits := range []bool{false, true} {
		k, err := locker.Acquire(t.Context(), "job")
		if err != nil {
			t.Fatal(err)
		}
		next := make(chan error, 1)
		if waits { // all keys are there, so the server begins the script
			go func() {
				k, err := locker.Acquire(t.Context(), "job", lockcore.WithWait(time.Minute))
				if err == nil {
					err = k.Release(t.Context())
				}
				next <- err
			}()
			queue := lockcore.CompanionKey(lockcore.DefaultPrefix, lockcore.QueueCompanion, k.Key())
			labtest.Eventually(t, "the waiter is queued", func() bool { return f.nodes[0].Client().ZCard(t.Context(), queue).Val() == 1 })
		} else {
			next <- nil
		}
		d.OpenSlot(t, slot, from, 1-from)
		if r := f.Execute(t.Context(), f.plan(k.Key(), k.Token().String()), false); r.Outcome != OutReleased {
			t.Errorf("%s %+v", r.Outcome, r.Nodes)
		}
		if err := <-next; err != nil {
			t.Error(err)
		}
		d.CloseSlot(t, slot, from)
	}
}
