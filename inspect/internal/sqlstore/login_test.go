package sqlstore

import (
	"errors"
	"testing"
	"time"

	"dlock/inspect/store"
)

func TestWhenARejectedPasswordIsSentAgain(t *testing.T) {
	onScreen, exporter := store.Request{Retry: true, Find: &store.Find{}}, store.Request{Retry: true, Find: &store.Find{Background: true}}
	for name, c := range map[string]struct {
		request  store.Request
		after    time.Duration
		password string
		want     bool
	}{
		"the live view":         {onScreen, 24 * time.Hour, "typo", false},
		"a refresh":             {store.Request{Refresh: true}, 0, "typo", true},
		"the exporter, at once": {exporter, time.Minute, "typo", false},
		"the exporter, later":   {exporter, unattendedRetry, "typo", true},
		"another password":      {exporter, 0, "rotated", true},
	} {
		var l Login
		l.Reject("typo", errors.New("denied"))
		l.at = l.at.Add(-c.after)
		l.AllowRetry(c.request)
		isSent := l.Check(c.password) == nil
		if isSent != c.want {
			t.Errorf("%s: sent is %t", name, isSent)
		}
	}
}
