package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/exit"
)

// on is the command line on a deployment behind one URL.
func on(t *testing.T, d labtest.Deployment) *site {
	t.Helper()
	return &site{t: t, lab: d.Lab, urls: []string{d.URL}, state: t.TempDir()}
}

func topologyOf(t *testing.T, e ending) string {
	t.Helper()
	var doc struct {
		Target struct {
			Topology string
			Quorum   int
		}
	}
	if err := json.Unmarshal([]byte(e.out), &doc); err != nil {
		t.Errorf("%v: %s", err, e.err)
	}
	return fmt.Sprint(doc.Target.Topology, " ", doc.Target.Quorum)
}

// One shard lists its own keys only if it does not tell the others, which is said.
func TestListOfOneShard(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	s.urls = s.lab.URLs()[:1]
	s.do([]int{1}, "ACL", "SETUSER", "default", "-cluster")
	if e := s.run("ls"); e.code != exit.Incomplete || !strings.Contains(e.err, "one shard of a cluster") {
		t.Errorf("%+v", e)
	}
	if e := s.run("who"); e.code != exit.Incomplete || !strings.Contains(e.err, "one shard of a cluster") {
		t.Errorf("who: %+v", e)
	}
}

func TestAKeyOnAnotherShardIsNotBlamedOnTheACL(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	lacksKey := func(n *lab.Node) bool { return labtest.Client(t, n).Exists(t.Context(), "lock:a").Err() != nil }
	shard := slices.IndexFunc(s.lab.Nodes(), lacksKey)
	s.urls = s.lab.URLs()[shard : shard+1]
	s.do([]int{shard + 1}, "ACL", "SETUSER", "default", "-cluster")
	for _, command := range []string{"ls", "get lock:a", "why lock:a --for 1s", "release lock:a --token x --yes", "acquire a"} {
		e := s.run(strings.Fields(command)...)
		if all := e.out + e.err; e.code == exit.OK || strings.Contains(all, "ACL") || !strings.Contains(all, "--via") {
			t.Errorf("%s: %+v", command, e)
		}
	}
}

func TestCommandsNameAClusterPrimaryThatIsDown(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	primary := slices.IndexFunc(s.lab.Nodes(), func(n *lab.Node) bool { return labtest.Client(t, n).Exists(t.Context(), "lock:a").Err() == nil })
	s.urls = []string{"redis+cluster://" + s.lab.Nodes()[(primary+1)%3].Addr()}
	down := s.lab.Nodes()[primary]
	if err := down.Kill(); err != nil {
		t.Fatal(err)
	}
	e := s.run("acquire", "a")
	wantCode(t, e, exit.NoNode)
	wantSentence(t, e, "the cluster's primary for a is unreachable", down.Addr())
	e = s.run("release", "lock:a", "--token", "t", "--yes")
	wantCode(t, e, exit.Incomplete)
	if said := e.out + e.err; !strings.Contains(said, "the cluster's primary for this key is unreachable") || !strings.Contains(said, down.Addr()) {
		t.Errorf("release: %+v", e)
	}
	s.urls = []string{"redis+cluster://" + down.Addr()}
	wantSentence(t, s.run("acquire", "a"), "no node reachable")
}

func TestCommandsOnACluster(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	// Each is accepted by the one server that has its slot.
	keys := []string{"lock:b", "lock:c", "lock:d", "lock:e", "lock:f", "lock:g"}
	stored := 0
	for _, key := range keys {
		for n := range 3 {
			if labtest.Client(t, s.lab.Nodes()[n]).Set(t.Context(), key, "token-of-"+key, 0).Err() == nil {
				stored++
			}
		}
	}
	doc := s.document("ls")
	if stored != len(keys) || !doc.Complete || len(doc.Locks) != len(keys) || len(doc.Target.Nodes) != 3 {
		t.Fatalf("%d stored; %+v", stored, doc)
	}
	if got := topologyOf(t, s.run("ls", "-o", "json")); got != "cluster 1" {
		t.Error(got)
	}
	for _, key := range keys {
		if e := s.run("get", key); e.code != exit.OK || e.err != "" || !strings.Contains(e.out, "token-of-"+key) {
			t.Errorf("get %s: %+v", key, e)
		}
		if e := s.run("release", key, "--token", "token-of-"+key); e.code != exit.OK {
			t.Errorf("release %s: %+v", key, e)
		}
		if e := s.run("get", key); e.code != exit.NotThere {
			t.Errorf("get %s afterwards: %+v", key, e)
		}
	}
	redirected := 0
	for _, shard := range s.lab.Nodes() {
		e := on(t, labtest.Deployment{Lab: s.lab, URL: shard.URL()}).run("doctor", "--probe", "--watch", "0")
		if strings.Contains(e.out, "rediss+cluster://") && strings.Contains(e.out, "are not affected") {
			redirected++
		}
	}
	if redirected != 2 {
		t.Errorf("the probe explains the URL on %d shards, want the two that lack its key", redirected)
	}
	other := labtest.Client(t, s.lab.Nodes()[0])
	if e := s.run("ls", "--node", s.urls[0], "--node", "redis://"+other.Options().Addr); e.code != exit.Usage || !strings.Contains(e.err, "as the only node") {
		t.Errorf("a cluster as a voter: %+v", e)
	}
	n, _ := s.lab.Node("n2")
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	if e := s.run("ls"); e.code != exit.Incomplete || !strings.Contains(e.err, n.Addr()) {
		t.Errorf("with a shard down: %+v", e)
	}
}

func TestCommandsOnSentinel(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartSentinel(t))
	s.do([]int{1}, "SET", "lock:a", "token-of-a", "PX", 3_600_000)
	if doc := s.document("ls"); !doc.Complete || len(doc.Locks) != 1 || doc.Locks[0].State != "held" {
		t.Errorf("%+v", doc)
	}
	e := s.run("get", "lock:a", "-o", "json")
	if got := topologyOf(t, e); got != "sentinel 1" || !strings.Contains(e.out, s.lab.Nodes()[0].Addr()) {
		t.Errorf("%s: %+v", got, e)
	}
	if e := s.run("release", "lock:a", "--token", "token-of-a"); e.code != exit.OK || s.stored(1, "lock:a") != "" {
		t.Errorf("%+v", e)
	}
}

func TestTheSeedsOfAClusterAreInspectedAsThatCluster(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	wantCode(t, s.run("acquire", "a", "--ttl", "1h"), exit.OK)
	s.urls = s.lab.URLs()
	e := s.run("ls", "-o", "json")
	if e.code != exit.OK || topologyOf(t, e) != "cluster 1" || !strings.Contains(e.out, `"lock:a"`) {
		t.Errorf("%+v", e)
	}
	if e := s.run("acquire", "b"); e.code == exit.OK {
		t.Errorf("the lock core took one shard for a quorum: %+v", e)
	}
}
