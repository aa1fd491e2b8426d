package dialect

import (
	"strings"
	"time"
)

// n8n is the leader among several main processes of n8n, which alone runs triggers and
// pollers. The value is the process's id.
// Its values are not unique: a process keeps its id.
type n8n struct{ repeatingText }

const n8nLeader = ":main_instance_leader"

func (n8n) Name() string { return "n8n" }

func (n8n) naming() Naming { return NamesProcess }

func (n8n) Patterns() []string { return []string{"*" + n8nLeader} }

func (n8n) Recognise(e Entry) (Decoded, bool) {
	if !strings.HasSuffix(e.Key, n8nLeader) || !isOneWord(e.text()) {
		return Decoded{}, false
	}
	d := mutex(e, Certain, Holder{Owner: e.Value})
	d.Habits = Habits{
		Renews: 3 * time.Second, Recreates: true, Careless: true,
		Consequence: "the leader stops its triggers and pollers, " +
			"and the next main process to acquire the lock starts them",
	}
	return d, true
}
