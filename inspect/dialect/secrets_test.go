package dialect

import "testing"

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

func TestAUUIDUnderASecretsNameIsShownOnlyForItsLock(t *testing.T) {
	for key, want := range map[string]bool{
		"lock-service:api_key": false, "lock-service:api_key:prod": false, "smart_lock:42:secret": false,
		"door:lock:password": false, "door:lock:password:7": false, "app:lock:secret_access_key": false,
		"aws:secretaccesskey": false, "app:secretkeybase": false, "app:secretstore:db": false, "db:passwort": false,

		"app:lock:release:secrets-service": true, "app:lock:password_reset:9": true, "vault:sync:running": true,
	} {
		var of Libraries
		d, _ := of.Recognise(Text(key, vRandomUUID))
		if of.Shows(Text(key, vRandomUUID), d) != want {
			t.Errorf("%s is shown: %v", key, !want)
		}
	}
}

func TestAnUnmistakableFormatIsShownUnderAnyName(t *testing.T) {
	const ownToken = vRandomUUID + "/1798139662000000/web-3:812"
	for key, value := range map[string]string{
		"jobs:password_reset:9":               ownToken,
		"vault:lease:db":                      ownToken,
		"gitlab:exclusive_lease:vault:secret": vRandomUUID,
	} {
		var of Libraries
		d, _ := of.Recognise(Text(key, value))
		if !of.Shows(Text(key, value), d) {
			t.Errorf("%s is masked", key)
		}
	}
}

func TestAMaskedValueKeepsANameThatIsNotTheSecret(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{"jobs:key_rotation", "web-3:" + vRandomUUID, "web-3"},
		{"jobs:vault_sync", "jane:" + vRandomUUID, "jane"},
		{"jobs:vault_sync", "web-3:Xk3j9Qm2Lp7Zt5Rw8", "web-3"},
		{"jobs:vault_sync", "web-3:4711", "web-3:4711"},
		{"jobs:signing", "web-3", "web-3"},
		{"jobs:signing", "correct-horse-battery", ""},
		{"jobs:signing", "hunter2:Xk3j9Qm2Lp7Zt5Rw8", ""},
		{"jobs:signing", vRandomUUID, ""},
		{"db-password", "hunter-2", ""},
		{"db-password", `"summer-2024"`, ""},
		{"credentials:db", "hunter:4711", ""},
		{"session:7", "hunter-2", ""},
		{"db:pass", "hunter-2", ""},
		{"db:rootpass", "hunter-2", ""},
		{"stripe:key", "sk-live-42", ""},
		{"deploy:key_prod", "sk-live-42", ""},
		{"jobs:db:pass", "hunter-2", ""},
		{"jobs:stripe_key:prod", "sk-live-42", ""},
		{"jobs:key_rotation", "web-3", "web-3"},
		{"jobs:second_pass", "web-3:" + vRandomUUID, "web-3"},
	} {
		d, _ := Recognise(Text(c.key, c.value))
		got := NameInMasked(c.key, c.value, d.Holders[0].Owner)
		if got != c.want {
			t.Errorf("%s with the value %s shows %q, want %q", c.key, c.value, got, c.want)
		}
	}
}
