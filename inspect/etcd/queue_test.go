package etcd

import (
	"strings"
	"testing"

	"dlock/inspect/evidence"
	"dlock/inspect/internal/ensemble"
	"dlock/lockcore/consensus"
)

func TestAMissingLeaseIsBlamedOnTheKeyInTheWay(t *testing.T) {
	for id, findings := range map[int64]int{0: 2, 7: 1} {
		var q lockQueue
		q.add("jobs", consensus.KV{Key: []byte("jobs/config"), Created: 1, Lease: id})
		q.add("jobs", consensus.KV{Key: []byte("jobs/694d77aa9e38260f"), Created: 2, Lease: 0x694d77aa9e38260f})
		remarks := q.listing(lease{}).Remarks
		if len(remarks) != findings || remarks[0].ID != evidence.FindingKeyInTheWay {
			t.Fatalf("lease %d: %+v", id, remarks)
		}
		last := remarks[findings-1]
		if !strings.Contains(last.Text, "jobs/config") || last.Advice != remarks[0].Advice {
			t.Errorf("lease %d: %+v", id, last)
		}
	}
}

func TestAKeyWithoutALeaseThatMustNotBeDeleted(t *testing.T) {
	for key, refusal := range map[string]string{"/service/db/leader": ensemble.PatroniRefusal, "/deploy/lock": "this key may be data"} {
		var q lockQueue
		q.add(key, consensus.KV{Key: []byte(key), Value: []byte("pg1"), Created: 1})
		listing := q.listing(lease{})
		if len(listing.Remarks) != 1 || !strings.HasPrefix(listing.Refusal, refusal) {
			t.Fatalf("%s: %+v", key, listing)
		}
		remark := listing.Remarks[0]
		if remark.Severity != evidence.Low || strings.Contains(remark.Advice, "etcdctl del") {
			t.Errorf("%s: %+v", key, remark)
		}
	}
}
