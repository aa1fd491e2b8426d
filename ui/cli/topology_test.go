package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// on is the command line on a deployment behind one URL.
func on(t *testing.T, d labtest.Deployment) *harness.Site {
	t.Helper()
	return &harness.Site{T: t, Lab: d.Lab, URLs: []string{d.URL}, State: t.TempDir()}
}

func topologyOf(t *testing.T, e harness.Result) string {
	t.Helper()
	var doc struct {
		Target struct {
			Topology string
			Quorum   int
		}
	}
	if err := json.Unmarshal([]byte(e.Out), &doc); err != nil {
		t.Errorf("%v: %s", err, e.Err)
	}
	return fmt.Sprint(doc.Target.Topology, " ", doc.Target.Quorum)
}

// One shard lists its own keys only if it does not tell the others, which is said.
func TestListOfOneShard(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	s.URLs = s.Lab.URLs()[:1]
	s.Do([]int{1}, "ACL", "SETUSER", "default", "-cluster")
	if e := s.Run("ls"); e.Code != exit.Incomplete || !strings.Contains(e.Err, "one shard of a cluster") {
		t.Errorf("%+v", e)
	}
	if e := s.Run("who"); e.Code != exit.Incomplete || !strings.Contains(e.Err, "one shard of a cluster") {
		t.Errorf("who: %+v", e)
	}
}

func TestAKeyOnAnotherShardIsNotBlamedOnTheACL(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	lacksKey := func(n *lab.Node) bool { return labtest.Client(t, n).Exists(t.Context(), "lock:a").Err() != nil }
	shard := slices.IndexFunc(s.Lab.Nodes(), lacksKey)
	s.URLs = s.Lab.URLs()[shard : shard+1]
	s.Do([]int{shard + 1}, "ACL", "SETUSER", "default", "-cluster")
	for _, command := range []string{"ls", "get lock:a", "why lock:a --for 1s", "release lock:a --token x --yes", "acquire a"} {
		e := s.Run(strings.Fields(command)...)
		if all := e.Out + e.Err; e.Code == exit.OK || strings.Contains(all, "ACL") || !strings.Contains(all, "--via") {
			t.Errorf("%s: %+v", command, e)
		}
	}
}

func TestCommandsNameAClusterPrimaryThatIsDown(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	primary := slices.IndexFunc(s.Lab.Nodes(), func(n *lab.Node) bool { return labtest.Client(t, n).Exists(t.Context(), "lock:a").Err() == nil })
	s.URLs = []string{"redis+cluster://" + s.Lab.Nodes()[(primary+1)%3].Addr()}
	down := s.Lab.Nodes()[primary]
	if err := down.Kill(); err != nil {
		t.Fatal(err)
	}
	e := s.Run("acquire", "a")
	harness.WantCode(t, e, exit.NoNode)
	harness.WantSentence(t, e, "the cluster's primary for a is unreachable", down.Addr())
	e = s.Run("release", "lock:a", "--token", "t", "--yes")
	harness.WantCode(t, e, exit.Incomplete)
	if said := e.Out + e.Err; !strings.Contains(said, "the cluster's primary for this key is unreachable") || !strings.Contains(said, down.Addr()) {
		t.Errorf("release: %+v", e)
	}
	s.URLs = []string{"redis+cluster://" + down.Addr()}
	harness.WantSentence(t, s.Run("acquire", "a"), "no node reachable")
}

func TestCommandsOnACluster(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	// Each is accepted by the one server that has its slot.
	keys := []string{"lock:b", "lock:c", "lock:d", "lock:e", "lock:f", "lock:g"}
	stored := 0
	for _, key := range keys {
		for n := range 3 {
			if labtest.Client(t, s.Lab.Nodes()[n]).Set(t.Context(), key, "token-of-"+key, 0).Err() == nil {
				stored++
			}
		}
	}
	doc := s.Document("ls")
	if stored != len(keys) || !doc.Complete || len(doc.Locks) != len(keys) || len(doc.Target.Nodes) != 3 {
		t.Fatalf("%d stored; %+v", stored, doc)
	}
	if got := topologyOf(t, s.Run("ls", "-o", "json")); got != "cluster 1" {
		t.Error(got)
	}
	for _, key := range keys {
		if e := s.Run("get", key); e.Code != exit.OK || e.Err != "" || !strings.Contains(e.Out, "token-of-"+key) {
			t.Errorf("get %s: %+v", key, e)
		}
		if e := s.Run("release", key, "--token", "token-of-"+key, "--yes"); e.Code != exit.OK {
			t.Errorf("release %s: %+v", key, e)
		}
		if e := s.Run("get", key); e.Code != exit.NotThere {
			t.Errorf("get %s afterwards: %+v", key, e)
		}
	}
	redirected := 0
	for _, shard := range s.Lab.Nodes() {
		e := on(t, labtest.Deployment{Lab: s.Lab, URL: shard.URL()}).Run("doctor", "--probe", "--watch", "0")
		if strings.Contains(e.Out, "rediss+cluster://") && strings.Contains(e.Out, "are not affected") {
			redirected++
		}
	}
	if redirected != 2 {
		t.Errorf("the probe explains the URL on %d shards, want the two that lack its key", redirected)
	}
	other := labtest.Client(t, s.Lab.Nodes()[0])
	if e := s.Run("ls", "--node", s.URLs[0], "--node", "redis://"+other.Options().Addr); e.Code != exit.Usage || !strings.Contains(e.Err, "as the only node") {
		t.Errorf("a cluster as a voter: %+v", e)
	}
	n, _ := s.Lab.Node("n2")
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	if e := s.Run("ls"); e.Code != exit.Incomplete || !strings.Contains(e.Err, n.Addr()) {
		t.Errorf("with a shard down: %+v", e)
	}
}

func TestCommandsOnSentinel(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartSentinel(t))
	s.Do([]int{1}, "SET", "lock:a", "token-of-a", "PX", 3_600_000)
	if doc := s.Document("ls"); !doc.Complete || len(doc.Locks) != 1 || doc.Locks[0].State != "held" {
		t.Errorf("%+v", doc)
	}
	e := s.Run("get", "lock:a", "-o", "json")
	if got := topologyOf(t, e); got != "sentinel 1" || !strings.Contains(e.Out, s.Lab.Nodes()[0].Addr()) {
		t.Errorf("%s: %+v", got, e)
	}
	if e := s.Run("release", "lock:a", "--token", "token-of-a", "--yes"); e.Code != exit.OK || s.Stored(1, "lock:a") != "" {
		t.Errorf("%+v", e)
	}
}

func TestTheSeedsOfAClusterAreInspectedAsThatCluster(t *testing.T) {
	t.Parallel()
	s := on(t, labtest.StartCluster(t, 3))
	harness.WantCode(t, s.Run("acquire", "a", "--ttl", "1h", "--trust-restarts"), exit.OK)
	s.URLs = s.Lab.URLs()
	e := s.Run("ls", "-o", "json")
	if e.Code != exit.OK || topologyOf(t, e) != "cluster 1" || !strings.Contains(e.Out, `"lock:a"`) {
		t.Errorf("%+v", e)
	}
	if e := s.Run("acquire", "b"); e.Code == exit.OK {
		t.Errorf("the lock core took one shard for a quorum: %+v", e)
	}
}
