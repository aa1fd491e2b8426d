package lockcore

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2/server"
)

func TestARunOfAScriptReadsInfoOnce(t *testing.T) {
	t.Parallel()
	n := newStillNode(t, maxBatchSize)
	var reads atomic.Int64
	n.Server().SetPreHook(func(peer *server.Peer, command string, _ ...string) bool {
		if command == "INFO" {
			reads.Add(1)
			peer.WriteBulk("# Server\r\nrun_id:present\r\nuptime_in_seconds:1\r\nconnected_slaves:1\r\n")
		}
		return command == "INFO"
	})
	cfg := &config{prefix: DefaultPrefix, ttl: 10 * time.Second}
	marker := SingleMarkerKey(cfg.prefix)
	if err := n.Set(marker, formatMarker(quarantinedSince(fenceEpoch.UnixMilli()), 10000, "present")); err != nil {
		t.Fatal(err)
	}

	var returns, renewals []*call
	for i := range maxBatchSize {
		e := newEntry(cfg, marker, Key(cfg.prefix, fmt.Sprint("job", i)), newToken(1, "web-3:4711").withListedNodes(1))
		request := e.call(reinstateScript, 1, 0, 5000)
		request.args = []any{"earlier"}
		returns = append(returns, request)
		renewals = append(renewals, e.call(extendScript, 1, 0))
	}
	for _, c := range []struct {
		calls    []*call
		sections int64
	}{{returns, 2}, {renewals, 1}} {
		for _, reply := range n.answers(c.calls) {
			if !strings.HasPrefix(reply, "1 ") || !strings.HasSuffix(reply, " abstains present") {
				t.Fatalf("the reply is %q", reply)
			}
		}
		if got := reads.Swap(0); got != c.sections {
			t.Errorf("INFO ran %d times, want %d", got, c.sections)
		}
	}
}
