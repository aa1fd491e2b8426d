package wording

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// MayBeLabel reports whether an owner's name is only a word beside the token, as in billing:UUID, and
// nothing marks it as a host. A search for a process of that name finds none or the wrong one, so no
// advice or release may rest on it.
func MayBeLabel(library string, o inspect.Owner) bool {
	hasOnlyName := o.Name != "" && o.Host == ""
	isPart := hasOnlyName && o.Name != o.Token && strings.Contains(o.Token, o.Name)
	if !isPart || library == dialect.Dlock {
		return false
	}
	isMarked := slices.ContainsFunc([]string{`"`, "=", "@"}, func(mark string) bool {
		return strings.Contains(o.Token, mark+o.Name)
	})
	isNumbered := strings.TrimRight(o.Name, "0123456789") != o.Name
	return !isMarked && !isNumbered && !MachineName().MatchString(o.Name)
}

// HasGuessedHolder is [MayBeLabel] for a lock's holder. The other stores report their holders themselves.
func HasGuessedHolder(l *inspect.Lock) bool {
	o, _ := l.Holder()
	return l.OnRedis() && MayBeLabel(l.Library, o)
}

// MachineName matches the names that platforms generate, which may look random.
var MachineName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(strings.Join([]string{
		`-[bcdfghjklmnpqrstvwxz0-9]{8,10}-[bcdfghjklmnpqrstvwxz2456789]{5}$`, // a pod of a Deployment or a CronJob
		`\b([a-z]{2,}\d{1,3}){2,4}[a-z]?\b`,                                  // a numbered machine, such as web01prod02
		`(^|@|^main-)[0-9a-f]{12}$`,                                          // a container, also in n8n's ID
		`\bi-[0-9a-f]{17}\b`,                                                 // an EC2 instance
		`\bip(-\d{1,3}){4}\b`,
		`\b\d{1,3}(\.\d{1,3}){3}\b`,
		`\.(internal|local|lan|com|net|org)$`, // a host with its domain
	}, "|"))
})
