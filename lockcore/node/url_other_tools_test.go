package node

import (
	"errors"
	"strings"
	"testing"
)

func TestURLsOfOtherTools(t *testing.T) {
	for list, want := range map[string]string{
		"valkey://h":                                "redis://h:6379",
		"VALKEYS://:p@h/2":                          "rediss://:[hidden]@h:6379/2",
		"rediss+cluster://a, b:1,":                  "rediss+cluster://a:6379,b:1",
		"redis+sentinel://,a/m":                     "redis+sentinel://a:26379/m",
		"redis+sentinel://a/0":                      "redis+sentinel://a:26379/0",
		"redis-sentinel://a,b/3?sentinelMasterId=m": "redis+sentinel://a:26379,b:26379/m/3",
		"rediss-sentinel://a#m":                     "rediss+sentinel://a:26379/m",
		"redis+socket:///a.sock?database=1":         "unix:///a.sock?db=1",
		"redis+socket:///a.sock?virtual_host=2":     "unix:///a.sock?db=2",
		"redis://h?dbindex=2":                       "redis://h:6379/2",
		"h:1 [::1]:2/3":                             "redis://h:1 redis://[::1]:2/3",
		"rediss://h?ssl_cert_reqs=CERT_NONE":        "rediss://h:6379?ssl_cert_reqs=none",
		"redis://h?ssl=true&ssl_cert_reqs=required": "rediss://h:6379",
		` " redis://h?protocol=3" `:                 "redis://h:6379",
		`"redis://a redis://b"`:                     "redis://a:6379 redis://b:6379",
		`'redis://a', 'redis://b'`:                  "redis://a:6379 redis://b:6379",
		"redis://:p;q,@a;redis://:;@b ; redis://c":  "redis://:[hidden]@a:6379 redis://:[hidden]@b:6379 redis://c:6379",
		"redis://h/1?min_idle_conns=2&pool_fifo=1":  "redis://h:6379/1",
		"redis://h?read_only=0&identitySuffix=a":    "redis://h:6379",
		"rediss://h?skip_verify=true":               "rediss://h:6379?ssl_cert_reqs=none",
		"rediss://h?skip_verify=1&skip_verify=0":    "rediss://h:6379",
		"rediss://h?tls_verify_node_host=true":      "rediss://h:6379",
		"redis://a:1 b:2":                           "redis://a:1 redis://b:2",
		"redis://:p,q@a,redis+sentinel://b,c/m":     "redis://:[hidden]@a:6379 redis+sentinel://b:26379,c:26379/m",
	} {
		var got []string
		for _, url := range Split(list) {
			shown, err := Mask(url)
			if err != nil {
				t.Errorf("%s: %v", list, err)
			}
			got = append(got, shown)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q", list, got)
		}
	}
}

func TestTheHintListsEveryCharacterThatNeedsEscaping(t *testing.T) {
	for c := '!'; c <= '~'; c++ {
		secret := "x" + string(c) + "y"
		got, err := parse("redis://" + secret + ":" + secret + "@h")
		intact := err == nil && got.username == secret && got.password == secret
		if !intact && !strings.Contains(hint, " "+string(c)+" ") {
			t.Errorf("%c does not pass unescaped, and the hint lacks it", c)
		}
	}
}

func TestDoubtfulURLsAreToldTheForm(t *testing.T) {
	for url, want := range map[string]string{
		"a:1,b:2":                      "--node once",
		"redis://a,":                   "comma",
		"redis+cluster://,":            "comma",
		"redis+cluster://a,:1":         "comma",
		"h:1,password=s3cr3t,ssl=True": "redis://:password@",
		"redis://h?password=s3cr3t":    "redis://:password@",
		"sentinel://a;sentinel://b":    "redis+sentinel://",
		"redis-sentinel://a/0":         "master name",
		"redis-sentinel://a/m#n":       "two master names",
		"redis-sentinel://:1#s3cr3t@a": "percent-encoded",
		"redis://h?master_name=m":      "redis+sentinel://",
		"redis://h?ssl_cert_reqs=none": "rediss://",
		"rediss://h?ssl=false":         "ambiguous",
		"rediss://h?ssl_ca_certs=a":    "--cacert",

		"a:1;;b:2":                                    "empty entry",
		"redis+cluster://a;password=s3cr3t":           "semicolon",
		"redis://h?s3cr3t":                            "unknown parameter",
		"redis://h?skip_verify=false":                 "skip_verify but does not enable TLS",
		"rediss://h?skip_verify=s3cr3t":               "true or false",
		"rediss://h?skip_verify=0&ssl_cert_reqs=none": "disagree",
		"redis://h?read_only=true":                    "--read-only",
		"redis://ann@h?auth_empty_password=true":      "auth_empty_password",
	} {
		if _, err := ParseURL(url); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: %v", url, err)
		}
	}
}

func TestAnInvalidPortIsToldFromAnUnencodedPassword(t *testing.T) {
	for _, url := range []string{
		"h:99999", "redis://h:65536/1", "redis://h:0", "redis://h:-1", "redis://h:$PORT", "redis://[::1]:99999",
		"rediss://ann:s3cr3t@h:99999", "redis+cluster://a:1,b:x", "redis+sentinel://a,b:99999/m", "redis://ann:s3cr3t",
	} {
		if _, err := ParseURL(url); !errors.Is(err, errPort) {
			t.Errorf("%s: %v", url, err)
		}
	}
	for _, password := range []string{"99999/x", "99999?x", "99999#x", "99999x/y", "x@y:99999/z"} {
		_, err := ParseURL("redis://ann:" + password + "@h")
		if err == nil || !strings.Contains(err.Error(), hint) || strings.Contains(err.Error(), "99999") {
			t.Errorf("%s: %v", password, err)
		}
	}
	for _, url := range []string{"h:1", "h:65535", "redis://h:", "redis://[::1]", "unix:///run/redis:99999"} {
		if _, err := ParseURL(url); err != nil {
			t.Errorf("%s: %v", url, err)
		}
	}
}

func TestAURLHasOneDatabase(t *testing.T) {
	for _, form := range []string{
		"redis://h/1?db=N", "rediss://h?db=1&db=N", "redis://h?database=1&db=N", "redis+cluster://h/1?db=N", "unix:///a.sock?db=1&db=N",
		"redis+sentinel://h/m/1?db=N", "redis-sentinel://h/1?sentinelMasterId=m&database=N", "redis-sentinel://h/1?dbindex=N#m",
	} {
		_, err := ParseURL(strings.Replace(form, "N", "2", 1))
		if err == nil || !strings.Contains(err.Error(), "two databases, 1 and 2") {
			t.Errorf("%s with another database: %v", form, err)
		}
		u, err := ParseURL(strings.Replace(form, "N", "1", 1))
		if err != nil || u.DB != 1 {
			t.Errorf("%s with the same database: %d, %v", form, u.DB, err)
		}
	}
}
