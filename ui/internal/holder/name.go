package holder

import (
	"net/netip"
	"regexp"
	"strings"
	"sync"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/zookeeper"
	"dlock/ui/internal/lockdesc"
)

// reliablePlaces returns the placeholder values from which "gone" can be concluded: those that name a machine or
// a process. A command finds nothing for a random ID, a thread or a job, whether the holder is running or not.
// The rule is stricter than that for showing a name, since "gone" can lead to a release.
func (h Hold) reliablePlaces() map[byte]string {
	places := h.places()
	if h.Owner.Host != "" && !h.hasReliableHost() {
		// The number after an ID or a thread is no PID.
		places['h'] = ""
		places['p'] = ""
	}
	if !h.isCalledByHost() && !h.namesProcess(h.named()) {
		places['o'] = ""
	}
	return places
}

// naming is what the holder's name stands for. In other stores than Redis, it is mostly that of a session's client.
func (h Hold) naming() dialect.Naming {
	switch {
	case h.Library == "", h.Library == dialect.Unknown:
		return dialect.NamedByApplication
	case h.Store == dialect.Redis:
		return dialect.NamingOf(h.Library)
	case h.Store == dialect.ZooKeeper:
		return zookeeper.NamingOf(h.Library)
	}
	return dialect.NamesProcess
}

// hasReliableHost reports whether the owner's host is the name of a machine.
func (h Hold) hasReliableHost() bool {
	const longestOfWindows = 15 // such names are often generated, as RD0003FF1A2B3C is
	host := whoIs(h.Owner).host
	if host == "" {
		return false
	}
	isGuessed := h.naming() != dialect.NamesProcess
	isShort := len(host) <= longestOfWindows && host[0] > '9' && !otherName().MatchString(host)
	return !isGuessed || isShort || readsAsProcess(host)
}

func (h Hold) isCalledByHost() bool {
	return h.hasReliableHost() && whoIs(h.Owner).name == h.Owner.Host
}

// named returns the owner whose name is %o. Some libraries report a whole value such as web-3:UUID as the name.
// That is read like a plain lock's value.
func (h Hold) named() inspect.Owner {
	name := h.Owner.Name
	if name == "" || h.isCalledByHost() || readsAsProcess(whoIs(h.Owner).name) {
		return h.Owner
	}
	d, _ := plainLock().Recognise(dialect.Text("", name))
	inner := d.Holders[0]
	o := inspect.Owner{Token: name, Name: inner.Owner, Host: inner.Host, PID: inner.PID}
	if o.Name == name || !h.namesProcess(o) {
		return h.Owner
	}
	return o
}

func plainLock() dialect.Dialect {
	d, _ := dialect.ByName(dialect.Unknown)
	return d
}

// namesProcess reports whether an owner's name is that of a machine or a process, by its text and its
// place in the value.
func (h Hold) namesProcess(o inspect.Owner) bool {
	w := whoIs(o)
	if h.naming() == dialect.NamesNoProcess || !readsAsProcess(w.name) {
		return false
	}
	// A thread can have any name, so what follows a client's ID needs a sign of being a host.
	followsID := h.Library == "redislock" && o.Name != "" || followsRandomID(o)
	if followsID && w.host == "" && !machineName().MatchString(w.name) {
		return false
	}
	if lockdesc.MayBeLabel(h.Library, o) && wholeName(o) == "" { // a longer name is checked as well
		return false
	}
	hasOtherToken := !dialect.Repeats(plainLock(), o.Token)
	mayBeToken := o.Host == "" && !hasOtherToken && strings.Contains(o.Token, w.name)
	return !mayBeToken || !hasRandomLetters(w.name) && !isShortToken(w.name)
}

// readsAsProcess reports whether a name is one that people or platforms give to machines and processes.
func readsAsProcess(name string) bool {
	if _, err := netip.ParseAddr(name); err == nil {
		return true
	}
	isInitial := len(name) == 1 && name[0] > '9'
	isChosen := dialect.Chosen(machineName().ReplaceAllString(name, ".host.")) != ""
	return (isInitial || isChosen) && !otherName().MatchString(name)
}

// followsRandomID reports whether the name comes directly after an ID in the token, other than as ID@host.
func followsRandomID(o inspect.Owner) bool {
	for _, at := range leadingID().FindAllStringSubmatchIndex(o.Token, -1) {
		isTime := strings.Trim(o.Token[at[2]:at[3]], "0123456789") == ""
		if !isTime && o.Name != "" && strings.HasPrefix(o.Token[at[1]:], o.Name) {
			return true
		}
	}
	return false
}

func anyOf(patterns ...string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(strings.Join(patterns, "|")) })
}

var (
	// leadingID matches the end of a UUID or of another long ID, and the separator after it.
	leadingID = anyOf(`(-[[:xdigit:]]{12}|[[:alnum:]]{12,})[-_:|#.,;/+ ]+`)

	machineName = lockdesc.MachineName

	// otherName matches words that name no machine and no process.
	otherName = anyOf(
		// The default names of threads and pool members in Java, Kotlin, Python and Go.
		`(?i:(^|[:@])main$|thread[-_:]?\d*$|threadpool|goroutine|^mainprocess$|poolworker-\d)`,
		`(?i:-(exec|nio|epoll)(-\d+)?$|executor-\d+$|(forkjoinpool|dispatcher).*-worker|scheduler_worker)`,
		`(?i:^(scheduling|task|parallel|boundedelastic|dummy|qtp\d+)-\d+$)`,
		// What an ID is labelled with, and what is written for lack of a name.
		`(?i:^(client|owner|session|request|req|task|job|tx|immediate|non_clustered)$|(^|@)unknown$)`,
		// A thread's address or a time in milliseconds, which Quartz appends to the host.
		`\d{13}$`,
		// The rest of a value that was split at the wrong place.
		`^[_:]`,
	)
)
