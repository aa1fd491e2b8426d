package redis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/evidence"
	"dlock/inspect/judge"
	"dlock/lockcore"
)

// maxInfoValue is the length of the longest value that may be taken from INFO.
const maxInfoValue = 512

func ids(findings []judge.NodeFinding) []string {
	var out []string
	for _, f := range findings {
		out = append(out, f.ID+"/"+string(f.Severity)+"/"+strings.Join(f.Nodes, "+"))
	}
	return out
}

// voter returns the facts of a healthy server.
func voter(name string, change ...func(*judge.ServerFacts)) judge.ServerFacts {
	s := judge.ServerFacts{Name: name, Addr: "10.0.0." + name[1:] + ":6379", Answers: true, Facts: evidence.Facts{
		Role: "master", Version: "7.2.4", RunID: "run-" + name, ReplID: "repl-" + name, Eviction: "noeviction",
		Uptime: evidence.Known(100 * time.Hour), AOF: evidence.Known(true), Save: evidence.Known(""), StopsOnSaveError: evidence.Known(true),
		MinReplicas: evidence.Known(0), MaxMemory: evidence.Known[int64](0), UsedMemory: evidence.Known[int64](1 << 20),
	}}
	for _, do := range change {
		do(&s)
	}
	return s
}

func TestClockJump(t *testing.T) {
	base := time.Now()
	at := func(ours, server time.Duration) evidence.ClockReading {
		return evidence.ClockReading{Known: true, Ours: base.Add(ours), Server: base.Add(server), Slack: time.Millisecond}
	}
	for _, c := range []struct {
		what          string
		before, after evidence.ClockReading
		jump          time.Duration
		jumped        bool
	}{
		{"steady", at(0, 5*time.Second), at(time.Minute, time.Minute+5*time.Second), 0, false},
		{"slewed", at(0, 0), at(time.Minute, time.Minute+30*time.Millisecond), 30 * time.Millisecond, false},
		{"ahead", at(0, 0), at(time.Minute, time.Minute+2*time.Second), 2 * time.Second, true},
		{"back", at(0, 0), at(time.Minute, time.Minute-2*time.Second), -2 * time.Second, true},
		{"first reading", evidence.ClockReading{}, at(0, time.Hour), 0, false},
		{"not known any more", at(0, time.Hour), evidence.ClockReading{}, 0, false},
		{"long pauses allow for more", at(0, 0), at(time.Hour, time.Hour+time.Second), time.Second, false},
	} {
		jump, jumped := clockJump(c.before, c.after)
		if jump != c.jump || jumped != c.jumped {
			t.Errorf("%s: %v, %v", c.what, jump, jumped)
		}
	}
}

func TestReadInfo(t *testing.T) {
	var f evidence.Facts
	readInfo(&f, "# Server\r\nredis_version:7.0.15\r\nrun_id:abc\r\nuptime_in_seconds:60\r\n"+
		"used_memory:100\r\nmem_not_counted_for_evict:30\r\nmaxmemory:50\r\nmaxmemory_policy:allkeys-lru\r\nevicted_keys:4\r\n"+
		"rdb_last_load_keys_loaded:0\r\n"+
		"aof_enabled:0\r\nrdb_last_bgsave_status:err\r\naof_last_write_status:ok\r\nrole:slave\r\n"+
		"connected_slaves:2\r\nmaster_replid:r1\r\nmin_slaves_good_slaves:1\r\n"+
		"slave0:ip=10.0.0.2,port=6379,state=online,offset=42,lag=1\r\nslave1:ip=10.0.0.3,port=6379,state=online,offset=42,lag=7\r\n"+
		"cluster_enabled:1\r\nloading:0\r\nasync_loading:1\r\nmaster_link_status:down\r\n")
	if f.Version != "7.0.15" || f.RunID != "abc" || f.Uptime != evidence.Known(time.Minute) ||
		f.UsedMemory != evidence.Known[int64](70) || f.MaxMemory != evidence.Known[int64](50) ||
		f.Eviction != "allkeys-lru" || f.Evicted != evidence.Known[int64](4) ||
		f.AOF != evidence.Known(false) || !f.LoadedNoKeys || !f.SaveFailed || f.AppendFailed || f.Role != "replica" ||
		f.Replicas != evidence.Known(2) || f.ReplID != "r1" || f.Good != evidence.Known(1) ||
		f.Lag != evidence.Known(7*time.Second) || !f.Cluster || !f.Loading || !f.Behind {
		t.Errorf("%+v", f)
	}
	f = evidence.Facts{}
	readInfo(&f, "redis_version:7.2.4\nvalkey_version:8.1.0\nuptime_in_seconds:-1\nconnected_slaves:many\n"+
		"used_memory:99999999999999999999\nmaxmemory\nslave0:lag=x\nslavery:lag=3\nrun_id:"+strings.Repeat("x", maxInfoValue+1))
	want := evidence.Facts{Version: "8.1.0"}
	if f != want {
		t.Errorf("%+v", f)
	}
}

