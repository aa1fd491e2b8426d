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

// roleWords lacks words such as app, api and server, which also say what a password is for.
var roleWords = vocabularyOf("worker runner scheduler consumer executor cron celery sidekiq pod")

// webProcess matches web.1 and web-3. After other words, web may be part of a password.
var webProcess = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^web[-.]\d{1,2}$`) })

// isWorkerName reports whether a value is a pod's name, or a role with a number.
func isWorkerName(value string) bool {
	if len(value) > maxCustomToken || hasSecretWord(value, alwaysSecret|credential) {
		return false
	}
	numbered := numberedName().FindStringSubmatch(value)
	hasRole := numbered != nil && roleWords.has(numbered[1])
	return hasRole || webProcess().MatchString(value) || podName().MatchString(value)
}
