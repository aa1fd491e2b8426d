package redis

import (
	"testing"

	"dlock/inspect/evidence"
)

func TestInfoTellsOfPausedWrites(t *testing.T) {
	var f evidence.Facts
	for info, want := range map[string]bool{"paused_actions:write": true, "paused_actions:all": true, "paused_actions:none": false, "role:master": false} {
		f.Paused = !want
		clearInfo(&f)
		readInfo(&f, info+"\r\n")
		if f.Paused != want {
			t.Errorf("%s: paused is %v", info, f.Paused)
		}
	}
}