func FuzzReadInfo(f *testing.F) {
	f.Add("# Server\r\nredis_version:7.0.15\r\nslave0:ip=1,lag=1\r\n", "save", "3600 1")
	f.Fuzz(func(t *testing.T, info, name, value string) {
		var got evidence.Facts
		readInfo(&got, info)
		readSetting(&got, name, []any{name, value})
		if got.Uptime.Value < 0 || got.Lag.Value < 0 || got.UsedMemory.Value < 0 || got.Replicas.Value < 0 || len(got.RunID) > maxInfoValue {
			t.Errorf("%+v", got)
		}
		for _, finding := range (judge.DeploymentFacts{
			Topology: evidence.Redlock, Quorum: 2, Servers: []judge.ServerFacts{{Name: "n1", Answers: true, Facts: got}, voter("n2")},
		}).Findings(nil, time.Now()) {
			if len(finding.Text) > 1000 {
				t.Errorf("%d bytes: %s", len(finding.Text), finding.ID)
			}
		}
	})
}

// A server's start time must not move back while it is unreachable. It would then seem to have had locks that the other
// servers lost.
func TestASilentServerIsAsOldAsItWas(t *testing.T) {
	srv := &server{facts: evidence.Facts{At: time.Now(), SetAt: time.Now(), Uptime: evidence.Known(time.Minute)}}
	want := srv.known().Started()
	srv.resetRejections()
	if got := srv.known().Started(); !got.Equal(want) {
		t.Errorf("started at %v, and before it fell silent at %v", got, want)
	}
}

func TestOpenSlotFindings(t *testing.T) {
	shard := func(name string, moves ...string) judge.ServerFacts {
		line := "id-" + name + " 10.0.0." + name[1:] + ":6379@16379,host myself,master - 0 0 1 connected 0-99 "
		return voter(name, func(s *judge.ServerFacts) {
			s.Facts.OpenSlots = readOpenSlots("id-far 10.0.0.9:6379@16379 master - 0 0 1 connected 100-200 [7->-id-n1]\n" +
				line + strings.Join(moves, " ") + "\n")
		})
	}
	for _, c := range []struct {
		what    string
		servers []judge.ServerFacts
		want    []string
		says    string
	}{
		{what: "none", servers: []judge.ServerFacts{shard("n1"), shard("n2")}},
		{what: "not permitted", servers: []judge.ServerFacts{voter("n1"), voter("n2")}},
		{what: "told by both", servers: []judge.ServerFacts{shard("n1", "[5->-id-n2]"), shard("n2", "[5-<-id-n1]")},
			want: []string{"open-slot/medium/n1+n2"}, says: "Slot 5 is migrating from n1 to n2: "},
		{what: "told by one", servers: []judge.ServerFacts{voter("n1"), shard("n2", "[5-<-id-n1]", "[6-<-id-far]")},
			want: []string{"open-slot/medium/n2", "open-slot/medium/n2"}, says: "Slot 6 is migrating from 10.0.0.9:6379 to n2: "},
		{what: "to a server that is gone", servers: []judge.ServerFacts{shard("n1", "[5->-id-gone]")},
			want: []string{"open-slot/medium/n1"}, says: "from n1 to a server that has left the cluster: "},
		{what: "several", servers: []judge.ServerFacts{
			shard("n1", "[5->-id-n2]", "[7->-id-n2]", "[6->-id-n2]", "[99->-id-n2]"), shard("n2", "[5-<-id-n1]", "[50->-id-n1]"),
		},
			want: []string{"open-slot/medium/n1+n2", "open-slot/medium/n1+n2"}, says: "Slots 5-7 and 99 are migrating from n1 to n2: "},
		{what: "a silent server has no findings of old facts", servers: []judge.ServerFacts{voter("n1", func(s *judge.ServerFacts) {
			s.Answers, s.Facts.OpenSlots = false, readOpenSlots("a b:1@2 myself - 0 0 0 connected [5->-c]")
		})}},
	} {
		got := (judge.DeploymentFacts{Topology: evidence.Cluster, Quorum: 1, Servers: c.servers}).Findings(nil, time.Now())
		if !slices.Equal(ids(got), c.want) || len(got) > 0 && !strings.Contains(got[0].Text, c.says) {
			t.Errorf("%s: %q %+v", c.what, ids(got), got)
		}
	}
}

