package holds

import "testing"

func TestTheSiblingsOfAFollowedKey(t *testing.T) {
	for _, c := range []struct {
		released, other string
		want            bool
	}{
		{"sync:1", "sync:2", true},
		{"sync:eu1:running", "sync:us2:running", true},
		{"sync_1a_running", "sync_22_running", true},
		{"job1:running", "job2:running", true},
		{"sync:eu1:running", "sync:eu1:done", false},
		{"app:job1", "app:user1", false},
		{"app:job1:owner", "app:doc1:owner", false},
		{"job1:active", "user1:active", false},
	} {
		log := new(Log)
		Follow(log, c.released, true)
		followed, usesTTL := log.Followed(c.other)
		if followed != c.want || usesTTL != c.want {
			t.Errorf("%s beside %s: followed %v, with a TTL %v", c.other, c.released, followed, usesTTL)
		}
	}
}
