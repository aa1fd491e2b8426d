package lockdesc

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// NameAndHost are the raw bytes by which filters and sort orders find an owner; either is "" if it is unknown.
// An address counts only once a trace has confirmed it.
func NameAndHost(l *inspect.Lock, o *inspect.Owner) (name, host string) {
	c := ClientOf(l, o)
	if c.Identity == ByAddress && c.Traced.Certain {
		return c.Traced.Addr, c.Traced.Host()
	}
	return c.Name, o.Host
}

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
	return !isMarked && !readsAsMachine(o.Name)
}

func readsAsMachine(name string) bool {
	isNumbered := strings.TrimRight(name, "0123456789") != name
	return isNumbered || MachineName().MatchString(name)
}

// NameAProcess reports whether advice may tell the user to look for a process with the first holder's name. A value
// such as "importing" is shown as a name, but is not one.
func (h Holders) NameAProcess() bool {
	if h.Len() == 0 {
		return false
	}
	o := h.owners[0]
	if o.Name == "" {
		return readsAsMachine(o.Called())
	}
	return !h.lock.OnRedis() || !MayBeLabel(h.lock.Library, o) // the other stores report their holders themselves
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