// The parser must survive any reply from a server.
func FuzzOpenSlots(f *testing.F) {
	f.Add("a 1.2.3.4:5@6 myself,master - 0 0 1 connected 0-99 [5->-b]\nb :0@0 master - 0 0 1 connected [7-<-a] [-1->-x] [->-] [x]\n")
	f.Fuzz(func(t *testing.T, text string) {
		open := readOpenSlots(text)
		if open == nil {
			return
		}
		for _, m := range open.Moves {
			if m.Slot < 0 || m.Slot >= 16384 || m.Peer == "" {
				t.Errorf("%+v", m)
			}
		}
		for _, finding := range (judge.DeploymentFacts{
			Topology: evidence.Cluster, Servers: []judge.ServerFacts{voter("n1", func(s *judge.ServerFacts) { s.Facts.OpenSlots = open })},
		}).Findings(nil, time.Now()) {
			if len(finding.Text) > 1000 {
				t.Errorf("%d bytes: %s", len(finding.Text), finding.ID)
			}
		}
	})
}

func TestFactsTellWhenTheMarkerAppeared(t *testing.T) {
	srv, _, client := startServer(t, lab.Config{Kind: lab.Process}, 0)
	srv.of.topology = evidence.Redlock
	read := func() evidence.Facts {
		if err := srv.readFacts(t.Context(), new(cost)); err != nil {
			t.Fatal(err)
		}
		return srv.known()
	}
	if m := read().Marker; !m.Missing || !m.Appeared.IsZero() {
		t.Fatalf("without a marker: %+v", m)
	}
	if err := client.Set(t.Context(), lockcore.NodeKey("lock:"), "0 10000 ", 0).Err(); err != nil {
		t.Fatal(err)
	}
	first := read()
	if m := read().Marker; !m.There || !m.Appeared.Equal(first.At) {
		t.Errorf("first read at %v: %+v", first.At, m)
	}
}

func TestEvictionWithoutInfoDependsOnTheMaxmemorySetting(t *testing.T) {
	for limit, want := range map[string]judge.Severity{"0": judge.Low, "100mb": judge.High} {
		args := []string{"--maxmemory-policy", "allkeys-lru", "--maxmemory", limit}
		srv, _, client := startServer(t, lab.Config{Kind: lab.Process, Args: args}, 0)
		if err := client.Do(t.Context(), "acl", "setuser", "default", "-info").Err(); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second time, the settings are not read
			if err := srv.readFacts(t.Context(), new(cost)); err != nil {
				t.Fatal(err)
			}
			d := judge.DeploymentFacts{Quorum: 1, Servers: []judge.ServerFacts{{Name: "n1", Answers: true, Facts: srv.known()}}}
			found := d.Findings(nil, time.Now())
			if len(found) != 1 || found[0].ID != evidence.FindingEviction || found[0].Severity != want {
				t.Errorf("maxmemory %s: got %v, want eviction with severity %s", limit, found, want)
			}
		}
	}
}

func TestAnotherReplicaHasItsOwnClockAndEvictions(t *testing.T) {
	for runID, isReported := range map[string]bool{"first": true, "second": false} {
		then := time.Unix(1e9, 0)
		now := then.Add(5 * time.Second)
		before := evidence.Facts{
			At:      then,
			RunID:   "first",
			ReplID:  "data",
			Role:    "replica",
			Uptime:  evidence.Known(time.Hour),
			Evicted: evidence.Known[int64](1),
			Clock:   evidence.ClockReading{Known: true, Server: then, Ours: then},
		}
		after := before
		after.RunID = runID
		after.Evicted.Value = 9
		after.Clock = evidence.ClockReading{Known: true, Server: now.Add(time.Minute), Ours: now}

		dateChanges(&before, &after, 0, now)
		if after.Jumped.Equal(now) != isReported || after.EvictedAt.Equal(now) != isReported {
			t.Errorf("on the %s replica: a clock jump at %v, an eviction at %v", runID, after.Jumped, after.EvictedAt)
		}
	}
}
