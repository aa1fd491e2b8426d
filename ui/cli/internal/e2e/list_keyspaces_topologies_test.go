package e2e

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/clitest/harness"
)

// searchedKeys has the keys that only the search by forms finds or leaves out. ls lists just the locks.
var searchedKeys = []keyGroup{
	{truth: trulyLock, name: "ledger-close", count: 1, content: storesRedisPy, ttl: time.Hour},
	{truth: trulyLock, name: "stock#", count: 5, content: storesRedisson, ttl: time.Hour},
	{truth: trulyLock, name: "refresh_token:#", count: 5, content: storesRedisson, ttl: time.Hour},
	{truth: trulyLock, name: "invoice:UUID", count: 1, content: storesUUID, ttl: tokenTTL},
	{truth: trulyLock, name: "nightly-report", count: 1, content: storesUUID, ttl: time.Hour},
	{truth: trulyData, name: "item#", count: 500, content: storesJSON},
	{truth: trulyData, name: "magiclink:TOKEN", count: 20, content: storesUUID, ttl: tokenTTL},
	{truth: trulyData, name: "spring:session:UUID", count: 20, content: storesHash, ttl: time.Hour},
}

func (s keyspaceSite) checkSearch() {
	r := keyspaceResults{
		ls:  statusesInTable(s.onTerminal("ls")),
		all: statusesInTable(s.onTerminal("ls", "--all")),
	}
	r.get = s.get(r.ls)
	r.checkAgreement(s.T)
	for _, g := range s.groups {
		for _, key := range g.keys() {
			isListed := r.ls[key] != ""
			if isListed != (g.truth == trulyLock) {
				s.T.Errorf("%s is %s, and ls says %q", key, g.truth, r.ls[key])
			}
		}
	}
}

func TestTheSearchOnRedlock(t *testing.T) {
	t.Parallel()
	site := harness.NewSite(t, lab.Process, 3)
	now := time.Now()
	for n, node := range site.Lab.Nodes() {
		for _, g := range searchedKeys {
			if g.truth == trulyLock || n == 0 { // data is not written to each node
				g.write(t, labtest.Client(t, node), now)
			}
		}
	}
	keyspaceSite{site, searchedKeys}.checkSearch()
}

func TestTheSearchOnACluster(t *testing.T) {
	t.Parallel()
	cluster := labtest.StartCluster(t, 3)
	seeds := []string{cluster.Lab.Nodes()[0].Addr()}
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: seeds, ReadTimeout: labtest.Patience})
	t.Cleanup(func() { _ = client.Close() })
	for _, g := range searchedKeys {
		g.write(t, client, time.Now())
	}
	site := &harness.Site{T: t, Lab: cluster.Lab, URLs: []string{cluster.URL}, State: t.TempDir()}
	keyspaceSite{site, searchedKeys}.checkSearch()
}
