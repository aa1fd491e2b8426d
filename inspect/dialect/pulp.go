package dialect

import "strings"

// pulp is the Redis worker of Pulp. It takes a task's lock and those of the task's resources in
// one step, all without a TTL. A resource is a string for its one writer, or a set of its readers.
// Its values are not unique: a worker has one name for all its tasks, and keeps it when its pod restarts.
type pulp struct{ repeating }

const (
	pulpResource = "pulp:resource_lock:"
	pulpTask     = "task:"
)

func (pulp) Name() string { return "pulp" }

func (pulp) naming() Naming { return NamesProcess }

func (pulp) Patterns() []string { return []string{pulpResource + "*", pulpTask + "*-*-*-*-*"} }

var pulpBehaviour = Habits{
	Endless: true,
	Consequence: "a task stays blocked until both its task: key and its resource locks are free; " +
		"--owner releases all locks of a worker",
}

func (pulp) Recognise(e Entry) (Decoded, bool) {
	if id, _ := under(e.Key, pulpTask); isUUID(id) {
		// Other programs have such keys, so the value has to name a worker as Pulp does.
		// A number at a two-part domain is more often an email address.
		h := pulpHolder(e.text(), "")
		if (h.PID == 0 || strings.Count(h.Host, ".") == 1) && h.Token != "immediate-"+id {
			return Decoded{}, false
		}
		return Decoded{Confidence: Likely, Kind: Job, Holders: []Holder{h}, Habits: pulpBehaviour}, true
	}

	if _, ok := under(e.Key, pulpResource); !ok {
		return Decoded{}, false
	}
	d := Decoded{Confidence: Certain, Kind: ReadWrite, Habits: pulpBehaviour}
	if e.Type == "set" {
		for _, i := range e.Items {
			d.Holders = append(d.Holders, pulpHolder(i.Name, "read"))
		}
		sortByToken(d.Holders)
	} else if e.text() != "" {
		d.Holders = []Holder{pulpHolder(e.Value, "write")}
	}
	return d, len(d.Holders) > 0
}

// pulpHolder reads a worker's name, pid@host.
func pulpHolder(name, mode string) Holder {
	h := Holder{Token: name, Mode: mode, Count: 1}
	if !mayName(name) {
		return h
	}
	h.Owner = name
	number, host, _ := strings.Cut(name, "@")
	if pid, ok := pidOf(number); ok && mayBeHost(host) {
		h.Host = host
		h.PID = pid
	}
	return h
}

// Release does to one key what Pulp's own release does. Its waiters poll.
func (d pulp) Release(e Entry, h Holder) (Release, error) {
	if e.Type != "set" {
		return compareAndDelete(e, h)
	}
	return removeHolder(d, e, h)
}
