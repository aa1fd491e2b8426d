package trace

import (
	"fmt"
	"testing"
)

func TestIncidentsAreReadOnceAndDroppedLocksAreFreed(t *testing.T) {
	const overruns, maxLocks = 40, 4
	replay := New(Config{MaxLocks: maxLocks})
	var reader IncidentReader
	serials := make(map[int]string)
	for n := range overruns {
		key := fmt.Sprintf("lock:job:%d", n)
		start := 1000 * n
		rows := fmt.Sprintf("%[2]d 9 DEL %[1]s; %[3]d 1 SET %[1]s $A NX PX 200; %[4]d 1 EVALSHA r 1 %[1]s $A | get %[1]s",
			key, start+10, start+100, start+700)
		sample(t, replay, n+1, rows)
		reader.Collect(replay)
		for _, incident := range reader.Read() {
			serials[incident.Serial] = incident.Key
		}
	}

	if len(serials) != overruns {
		t.Errorf("got %d incidents, want %d: %v", len(serials), overruns, serials)
	}
	if kept := len(replay.table.withFindings); kept > maxLocks {
		t.Errorf("%d locks with findings stay in memory, want at most %d", kept, maxLocks)
	}
}
