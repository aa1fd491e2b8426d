package redis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dlock/inspect/evidence"
	"dlock/inspect/store"
)

const (
	// mutedFor is how long dlock stays unsubscribed after notifications have exceeded the budget.
	mutedFor = time.Minute
	// maxEndings bounds the deletions, expiries and evictions that are kept for the next poll.
	maxEndings = 20_000
	keyevent   = "__keyevent@"
)

// endingEvents are the notifications that end a key.
var endingEvents = map[string]evidence.EndCause{
	"del":     evidence.KeyDeleted,
	"expired": evidence.KeyExpired,
	"evicted": evidence.KeyEvicted,
}

// notices is what a tracker keeps of keyspace notifications. The tracker's mutex guards it.
type notices struct {
	credit credit
	// keyspace says that a message has arrived on a __keyspace@ channel. The __keyevent@ channels, which report the
	// same events, are then not needed.
	keyspace bool
	muted    time.Time
	count    int
	about    map[string]struct{} // keys whose notifications wake the Watch
	// written has those keys of the field about that were written since the Watch last read them.
	written map[string]struct{}
	endings []evidence.KeyEnd
	wake    chan<- struct{}
}

// noticePatterns returns the pub/sub patterns for keyspace notifications. If complete is true, every lock has one of
// the prefixes, and the __keyspace@ patterns cover only those. Otherwise they cover all keys.
// flags is the setting notify-keyspace-events. If it is unknown, both __keyspace@ and __keyevent@ channels are tried.
func noticePatterns(flags evidence.Maybe[string], db int, prefixes []string, complete bool) (patterns []string) {
	if !complete {
		prefixes = []string{""}
	}
	if !flags.Known || strings.Contains(flags.Value, "K") {
		literal := strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)
		for _, prefix := range prefixes {
			patterns = append(patterns, fmt.Sprintf("__keyspace@%d__:%s*", db, literal.Replace(prefix)))
		}
	}
	if !flags.Known || patterns == nil && strings.Contains(flags.Value, "E") {
		for _, event := range []string{"del", "expired", "evicted"} {
			patterns = append(patterns, fmt.Sprintf("%s%d__:%s", keyevent, db, event))
		}
	}
	return patterns
}

// wanted returns the channel patterns to subscribe to now. Keyevent channels report all keys of a database, so they are
// dropped once a keyspace channel is known to work. For mutedFor after notifications have exceeded the budget, the kind
// of channel that delivers them is dropped too.
func (n *notices) wanted(patterns []string, now time.Time) []string {
	muted := now.Sub(n.muted) < mutedFor
	return slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		if strings.HasPrefix(pattern, keyevent) {
			return muted || n.keyspace
		}
		return muted && n.keyspace
	})
}

// take records one notification. It returns the key that the notification is about, unless the function matches rejects
// that key or the notification is ignored.
func (n *notices) take(channel, message string, matches func(key string) bool, now time.Time) (key string, ok bool) {
	if !n.credit.spend(1, now) {
		n.muted = now
		n.credit.left = 0
	}

	_, key, _ = strings.Cut(channel, "__:")
	event := message
	if !strings.HasPrefix(channel, keyevent) {
		n.keyspace = true
	} else if n.keyspace {
		return "", false
	} else {
		key, event = event, key
	}
	// A keymiss event is ignored, since dlock's own reads of missing keys cause it.
	if event == "keymiss" || !matches(key) {
		return "", false
	}

	n.count++
	if cause, ends := endingEvents[event]; ends && len(n.endings) < maxEndings {
		n.endings = append(n.endings, evidence.KeyEnd{Key: key, Cause: cause, At: now})
	}
	if _, known := n.about[key]; known && len(n.written) < store.NoticeMost {
		n.written[key] = struct{}{}
		store.Signal(n.wake)
	}
	return key, true
}

// listener gives a Watch the notifications of a server's current tracker.
type listener struct {
	server *server
	wake   chan<- struct{}
}

// Listen returns the keyspace notifications that the server's tracker receives, or nil if the server sends none. It
// never changes notify-keyspace-events to enable them.
func (srv *server) Listen(_ context.Context, wake chan<- struct{}) store.Notices {
	if l := (listener{srv, wake}); l.Count().Known {
		return l
	}
	return nil
}

func (l listener) with(use func(*tracker)) {
	if t := l.server.tracking.tracker.Load(); t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		use(t)
	}
}

func (l listener) About(keys []string) {
	about := make(map[string]struct{}, len(keys))
	for _, key := range keys {
		about[key] = struct{}{}
	}
	l.with(func(t *tracker) {
		t.about = about
		t.wake = l.wake
	})
}

func (l listener) Pick(most int, into map[string]struct{}) (more bool) {
	l.with(func(t *tracker) {
		for key := range t.written {
			more = len(into) >= most
			if more {
				return
			}
			into[key] = struct{}{}
			delete(t.written, key)
		}
	})
	return more
}

func (l listener) Count() (count evidence.Maybe[int]) {
	configured := l.server.known().Notifies
	l.with(func(t *tracker) {
		sendsNotices := configured || t.count > 0
		if t.subscribed && t.why == "" && sendsNotices {
			count = evidence.Known(t.count)
		}
	})
	return count
}

func (l listener) Endings() (endings []evidence.KeyEnd) {
	l.with(func(t *tracker) {
		endings = t.endings
		t.endings = nil
	})
	return endings
}
