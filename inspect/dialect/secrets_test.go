package dialect

import "testing"

func TestTheWordsOfANameAreMatchedAsWords(t *testing.T) {
	for key, want := range map[string]bool{
		"billing:api_key": true, "billing:apiKey": true, "openapi_keys:7": true, "STRIPE_APIKEY": true,
		"dbpassword": true, "app:secretkey": true, "app:clientSecret": true, "db:passwd": true, "Credentials:db": true,
		"vault:lease:db": true, "secrets:dbLease": true, "jobs:signing": true,

		"app:lock:release:secrets-service": false, "app:lock:password_reset:9": false, "vault:sync:running": false,
		"jobs:secretary:4": false, "jobs:passwordless:4": false, "jobs:vaulted": false, "api:keyword:4": false,
	} {
		if NamesCredential(key) != want {
			t.Errorf("%s names a credential: %v", key, !want)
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
	} {
		d, _ := Recognise(Text(c.key, c.value))
		got := NameInMasked(c.key, c.value, d.Holders[0].Owner)
		if got != c.want {
			t.Errorf("%s with the value %s shows %q, want %q", c.key, c.value, got, c.want)
		}
	}
}
