package words

import (
	"testing"

	"dlock/inspect"
)

func TestTheWordForALongNameBelongsToItsLock(t *testing.T) {
	const long = "app:rebuild-the-search-index-of-tenant-4711"
	const uuid = "abcdefab-1b2c-4d3e-8f4a-5b6c7d8e9f01"
	const entry = "entry:328e903261da9a43:job"
	for _, c := range []struct{ key, token, want string }{
		{long, entry, "tenant-4711"},
		{long, "sha256:f8105a3261da9a43", "tenant-4711"},
		{long, "hash:328e903261da9a43", "tenant-4711"},
		{long, "worker-" + uuid, "tenant-4711"},
		{long, `{"owner":"web-1"}`, "tenant-4711"},
		{long, "eyJhbGciOiJIUzI1NiJ9.e30.abc", "tenant-4711"},
		{long, "1772421600", "tenant-4711"},
		{long, "locked", "tenant-4711"},
		{long, "\x00\x01", "tenant-4711"},
		{long + ":lock", entry, "tenant-4711"},
		{long + "_LOCK", entry, "tenant-4711"},
		{"lock:{" + uuid + "}", entry, "5b6c7d8e9f01"},
		{"lock:send_the_monthly_report_for_customers", entry, "customers"},
		{"lock:send_the_monthly_report_of_subscriptions_42", entry, "subscriptions_42"},
		{"lock:report for acme", entry, "acme"},
		{"lock:注文", entry, "328e"},
		{"lock:注文-1", "sha256:f8105a3261da9a43", "f810"},

		// These are specific without the end of the name.
		{long, uuid, "abcd"},
		{long, uuid + ":57", "abcd"},
		{long, "V1StGXR8_Z5jdHi6B-myT", "V1St"},
		{long, "4200:" + uuid, "4200"},
		{"app:jobs", entry, "jobs"},
	} {
		got, _ := ArmWord(inspect.Lock{ID: inspect.ID{Key: c.key}}, c.token)
		if got != c.want {
			t.Errorf("%q with %q: %q, want %q", c.key, c.token, got, c.want)
		}
	}
}
