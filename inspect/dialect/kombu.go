package dialect

import "strings"

// kombu is Celery's transport. The worker that queues unacknowledged tasks again takes
// a lock of redis-py, for five minutes at most.
type kombu struct{ uniqueText }

const kombuMutex = "unacked_mutex"

func (kombu) Name() string { return "kombu" }

func (kombu) Patterns() []string { return []string{"*" + kombuMutex} }

func (kombu) Recognise(e Entry) (Decoded, bool) {
	if !strings.HasSuffix(e.Key, kombuMutex) || !isHex(e.text(), 32) && !isUUID(e.text()) {
		return Decoded{}, false
	}
	h, _ := redisPyHolder(e.Value)
	d := mutex(e, Certain, h)
	d.Library = "kombu/redis-py"
	d.Habits.Consequence = "another Celery worker can requeue unacknowledged tasks"
	return d, true
}
