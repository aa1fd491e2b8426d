// Package sqlstore has the rules that PostgreSQL and MySQL share: when a rejected password is sent again,
// which URLs may have a misplaced one, and what an idle holder means.
//
// Those rules are in login.go, url.go and holder.go. The last also decides how long a waiter counts.
package sqlstore

import (
	"time"

	"dlock/inspect/store"
)

// unattendedRetry is how often a process without a screen repeats a rejected password, since the
// account may have been repaired.
const unattendedRetry = 10 * time.Minute

// Login remembers the password that a server has rejected. Servers and directories lock an account
// after a few failed logins.
type Login struct {
	password string
	err      error
	at       time.Time
}

// Reject records the server's reply to a password.
func (l *Login) Reject(password string, err error) { *l = Login{password, err, time.Now()} }

// Check returns the earlier error if the password must not be sent.
func (l *Login) Check(password string) error {
	if password != l.password {
		l.err = nil
	}
	return l.err
}

// AllowRetry permits one more attempt if the user has asked for it, or if it is due and there is no user to ask.
func (l *Login) AllowRetry(r store.Request) {
	isUnattended := r.Find != nil && r.Find.Background
	if r.Refresh || isUnattended && time.Since(l.at) >= unattendedRetry {
		l.err = nil
	}
}
