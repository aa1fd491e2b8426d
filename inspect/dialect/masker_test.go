package dialect

import (
	"strings"
	"testing"
)

const randomToken = "7f3a9c1e5b2d8f604a7c3e9b1d5f8a2c6e0b4d79"

func TestMaskNameKeepsThePlainBeginning(t *testing.T) {
	for _, c := range []struct{ plain, rest string }{
		{"lock:user:", "jane.doe@example.com"},
		{"", "j.o'neil+x@mail-1.example.co.uk:lock"},
		{"sync:", "zoë%40example.com_LOCK"},
		{"lock:sync:postgres:", "//etl:Plum@db/shop"},
		{"lock:job=", "email:7"},
		{"lock:Import:{", `"user":"etl"}`},
		{"lock:", `"1"`},
		{"lock:payment:pi_", "3MtwBwLkdIwHu7ix28a3tqPa"},
	} {
		key := c.plain + c.rest
		want := c.plain + fingerprint(c.rest)
		if got := MaskName(key); got != want || MaskName(want) != want || !IsMaskedName(want) {
			t.Errorf("%s is masked as %s, want %s", key, got, want)
		}
		label, _, _ := strings.Cut(LabelOf(key), "#")
		if label != LabelOf(want) || !GlobMatches(label, key) {
			t.Errorf("%s has the label %s, and its mask %s", key, LabelOf(key), LabelOf(want))
		}
	}
	const both = "lock:session:" + phpSessionID + ":a@example.com"
	if got := MaskName(both); got != "lock:session:"+Mask(phpSessionID)+":"+Mask("a@example.com") {
		t.Errorf("%s is masked as %s", both, got)
	}
}

func TestMasksDoNotMergeGroups(t *testing.T) {
	email := GroupOf("lock:job=email:7")
	backup := GroupOf("lock:job=backup:7")
	if email != "lock:job=email:*" || MaskGroup(email) == MaskGroup(backup) || strings.Contains(MaskGroup(email), "email") {
		t.Error(email, MaskGroup(email), MaskGroup(backup))
	}
	for _, pattern := range []string{"lock:order:*", "/locks/order/*", "lock:{order:*}:step", "lock:nightly_invoice_export_*"} {
		if MaskGroup(pattern) != pattern {
			t.Errorf("%s is masked", pattern)
		}
	}
}

func TestHostsAndPodsStayReadable(t *testing.T) {
	for _, name := range []string{
		"web-3:4711", "4711@web-3.example.com", "celery@web-3.example.com", "ana@laptop", "10.0.0.7", "[::1]:5000",
		"api-5d8f7c9b6d-x2k4p", "api-5d8f7c9b6d-x2k4p:1", "ImportJob/api-5d8f7c9b6d-x2k4p:7", "psql/10.0.0.7",
		"session-api-5d8f7c9b6d-x2k4p", "backup-29471234-x2k4p", "node-agent-7xk2p-4711", "worker/3f2504e04f89",
		"gke-prod-default-pool-3f2504e0-x2k4", "ip-10-0-3-117.eu-west-1.compute.internal:88", "i-0abc123def4567890:7",
		"DESKTOP-AB12CD3:4711", "PostgreSQL JDBC Driver/10.0.0.7", "web-3:" + recordUUID, "3f2504e04f8941d39a0c0305e82c3301",
	} {
		m := NewMasker(Redis, "lock:a")
		token, shown := m.Holder(name, name)
		sentence := "It is held by " + name + ", and not by another."
		if token != name || shown != name || m.Sentence(sentence) != sentence {
			t.Errorf("%s becomes %q, %q and %q", name, token, shown, m.Sentence(sentence))
		}
	}
}

