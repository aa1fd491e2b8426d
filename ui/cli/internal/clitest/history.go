package clitest

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"dlock/inspect"
	"dlock/inspect/dialect"
)

// AtSecond is n seconds after [Now].
func AtSecond(n int) time.Time { return Now.Add(time.Duration(n) * time.Second) }

// QueuedAt is a snapshot of lock:pay. Names are tokens too, and all waiters came in second 0.
func QueuedAt(second int, holder string, since int, waiters ...string) inspect.Snapshot {
	l := Lock("lock:pay", ExpiresIn(time.Hour), holder)
	l.Owners[0].Name = holder
	l.Owners[0].Holds = true
	l.HeldSince = AtSecond(since)
	l.Waiters = inspect.Known(len(waiters))
	for _, w := range waiters {
		l.WaiterList = append(l.WaiterList, dialect.Waiter{Token: w, Owner: w, Since: Now})
	}
	s := Snapshot(1, []inspect.Lock{l})
	s.At = AtSecond(second)
	s.Interval = time.Second
	return s
}

// Later is a snapshot some time after Now.
func Later(s inspect.Snapshot, after time.Duration) inspect.Snapshot {
	s.Seq += uint64(after)
	s.At = Now.Add(after)
	return s
}

// WithEvents replaces the events of a snapshot.
func WithEvents(s inspect.Snapshot, dropped uint64, events ...inspect.Event) inspect.Snapshot {
	s.Events = events
	s.EventsDropped = dropped
	return s
}

// AuditedAt is the audit log's line for a release of lock:pay.
func AuditedAt(second int, token, outcome string) string {
	return fmt.Sprintf(`{"schema":1,"at":%q,"attempt":"%d","operator":"root@desk","sudo_user":"ana",`+
		`"key":"lock:pay","token_sha256":%q,"reason":"it | hangs","outcome":%q}`+"\n",
		AtSecond(second).Format(time.RFC3339Nano), second, TokenSHA256(token), outcome)
}

// TokenSHA256 is what stands for a token in the audit file, and for a hidden value.
func TokenSHA256(token string) string {
	sum := sha256.Sum256([]byte(token))
	return hex.EncodeToString(sum[:8])
}
