package inspect

import (
	"fmt"
	"testing"
	"time"

	"dlock/demo/lab"
)

const timeUUID = "13977d68ed5711f184b402fc00000001"

func TestAKeyIsTheSameInEveryCommand(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Survey: true})
	f.set("rescan", timeUUID, 0, 1)
	f.set("site:lock:worker", "i:0;", 0, 1)
	f.set("cart_lock", "0", 0, 1)
	f.set("order:7", "1", time.Hour, 1)
	if counted := f.look().Scan.Others; counted != 2 {
		t.Errorf("%d names are counted", counted)
	}
	for want, c := range map[string]Config{
		"cart_lock[perhaps] rescan[perhaps] site:lock:worker[perhaps]": {All: true},
		"order:7[data]": {Match: []string{"*order*"}},
	} {
		f.Inspector = New(f.nodes, c)
		if standings(f.look().Locks) != want {
			t.Errorf("%s, want %s", standings(f.look().Locks), want)
		}
	}
	for key, flag := range map[string]Flag{"rescan": Perhaps, "order:7": Data} {
		got, err := New(f.nodes, Config{}).Get(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		f.Inspector = New(f.nodes, Config{Match: []string{key}})
		if listed := lock(t, f.look(), key); !listed.Has(flag) || !got.Locks[0].Has(flag) {
			t.Errorf("%s is listed as %v and read as %v", key, listed.Flags, lock(t, got, key).Flags)
		}
	}
}

func TestLocksOfPublicIncidentsAreShown(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{All: true})
	keys := f.load("incidents.jsonl")
	if rows := f.look().Locks; len(rows) != len(keys) {
		t.Errorf("of %d locks these are shown: %s", len(keys), standings(rows))
	}
}

// A check of one key must still fail when that key is stuck, whatever the key looks like.
func TestAKeyGivenInFullKeepsItsAlerts(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{Match: []string{"order:7"}})
	f.set("order:7", "yes", time.Hour, 1)
	f.exec(1, "restore", "order:7", 3_600_000, f.clients[0].Dump(t.Context(), "order:7").Val(), "replace", "idletime", 1800)
	if l := lock(t, f.look(), "order:7"); !l.Has(Stuck) || !l.Has(Data) {
		t.Errorf("%s %v", l.State, l.Flags)
	}
}

func TestALockWithoutTTLIsFoundAmongRecords(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{All: true})
	f.exec(1, "eval", `for i = 1, 8000 do redis.call("set", "user:" .. i, "{}") end return 1`, 0)
	for _, key := range []string{"rescan", "reindex", "compact", "publish"} {
		f.set(key, timeUUID, 0, 1)
	}
	if s := f.look(); len(s.Locks) != 4 || s.Scan.Unread < 7000 {
		t.Errorf("%s, %d keys unread", standings(s.Locks), s.Scan.Unread)
	}
}

func TestHoldersOfSharedLocksAreShown(t *testing.T) {
	t.Parallel()
	f := newField(t, lab.Process, 1, Config{All: true})
	f.exec(1, "sadd", "pulp:resource_lock:a", "1@web-1", "1@web-2")
	f.exec(1, "sadd", "pulp:owner_locks:1@web-1", "pulp:resource_lock:a")
	f.exec(1, "sadd", "report:lock", "web-1:47", "web-2:48")
	f.exec(1, "hset", "lockf7", "17_00007F3A5C001200", "R", "23_00007F11D4003A00", "R")
	f.exec(1, "zadd", "allSessions", time.Now().Unix()+60, "23")
	f.exec(1, "hset", "sessionInfos", "23", `{"HostName":"web-2","ProcessID":48}`)
	s := f.look()
	for key, want := range map[string]string{
		"pulp:resource_lock:a": "[1@web-1 1@web-2]", "report:lock": "[web-1:47 web-2:48]", "lockf7": "[closed session 17 web-2:48]",
	} {
		l := lock(t, s, key)
		var names []string
		for _, o := range l.Holders() {
			names = append(names, o.Name)
		}
		if fmt.Sprint(names) != want || !l.IsCertain() || l.State != Held || len(s.Locks) != 3 {
			t.Errorf("%s is %s, held by %q, among %s", key, l.State, names, standings(s.Locks))
		}
		if _, err := PlanRelease(l, l.Owners[0].Token); (err != nil) != (key == "report:lock") {
			t.Errorf("release of %s: %v", key, err)
		}
	}
}