func TestWhatOthersReadOfAHolder(t *testing.T) {
	const (
		named   = "web-3:4711:" + recordUUID
		payload = `{"owner":"web-2","pw":"Plum"}`
		secret  = "lock:door:password"
	)
	hide := func(value string) string { return HideHashes(Mask(value)) }
	for _, c := range []struct{ key, token, name, wantToken, wantName string }{
		{"lock:a", "1", "", "1", ""},
		{"lock:a", "2027-01-08T13:27:23+00:00", "", "2027-01-08T13:27:23+00:00", ""},
		{"lock:a", randomToken, "", Mask(randomToken), ""},
		{"lock:a", hexSessionID, "", Mask(hexSessionID), ""},
		{"lock:a", "web-3/" + hexSessionID, "web-3", Mask("web-3/" + hexSessionID), "web-3"},
		{"lock:a", payload, "web-2", hide(payload), "web-2"},
		{"lock:a", "jane@example.com", "jane@example.com", hide("jane@example.com"), ""},
		{"lock:session:" + recordUUID, recordUUID, "", Mask(recordUUID), ""},
		{secret, hexSessionID, "", Mask(hexSessionID), ""},
		{secret, named, "web-3:4711", Mask(named), "web-3:4711"},
		{secret, "admin-1:1234", "admin-1:1234", hide("admin-1:1234"), ""},
		{secret, "", "hunter-2", "", ""},
		{secret, Mask(named), "web-3", Mask(named), "web-3"},
	} {
		m := NewMasker(Redis, c.key)
		token, name := m.Holder(c.token, c.name)
		if token != c.wantToken || name != c.wantName {
			t.Errorf("%+v: %q, %q", c, token, name)
		}
	}
}

func TestTheTokensOfOtherStoresStay(t *testing.T) {
	m := NewMasker(Etcd, "/locks/password")
	for _, token := range []string{"4711@1790000000123456", "694d7c3a1b2c3d4e/12", hexSessionID + "__lock__0000000001"} {
		if got, _ := m.Holder(token, ""); got != token {
			t.Errorf("%s becomes %s", token, got)
		}
	}
}

func TestASentenceKeepsItsOwnWords(t *testing.T) {
	const key = `lock:Import:{"note": "Plum orchard 7"}`
	const same = "The holder's lease 694d7c3a1b2c3d4e is 50% over (± 2s); don't wait. Run it WHERE pid = 7 AND state = 'idle';"
	for sentence, want := range map[string]string{
		"Log in with zk://user:password@host, and retry.":      "Log in with zk://user:password@host, and retry.",
		"It has /locks/leader/694da2f5ac6d5407.":               "It has /locks/leader/694da2f5ac6d5407.",
		"Only " + Quote("a\npw: Plum") + " may.":               `Only "a…`,
		"It waits for lock:task:b'Plum tree', for now.":        "It waits for lock:task:…",
		"It waits for lock:task:of'Plum', for now.":            "It waits for lock:task:of…",
		"The holder's lock:mail:O'Brien is stuck; don't wait.": "The holder's lock:mail:O'Brien is stuck; don't wait.",
		"It runs dump -pPlum#9 shop.":                          "It runs dump -p" + Mask("Plum#9") + " …",
		same:                                                   same,
		"2 wait for " + key + " until noon.":                   "2 wait for " + MaskName(key) + " until noon.",
		"Holds in " + GroupOf(key) + " are short.":             "Holds in lock:Import:{* are short.",
		"It waits for lock:mail:jane@example.com.":             "It waits for " + MaskName("lock:mail:jane@example.com") + ".",
		"It waits for lock:auth=Bearer Plum, for now.":         "It waits for " + MaskName("lock:auth=Bearer") + " …",
		"The token " + randomToken + " has expired.":           "The token " + Mask(randomToken) + " has expired.",
	} {
		m := NewMasker(Redis, key)
		if got := m.Sentence(sentence); got != want {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
}

func TestAnExcerptOfSQLHasNoValueAndNoComment(t *testing.T) {
	for statement, want := range map[string]string{
		"SELECT * FROM users WHERE pin = 4821":        "SELECT * FROM users WHERE pin =…",
		"/* pw Plum */ LOCK TABLE users":              "… LOCK TABLE users",
		"LOCK /* a /* b */ Plum */ TABLE users":       "LOCK … TABLE users",
		"LOCK TABLE users /* Plum [rest of query hid": "LOCK TABLE users …",
		"LOCK TABLE users--Plum":                      "LOCK TABLE users…",
		"LOCK TABLE users # Plum":                     "LOCK TABLE users …",
	} {
		if got := new(Masker).Excerpt(statement); got != want {
			t.Errorf("%s becomes %s, want %s", statement, got, want)
		}
	}
}
