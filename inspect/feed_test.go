package inspect

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/lockcore/node"
)

// probeOn starts a node with so many locks, and returns what asks it.
func probeOn(t *testing.T, c lab.Config, locks int) (*probe, *lab.Node, *redis.Client) {
	t.Helper()
	c.Nodes = 1
	l := labtest.Start(t, c)
	n, err := node.Open(l.URLs()[0], node.Options{Timeout: labtest.Patience, DialTimeout: labtest.Patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	client := labtest.Client(t, l.Nodes()[0])
	pipe := client.Pipeline()
	for i := range locks {
		pipe.Set(t.Context(), fmt.Sprint("lock:", i), "token", time.Hour)
	}
	if _, err := pipe.Exec(t.Context()); err != nil {
		t.Fatal(err)
	}
	d := newDeployment([]*node.Node{n}, Options{Prefix: "lock:", ScanCount: 500, MaxKeys: 1 << 20, Now: time.Now})
	return d.Layout().Servers[0].(*probe), l.Nodes()[0], client
}

func feedOf(p *probe, glob string, budget float64) *feed {
	return newFeed(p, Find{Match: []string{glob}, Budget: budget, Limit: slice{names: 2000}, Sort: func(names []string) (about []asked, _ []string) {
		for _, name := range names {
			about = append(about, asked{key: name})
		}
		return about, nil
	}}, newOnce())
}

func TestRefusalsAreRememberedUntilARetry(t *testing.T) {
	p, _, client := probeOn(t, lab.Config{Kind: lab.Process}, 0)
	p.note("SOMETHING", errors.New("not a server's word"))
	if !p.allowed("SOMETHING") {
		t.Error("a broken connection is taken for a refusal")
	}
	p.note("SOMETHING", client.Do(t.Context(), "no-such-command").Err())
	for _, retry := range []bool{false, true} {
		if r := p.Look(t.Context(), Request{Retry: retry}); r.err != nil || slices.Contains(r.Denied, "SOMETHING") == retry {
			t.Errorf("retry: %v; denied %q, %v", retry, r.Denied, r.err)
		}
	}
}
