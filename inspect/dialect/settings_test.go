package dialect

import "testing"

func TestSettingsOf(t *testing.T) {
	for _, c := range []struct{ library, key, want string }{
		{"shedlock", "job-lock:default:reports", "lockAtMostFor"},
		{"laravel", "app-database-laravel_unique_job:Report", "uniqueFor"},
		{"laravel", "app-database-framework/command-report", ""},
		{"redis-py/django-redis", ":1:report", "timeout"},
		{"bull/bullmq", "bull:q:1:lock", "lockDuration"},
		{"redis-py/shedlock", "report", ""},
		{"pottery", "redlock:report", ""},
		{Unknown, "lock:report", ""},
		{"", "lock:report", ""},
	} {
		if s := SettingsOf(c.library, c.key); s.TTL != c.want || (s.Library != "") != (c.want != "") {
			t.Errorf("%s, %s: %+v, want %q", c.library, c.key, s, c.want)
		}
	}
}
