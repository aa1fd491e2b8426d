package dialect

import (
	"math/rand/v2"
	"strings"
	"testing"
)

const (
	phpSessionID = "73fps0bpfuj5jkj85mcjrtljo4"
	hexSessionID = "9f86d081884c7d659a2feaa0c55ad015"
	recordUUID   = "3f2504e0-4f89-41d3-9a0c-0305e82c3301"
)

func TestMaskNameMasksOnlyTheRandomPart(t *testing.T) {
	for _, c := range []struct{ before, secret, after string }{
		{"PHPREDIS_SESSION:", phpSessionID, "_LOCK"},
		{"shop:", phpSessionID, "_LOCK"},
		{"sess_", phpSessionID, ""},
		{"mdl_", phpSessionID, ".lock"},
		{"ci_session:", hexSessionID, ":lock"},
		{"_oauth2_proxy-", hexSessionID, ".lock"},
		{"{/shop_", "kqzwvhtrplmnbxcd2fgsjyae", "}_Write_Lock"},
		{"lock:session:", recordUUID, ""},
		{"lock:refresh-token-v2-", recordUUID, "-eu"},
		{"lock:sess:", "yMaj3v6UesxKtqy_Tjn15knye3k4Jokf", ""},
		{"lock:api:sk_live_", "51Hx9aB3kLmN0pQrStUv", ""},
		{"my session ", hexSessionID, " lock"},
	} {
		key := c.before + c.secret + c.after
		want := c.before + Mask(c.secret) + c.after
		if got := MaskName(key); got != want {
			t.Errorf("%s is masked as %s, want %s", key, got, want)
		}
		if MaskName(want) != want || !IsMaskedName(want) || IsMaskedName(key) {
			t.Errorf("%s is not recognised as masked", want)
		}
		if GroupOf(want) != GroupOf(key) || !GlobMatches(GroupOf(key), key) {
			t.Errorf("%s is in the group %s, and its mask in %s", key, GroupOf(key), GroupOf(want))
		}
		m := NewMasker(Redis, key)
		if got := m.Sentence("held by " + c.secret + "."); got != "held by "+Mask(c.secret)+"." {
			t.Errorf("a sentence about %s: %s", key, got)
		}
	}
}

func TestMaskNameKeepsOrdinaryNames(t *testing.T) {
	for _, key := range []string{
		"", "lock:session:7", "lock:order:" + recordUUID, "lock:order:" + hexSessionID, "lock:ImportJob/api-5d8f7c9b6d-x2k4p",
		"lock:api:order:" + recordUUID, "lock:idempotency_key:" + recordUUID, recordUUID + ".lock",
		"lock:cleanup_expired_sessions_nightly", "lock:cleanupexpiredsessions", "lock:RefreshOAuthTokenForAllTenants",
		"lock:oauth2-v2-refresh-token", "lock:session-report-2027-01-04",
	} {
		if got := MaskName(key); got != key {
			t.Errorf("%s is masked as %s", key, got)
		}
	}
}

func randomID(r *rand.Rand, alphabet string, length int) string {
	id := make([]byte, length)
	for i := range id {
		id[i] = alphabet[r.IntN(len(alphabet))]
	}
	return string(id)
}

const (
	smallLetters = "abcdefghijklmnopqrstuvwxyz"
	base36       = smallLetters + "0123456789"
	base62       = base36 + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

var sessionIDForms = []struct {
	of, alphabet string
	length       int
}{
	{"hex", "0123456789abcdef", 32},
	{"PHP", "0123456789abcdefghijklmnopqrstuv", 26},
	{"ASP.NET", smallLetters + "012345", 24},
	{"Django", base36, 32},
	{"Laravel", base62, 40},
	{"Express", base62 + "-_", 32},
}

func TestRandomSessionIDsAreMasked(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, form := range sessionIDForms {
		for range 5000 {
			id := randomID(r, form.alphabet, form.length)
			key := "lock:session:" + id
			if !IsMaskedName(MaskName(key)) || strings.Contains(GroupOf(key), id[len(id)/2-6:][:12]) {
				t.Errorf("%s: %s is shown as %s, in the group %s", form.of, id, MaskName(key), GroupOf(key))
			}
		}
	}
}

func TestLockWordsDoNotCountInRandomStrings(t *testing.T) {
	for says, names := range map[bool]string{
		false: "sess:lck9Xq2RbT7wZk4M lck4f8s0bpfuj5jkj85mcjrtl 73fps0bp7lock5jkj85mcjrtl sess:yMqj3v6UxKLockTjn15knwT3k4Jpkf " +
			"sess:yMaj3v6U-x9Lck3_Tjn15knye3k4Jokf 73fps0bpfuj5jkj85mcjrlock",
		true: "lck:7 order.lck lck42 orderLock1234567890 lock" + hexSessionID + " " + hexSessionID + "Lock lck" + recordUUID +
			" orderLock01ARZ3NDEKTSV4RRFFQ69G5FAV lck_V1StGXR8_Z5jdHi6B-myT orderLock_V1StGXR8_Z5jdHi6B-myT " +
			"S3ToGCSSyncLockV2 PDFToHTMLConverterLock k8sNodeDrainLockEu1a2 user42order17item3lock " + phpSessionID + "_LOCK",
	} {
		for name := range strings.FieldsSeq(names) {
			if SaysLock(name) != says {
				t.Errorf("%s: want %v", name, says)
			}
		}
	}
}

func TestOnlyValuesWithoutARandomPartAreGuessable(t *testing.T) {
	for isGuessable, values := range map[bool][]string{
		true:  {"4821", "hunter2", "correct horse battery staple", "4111111111111111", "web-3:4711", `{"pin":4821}`},
		false: {"", "1", recordUUID, hexSessionID, "web-3:" + recordUUID, "sk_live_51Hx9aB3kLmN0pQrStUv"},
	} {
		for _, value := range values {
			if IsGuessable(value) != isGuessable {
				t.Errorf("%q: want %v", value, isGuessable)
			}
		}
	}
}

func TestHiddenHashesStillTellValuesApart(t *testing.T) {
	one := HideHashes(Mask("4821"))
	_, isMasked := Masked(one)
	if !IsHidden(one) || !isMasked || strings.Contains(one, Mask("4821")[len(maskPrefix):]) {
		t.Errorf("a PIN is hidden as %s", one)
	}
	if HideHashes("token "+Mask("4821")+".") != "token "+one+"." || HideHashes(Mask("4822")) == one || HideHashes(one) != one {
		t.Errorf("%s does not stand for one value", one)
	}
}

func TestWhichNamesAreThoseOfSecrets(t *testing.T) {
	for key, want := range map[string]bool{
		"lock:door:password": true, "lock:door:pin": true, "lock:stripe:api_key": true, "vault:lease:db": true,
		"lock:orders:7": false, "lock:change_password:7": false, "lock:rotate_key": false, "lock:session:7": false,
	} {
		if HasPrivateValues(key) != want {
			t.Errorf("%s is a secret's name: %t", key, !want)
		}
	}
}
