package dialect

import (
	"testing"
	"time"
)

func TestALockWordAloneShowsNoValue(t *testing.T) {
	of := Libraries{Prefix: "vault:", Named: []string{"mine:*"}, Locks: []string{"taught:*"}}
	shows := func(key, value string) bool {
		d, _ := of.Recognise(Text(key, value))
		return of.Shows(Text(key, value), d)
	}
	for _, value := range []string{
		"1", "locked", "4711", "1798139662", "2026-12-24T09:14:03Z", "10.0.0.7", "web-1", "api-5d8f7-x2k4p.prod", "web-1:812", "812@web-1",
		vRandomUUID, "billing:" + vRandomUUID, "ana::1798139662",
	} {
		if !shows("billing:lease:db", value) {
			t.Errorf("%q is masked", value)
		}
		if shows("vault:lease:db", value) || shows("Credentials:db:lease", value) {
			t.Errorf("%q is shown under the name of a secret", value)
		}
	}
	for _, value := range []string{
		"hvs.SECRET3CAESIJ8f7a6sd5f7a6s5df", "hunter2", "correct-horse-battery", "S3cret!pw", "4111111111111111", "sk-live-9f8a7s6d5f4g3h2j1k",
		"app:hunter2", vRandomUUID + ":Xk3j9Qm2Lp7Zt5Rw8",
	} {
		if shows("billing:lease:db", value) || !shows("lock:db", value) || !shows("mine:db", value) || !shows("taught:db", value) {
			t.Errorf("%q must be shown only where the user keeps locks", value)
		}
	}
}

func TestAnIDFieldIsNoCertainLock(t *testing.T) {
	of := Libraries{Prefix: "orders:", Locks: []string{"taught:*"}}
	for key, want := range map[string]What{
		"orders:4:lease_id": Perhaps, "orders:4:leaseId": Perhaps, "orders:4:LOCK-ID": Perhaps, "cars:4:lease:uuid": Perhaps, "lease:4:tenant_id": Perhaps,
		"orders:4:lease": Lock, "orders:lock:paid": Lock, "orders:lock:user_id:7": Lock,
		"orders:lock:x7qId": Lock, "lock:next_id": Lock, "taught:lease_id": Lock,
	} {
		for _, ttl := range []time.Duration{time.Minute, Endless} {
			c := Clues{Entry: Text(key, vRandomUUID), Life: ttl}
			c.Decoded, c.By = of.Recognise(c.Entry)
			if got := of.Identify(c); got.Is != want {
				t.Errorf("%s for %s is %d: %s", key, ttl, got.Is, got.Why)
			}
		}
	}
}
