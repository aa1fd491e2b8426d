package dialect

import (
	"regexp"
	"sync"
)

// This file recognises the names of workers and pods. It is stricter than [LockForm], which maple-2031 has too.

// podName matches a pod of a Deployment or a CronJob. Kubernetes generates its suffixes without vowels, 0, 1 and 3.
var podName = sync.OnceValue(func() *regexp.Regexp {
	const generated = `[bcdfghjklmnpqrstvwxz24-9]`
	return regexp.MustCompile(`^([a-z]+\d?-)+(` + generated + `{8,10}|\d{8})-` + generated + `{5}$`)
})

// numberedName matches mail-worker-8 and web.1, and captures the last word. A longer number may be a year or a PIN.
var numberedName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:[a-z]+[-._])*([a-z]+)[-._]\d{1,3}$`)
})

var roleWords = vocabularyOf("worker runner scheduler consumer executor cron batch celery sidekiq " +
	"web app api backend server host node pod instance replica")

// isWorkerName reports whether a value is a pod's name, or a role with a number.
func isWorkerName(value string) bool {
	if len(value) > maxCustomToken {
		return false
	}
	numbered := numberedName().FindStringSubmatch(value)
	return numbered != nil && roleWords.has(numbered[1]) || podName().MatchString(value)
}
