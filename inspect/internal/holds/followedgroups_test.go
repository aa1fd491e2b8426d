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
		{"q1:active", "q2:active", true}, // two queues, without a namespace
		{"sync:eu1:running", "sync:eu1:done", false},
		{"app:job1", "app:user1", false},
		{"app:job1:owner", "app:doc1:owner", false},
		{"job1:active", "user1:active", false},
		{"app:q1", "app:u1", false},       // a queue and a user
		{"q1:active", "u1:active", false}, // the same, without a namespace
	} {
		log := new(Log)
		log.Follow(c.released, true)
		followed, usesTTL := log.Followed(c.other)
		if followed != c.want || usesTTL != c.want {
			t.Errorf("%s beside %s: followed %v, with a TTL %v", c.other, c.released, followed, usesTTL)
		}
	}
}

func TestWhatFollowingAKeyChanges(t *testing.T) {
	nothing := func(*Log) {}
	polled := func(l *Log) { l.Follow("sync:1", false) }
	traced := func(l *Log) { l.Follow("sync:1", true) }
	manyGroups := func(l *Log) {
		for n := range 256 {
			l.Follow(wordFor(n)+":1", false)
		}
	}
	type result struct{ followed, usesTTL, changed bool }
	for name, c := range map[string]struct {
		before  func(*Log)
		key     string
		usesTTL bool
		want    result
	}{
		"polling finds the first lock":    {nothing, "sync:2", false, result{followed: true, changed: true}},
		"polling finds a second one":      {polled, "sync:2", false, result{followed: true}},
		"a trace then sees a release":     {polled, "sync:2", true, result{true, true, true}},
		"a trace sees a second release":   {traced, "sync:2", true, result{followed: true, usesTTL: true}},
		"polling then finds a lock":       {traced, "sync:2", false, result{followed: true, usesTTL: true}},
		"a name begins with its ID":       {nothing, "4711:sync", true, result{}},
		"a server has hundreds of groups": {manyGroups, "sync:2", true, result{}},
	} {
		log := new(Log)
		c.before(log)
		log.Changes()
		log.Follow(c.key, c.usesTTL)
		followed, usesTTL := log.Followed(c.key)
		_, changed := log.Changes()
		got := result{followed, usesTTL, len(changed) > 0}
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
