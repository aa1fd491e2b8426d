package dialect

import (
	"strings"
	"testing"
)

func TestWhichNamesStandForACredential(t *testing.T) {
	for key, want := range map[string]bool{
		"billing:api_key": true, "billing:apiKey": true, "openapi_keys:7": true, "STRIPE_APIKEY": true,
		"dbpassword": true, "app:secretkey": true, "app:clientSecret": true, "db:passwd": true, "Credentials:db": true,
		"vault:lease:db": true, "secrets:dbLease": true, "jobs:signing": true,
		"aws:secretaccesskey": true, "app:secretkeybase": true, "app:secretstore:db": true, "db:passwort": true,
		"passwordless:4": true, "cards:vaulted": true, "lock-service:api_key": true, "smart_lock:42:secret": true,

		"app:lock:release:secrets-service": false, "app:lock:password_reset:9": false, "vault:sync:running": false,
		"jobs:secretary:4": false, "secretlock:4": false, "api:keyword:4": false,
	} {
		if NamesCredential(key) != want {
			t.Errorf("%s names a credential: %v", key, !want)
		}
	}
}

// Each change to the rules has to satisfy all these rows, so add a case here before changing one.
func TestWhatIsShownOfALock(t *testing.T) {
	const (
		uuid     = vRandomUUID
		ownToken = uuid + "/1798139662000000/web-3:812"
		phrase   = "correct-horse-battery"
		whole    = "the whole value"
		nothing  = ""
	)
	for _, c := range []struct{ glob, key, value, want string }{
		// An unmistakable format or the lock prefix outweighs any name.
		{"jobs:*", "jobs:password_reset:9", ownToken, whole},
		{"", "jobs:password_reset:9", ownToken, whole},
		{"", "vault:lease:db", ownToken, whole},
		{"", "gitlab:exclusive_lease:vault:secret", uuid, whole},
		{"", "lock:a", phrase, whole},
		{"", "lock:session:7", "web-3:4711", whole},
		{"", "lock:session:7", uuid, whole},

		// A lock on a secret.
		{"app:lock:*", "app:lock:orders:7", "web-3", whole},
		{"app:lock:*", "app:lock:change_password:7", "web-3", whole},
		{"app:lock:*", "app:lock:rotate_secret", "web-3", whole},
		{"app:lock:*", "app:lock:create_api_key:4", "web-3", whole},
		{"app:lock:*", "app:lock:session:7", "web-3", whole},
		{"", "app:lock:change_password:7", "web-3", whole},
		{"", "app:mutex:rotateSecret", uuid, whole},
		{"", "app:lock:release:secrets-service", uuid, whole},
		{"", "app:lock:password_reset:9", uuid, whole},
		{"", "vault:sync:running", uuid, whole},
		{"", "vault:lock:sync", "web-3", whole},
		{"", "secrets:lock", "web-3", whole},
		{"billing:*", "billing:token:lock", "worker-7", whole},
		{"", "export_lock", uuid, whole},

		// A secret beside a lock word.
		{"", "lock-service:api_key", uuid, nothing},
		{"", "lock-service:api_key:prod", uuid, nothing},
		{"", "smart_lock:42:secret", uuid, nothing},
		{"", "door:lock:password", uuid, nothing},
		{"", "door:lock:password:7", uuid, nothing},
		{"door:*", "door:lock:password", phrase, nothing},
		{"door:*", "door:lock:password", "hunter-2", nothing},
		{"door:*", "door:lock:admin_password", "hunter-2", nothing},
		{"door:*", "door:lock:wifi_password", phrase, nothing},
		{"door:*", "door:lock:stripe_secret", "maple-2031", nothing},
		{"door:*", "door:lock:vault_lease", phrase, nothing},
		{"", "door:lock:vendor_api_key", uuid, nothing},
		{"", "door:lock:password_reset_token", uuid, nothing},
		{"", "app:lock:secret_access_key", uuid, nothing},
		{"", "vault:lease:token", phrase, nothing},
		{"", "vault:lease:db", uuid, nothing},
		{"billing:*", "billing:vault:lease", phrase, nothing},
		{"app:*", "app:lease:rotate_secret", phrase, nothing},
		{"", "secrets:lock", phrase, nothing},
		{"", "import_lock", phrase, nothing},

		// A secret without one.
		{"", "api_key", phrase, nothing},
		{"", "api_key", "c232ab00941411ecb3c89f6bdeced846", nothing},
		{"billing:*", "billing:api_key", uuid, nothing},
		{"billing:*", "billing:stripe:signing", uuid, nothing},
		{"billing:*", "billing:invoices", uuid, whole},
		{"", "aws:secretaccesskey", uuid, nothing},
		{"", "app:secretkeybase", uuid, nothing},
		{"", "app:secretstore:db", uuid, nothing},
		{"", "db:passwort", uuid, nothing},
		{"db*", "db-password", "hunter-2", nothing},
		{"db*", "db-password", `"summer-2024"`, nothing},
		{"", "credentials:db", "hunter:4711", nothing},
		{"", "session:7", "hunter-2", nothing},
		{"db*", "db:pass", "hunter-2", nothing},
		{"", "db:rootpass", "hunter-2", nothing},
		{"stripe:*", "stripe:key", "sk-live-42", nothing},
		{"deploy:*", "deploy:key_prod", "sk-live-42", nothing},

		// A job's secret.
		{"jobs:*", "jobs:db:pass", "hunter-2", nothing},
		{"jobs:*", "jobs:stripe_key:prod", "sk-live-42", nothing},
		{"jobs:*", "jobs:db_pass_prod", "maple-2031", nothing},
		{"jobs:*", "jobs:stripe_key_prod", "sk-live-42", nothing},
		{"jobs:*", "jobs:hmac_key_v2", "tide.lamp7", nothing},
		{"jobs:*", "jobs:7:smtp_pw_old", "otter_88", nothing},
		{"jobs:*", "jobs:key_staging", "sk-live-42", nothing},
		{"jobs:*", "jobs:pass_production", "maple-2031", nothing},
		{"jobs:*", "jobs:signing_key", "sk-live-42", nothing},
		{"jobs:*", "jobs:signing_key_v2", "sk-live-42", nothing},
		{"jobs:*", "jobs:sync:db_pass_prod", "maple-2031", nothing},
		{"jobs:*", "jobs:signing", phrase, nothing},
		{"jobs:*", "jobs:signing", "hunter2:Xk3j9Qm2Lp7Zt5Rw8", nothing},
		{"jobs:*", "jobs:signing", uuid, nothing},

		// A job that works on secrets keeps its holder.
		{"jobs:*", "jobs:signing", "web-3", whole},
		{"jobs:*", "jobs:key_rotation", "web-3", whole},
		{"jobs:*", "jobs:key_rotation_eu:7", "web-3", whole},
		{"jobs:*", "jobs:key_cleanup", "web-3", whole},
		{"jobs:*", "jobs:rotate_keys_daily", "web-3", whole},
		{"", "jobs:api_poller", "web-3", whole},
		{"jobs:*", "jobs:key_rotation", "web-3:" + uuid, "web-3"},
		{"jobs:*", "jobs:second_pass", "web-3:" + uuid, "web-3"},
		{"jobs:*", "jobs:vault_sync", "jane:" + uuid, "jane"},
		{"jobs:*", "jobs:vault_sync", "web-3:Xk3j9Qm2Lp7Zt5Rw8", "web-3"},
		{"jobs:*", "jobs:vault_sync", "web-3:4711", whole},

		// Where a name may be a job's or a secret's, the value decides.
		{"cron:*", "cron:cache_key_warmup", "worker-6d5f7b9c8-k4m2x", whole},
		{"cron:*", "cron:cache_key_warmup", "cache-warmup-29012345-k4m2x", whole},
		{"cron:*", "cron:key_metrics", "worker-8", whole},
		{"cron:*", "cron:purge_sessions", "web.1", whole},
		{"jobs:*", "jobs:boarding_pass_mailer", "mail-worker-12", whole},
		{"jobs:*", "jobs:license_key_reminder", "billing-7c9f6d8b54-zq2xw", whole},
		{"cron:*", "cron:key_metrics", "sk-live-42", nothing},
		{"jobs:*", "jobs:db_pass_prod", "hunter-2", nothing},
		{"jobs:*", "jobs:db_pass_prod", "worker-2031", nothing},
		{"jobs:*", "jobs:db_pass_prod", "correct-battery9-horse", nothing},
		{"jobs:*", "jobs:db_pass_prod", "super-secret-app-123", nothing},
		{"jobs:*", "jobs:db_pass_prod", "secret-worker-1", nothing},
		{"jobs:*", "jobs:db_pass_prod", "my-pass-runner-7", nothing},
		{"jobs:*", "jobs:db_pass_prod", "spider-web-12", nothing},
		{"jobs:*", "jobs:stripe_key_prod", "api-123", nothing},
		{"jobs:*", "jobs:db:pass", "worker-8", nothing},
		{"jobs:*", "jobs:db_password_prod", "worker-8", nothing},
		{"db*", "db:pass_prod", "worker-8", nothing},
	} {
		got := shownOf(c.glob, c.key, c.value)
		if got == c.value {
			got = whole
		}
		if got != c.want {
			t.Errorf("%s with the value %s, under %q, shows %q, want %q", c.key, c.value, c.glob, got, c.want)
		}
	}
}

// shownOf combines the rules as a search does, for a key that it takes for a lock.
func shownOf(glob, key, value string) string {
	searched := Libraries{Named: strings.Fields(glob)}
	libraries, _ := searched.ForMasking(key)
	entry := Text(key, value)
	d, _ := libraries.Recognise(entry)
	// The rules for a secret's name must hold even if its key is classified as a lock.
	mayBeLock := d.Confidence == Certain || guardsSomething(key) || hasSecretWord(key, alwaysSecret) || MatchesAny(libraries.Named, key)
	if mayBeLock && libraries.Shows(entry, d) {
		return value
	}
	return NameInMasked(key, value, d.Holders[0].Owner)
}
