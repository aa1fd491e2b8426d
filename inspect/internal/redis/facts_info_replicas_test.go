package redis

import (
	"slices"
	"testing"

	"dlock/inspect/evidence"
)

func TestInfoNamesReplicas(t *testing.T) {
	var f evidence.Facts
	readInfo(&f, "slave0:ip=10.0.0.2,port=6379,state=online,offset=42,lag=1\r\n"+
		"slave1:ip=::1,port=6380,state=wait_bgsave,offset=0,lag=0\r\nslave_priority:100\r\n")
	want := []evidence.Peer{{Addr: "10.0.0.2:6379", Up: evidence.Known(true)}, {Addr: "[::1]:6380", Up: evidence.Known(false)}}
	if f.Peers == nil || !slices.Equal(*f.Peers, want) {
		t.Errorf("replicas %v, want %v", f.Peers, want)
	}
	clearInfo(&f)
	if f.Peers != nil {
		t.Errorf("replicas of an earlier reply remain: %v", *f.Peers)
	}
}
