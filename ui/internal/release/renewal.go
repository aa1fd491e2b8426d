package release

import (
	"time"

	"dlock/inspect"
	"dlock/inspect/evidence"
)

// maxRenewalWait covers the usual watchdogs, which renew at a third of a TTL of up to 90 s.
const maxRenewalWait = 30 * time.Second

// holderExpiry is the expiry that a renewal by this token's holder moves; zero if there is none.
func holderExpiry(l *inspect.Lock, token string) time.Time {
	if !l.OnRedis() {
		return time.Time{}
	}
	owner, _ := OwnerWith(l, token)
	return owner.Expiry.At
}

// CanRenew reports whether a read could show a renewal by this token's holder.
func CanRenew(l *inspect.Lock, token string) bool { return !holderExpiry(l, token).IsZero() }

// RenewalWait is how long after its read a hold has to be watched: until nine tenths of its
// TTL are known to have passed without a renewal. The idle time counts, as a renewal resets it.
func RenewalWait(l *inspect.Lock, token string, at time.Time) time.Duration {
	if !CanRenew(l, token) {
		return 0
	}
	left := holderExpiry(l, token).Sub(at)
	quiet := max(0, l.Idle.Value-evidence.IdleGrain)
	return max(0, min((quiet+left)/10*9, maxRenewalWait)-quiet)
}

// IsRenewed reports whether a later read shows that the holder's TTL was extended, and so that it is alive whatever
// a holder command says. byAnyHolder says that the lock's holders share that TTL.
func IsRenewed(before, later *inspect.Lock, token string) (renewed, byAnyHolder bool) {
	slack := evidence.OtherClockSlack
	for _, c := range before.Copies {
		slack = max(slack, evidence.OtherClockSlack+c.RTT)
	}
	owner, _ := OwnerWith(before, token)
	hasOthers := len(before.Holders()) > 1 || len(later.Holders()) > 1
	return holderExpiry(later, token).After(holderExpiry(before, token).Add(slack)), hasOthers && owner.Until.IsZero()
}
