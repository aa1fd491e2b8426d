package node

import (
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestATimeoutDuringASuspensionStartsAgain(t *testing.T) {
	for name, c := range map[string]struct {
		suspended, replyAfter time.Duration
		timesOut              bool
	}{
		"the server is late":         {0, 1500 * time.Millisecond, true},
		"this process was suspended": {time.Minute, 0, false},
		"both":                       {time.Minute, 2 * time.Minute, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			defer client.Close()
			reply := time.AfterFunc(c.replyAfter, func() { _, _ = server.Write([]byte("+")) })
			defer reply.Stop()
			r := timedReader{conn: client}
			if err := r.setTimeout(time.Second); err != nil {
				t.Fatal(err)
			}
			time.Sleep(c.suspended)
			if _, err := r.Read(make([]byte, 1)); (err != nil) != c.timesOut {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}
