package zookeeper

import (
	"errors"
	"fmt"
	"io"
	"log"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"dlock/demo/lab"
	"dlock/inspect"
	"dlock/inspect/access"
)

// otherPrograms writes the nodes of programs as their sources do.
func otherPrograms(t *testing.T, n *lab.Node) {
	conn, _, err := zk.Connect([]string{n.Addr()}, 5*time.Minute, zk.WithLogger(log.New(io.Discard, "", 0)))
	must(t, err)
	t.Cleanup(conn.Close)
	var create func(node, value string, flags int32) string
	create = func(node, value string, flags int32) string {
		made, err := conn.Create(node, []byte(value), flags, zk.WorldACL(zk.PermAll))
		if errors.Is(err, zk.ErrNoNode) {
			create(path.Dir(node), "", 0)
			return create(node, value, flags)
		}
		must(t, err)
		return made
	}
	const (
		persistent, ephemeral, sequence, queued = 0, zk.FlagEphemeral, zk.FlagSequence, zk.FlagEphemeral | zk.FlagSequence

		curator = "_c_996bef4a-f16b-4d8a-9dd7-cbbb8a0e3e50-"
	)
	for _, c := range []struct {
		node, value string
		flags       int32
	}{
		{"/o/sem/leases/" + curator + "lease-", "ann", queued}, // its empty container locks is gone
		{"/o/rw/" + curator + "__READ__0000000003", "ann-reads", ephemeral},
		{"/o/rw/" + curator + "__WRIT__0000000003", "ann", ephemeral},
		{"/o/rw/" + curator + "__READ__0000000004", "bob", ephemeral},
		{"/o/kafka/controller", `{"version":2,"brokerid":3,"timestamp":"1"}`, ephemeral},
		{"/o/kafka/brokers/ids/3", "{}", ephemeral},
		{"/o/kraft/controller", `{"version":2,"brokerid":3000,"kraftControllerEpoch":4}`, persistent},
		{"/o/pg/main/leader", "pg1", ephemeral},
		{"/o/pg/main/members/pg-primary", "{}", ephemeral},
		{"/o/pg/main/optime/leader", "123", persistent},
		{"/o/hadoop-ha/ns/ActiveStandbyElectorLock", "\x0a\x02ns\x12\x03nn1\x1a\x05host1\x20\xd4\x3e", ephemeral},
		{"/o/hadoop-ha/yarn-servers/ActiveStandbyElectorLock", "\x0a\x02ns\x12\x03rm1", ephemeral},
		{"/o/hive/db/LOCK-SHARED-", "q1:1:IMPLICIT:select 's3cret':10.0.0.1", queued},
		{"/o/hive/db/LOCK-SHARED-", "q2:1:IMPLICIT:select 2:10.0.0.2", queued},
		{"/o/hive/db/t/LOCK-EXCLUSIVE-", "q3:1:EXPLICIT:lock table t exclusive:10.0.0.3", sequence},
		{"/o/hbase/master", "host1", ephemeral},
		{"/o/locks/order-20240101123456", "ann", ephemeral},
		{"/o/_zklocking/job/sh", "ann", queued},
		{"/o/_zklocking/job/sh", "bob", queued},
		{"/o/_zklocking/job/ex", "cy", queued},
		{"/o/accumulo/gc/zlock#b6820baf-762d-4078-baef-dfbae8130606#", "ann", queued},
		{"/o/solr/election/7205-host:8983_solr-n_", "ann", queued},
		{"/o/solr/election/7204-host:8983_solr-n_", "bob", queued},
		{"/o/report/x-7205-", "s3cret", queued},
		{"/o/deploy/lock", "s3cret", persistent},
		{"/zookeeper/master/" + strings.Repeat("ab", 16) + "__lock__", "ann", queued},
		{"/o/web/member_", "ann", queued},
		{"/o/queue/item-", "work", sequence},
		{"/o/session", "ann", ephemeral},
		{"/o/empty", "", persistent},
		{"/o/free-sem/leases", "", persistent},
	} {
		create(c.node, c.value, c.flags)
	}
	must(t, conn.Delete(create("/o/locks/free/lock-", "", queued), -1))

	in := open(t, n.URL(), access.Options{}, "/o/*", "/zookeeper/*")
	snap, err := in.Look(t.Context())
	must(t, err)
	var got []string
	for _, l := range snap.Locks {
		row := summary(l)
		for _, flag := range []inspect.Flag{inspect.Perhaps, inspect.NoExpiry} {
			if l.Has(flag) {
				row += " " + string(flag)
			}
		}
		got = append(got, row)
		if all := fmt.Sprint(l.Owners, l.WaiterList, l.Findings, l.Told); l.State != inspect.Held || strings.Contains(all, "s3cret") {
			t.Errorf("%s is %s: %s", l.ID.Key, l.State, all)
		}
	}
	want := []string{
		"/o/_zklocking/job unknown read-write [ann bob] [cy]",
		"/o/accumulo/gc unknown mutex [ann] []",
		"/o/deploy/lock unknown mutex [] [] perhaps",
		"/o/hadoop-ha/ns/ActiveStandbyElectorLock hadoop election [nn1] []",
		"/o/hadoop-ha/yarn-servers/ActiveStandbyElectorLock hadoop election [rm1] []",
		"/o/hbase/master unknown election [host1] []",
		"/o/hive/db hive read-write [q1 q2] []",
		"/o/hive/db/t hive read-write [q3] [] no-expiry",
		"/o/kafka/controller kafka election [broker 3] []",
		"/o/kraft/controller kafka election [broker 3000] [] no-expiry",
		"/o/locks/order-20240101123456 unknown mutex [ann] []",
		"/o/pg/main/leader patroni election [pg1] []",
		"/o/report unknown  [] [] perhaps",
		"/o/rw curator read-write [ann] [bob]",
		"/o/sem curator semaphore [ann] []",
		"/o/solr/election unknown election [ann] [bob]",
		"/zookeeper/master kazoo mutex [ann] []",
	}
	slices.Sort(got)
	if !slices.Equal(got, want) || !snap.Complete {
		t.Errorf("complete: %v\n%s", snap.Complete, strings.Join(got, "\n"))
	}

	unknown := func(in *inspect.Inspector, name string) bool {
		snap, err := in.Get(t.Context(), name)
		must(t, err)
		return len(snap.Locks) == 1 && snap.Locks[0].State == inspect.Unknown
	}
	fresh := open(t, n.URL(), access.Options{})
	for name, want := range map[string]bool{
		"/o/session": true, "/o/empty": true, "/o/web": true, "/o/queue": true,
		"/o/hadoop-ha/ns": true, "/o/sem/leases": true, "/o/pg/main/optime/leader": true,
		"/o/locks/free": false, "/o/free-sem": false, "/o/absent": false,
	} {
		if unknown(fresh, name) != want {
			t.Errorf("%s: unknown is not %v", name, want)
		}
	}
	if snap, _ := open(t, n.URL(), access.Options{}, "/o/session", "/o/absent").Look(t.Context()); len(snap.Locks) != 1 ||
		snap.Locks[0].State != inspect.Unknown {
		t.Errorf("a listing of names: %+v", snap.Locks)
	}
	for _, node := range []string{"LOCK-SHARED-0000000000", "LOCK-SHARED-0000000001"} {
		must(t, conn.Delete("/o/hive/db/"+node, -1))
	}
	if unknown(in, "/o/hive/db") {
		t.Error("a lock that was seen held is unknown after its release, since it has other children")
	}
}

func FuzzOwnerOf(f *testing.F) {
	f.Add([]byte("\x0a\x02ns\x12\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Add([]byte("\x0a"))
	f.Add([]byte(`{"brokerid":null}`))
	f.Fuzz(func(t *testing.T, value []byte) {
		for _, library := range []string{hadoop, hive, kafka} {
			if owner, host := ownerOf(library, value); max(len(owner), len(host)) > 203 {
				t.Errorf("%s: %q, %q", library, owner, host)
			}
		}
	})
}
