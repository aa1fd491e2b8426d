package dialect

import (
	"strings"
	"time"
)

// resqueScheduler is the leader among the schedulers of resque-scheduler or node-resque:
// host:pid, or a name from the settings. Some versions set the expiry by a second
// command; a scheduler that dies in between stops all schedules for good.
// Its values are not unique: a scheduler keeps its name.
type resqueScheduler struct{ repeatingText }

const (
	resqueMaster = "resque_scheduler_master_lock"
	resqueLeader = "resque_scheduler_leader_lock" // newer versions of node-resque
)

func (resqueScheduler) Name() string { return "resque-scheduler" }

func (resqueScheduler) naming() Naming { return NamesProcess }

func (resqueScheduler) Patterns() []string { return []string{"*" + resqueMaster, "*" + resqueLeader} }

func (resqueScheduler) Recognise(e Entry) (Decoded, bool) {
	if !strings.HasSuffix(e.Key, resqueMaster) && !strings.HasSuffix(e.Key, resqueLeader) || !isText(e.text()) {
		return Decoded{}, false
	}
	h, _ := processIn(e.Value, ':')
	h.Owner = e.Value
	d := mutex(e, Certain, h)
	d.Habits = Habits{Renews: 5 * time.Second, Recreates: true, Careless: true}
	return d, true
}

func (resqueScheduler) lostExpiry() string {
	return "The scheduler sets the TTL right after it acquires the lock, " +
		"so it probably died between SETNX and EXPIRE: " +
		"nothing is scheduled until the lock is released."
}
