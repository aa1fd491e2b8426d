package dialect

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"dlock/lockcore/metrics/group"
	"dlock/lockcore/testdata/seedtest"
)

// A rule that hides one more secret tends to hide an ordinary name too, so this file has both sides. Add a row before
// you change a rule, and read the diff of the golden file.

var ordinaryNames = []string{
	"lock:orders:42", "lock:nightly_invoice_export", "lock:s3-sync", "/locks/order/7", "{cart:17}:lock", "lock:größe:注文",
	"lock:ImportCSVFromSFTP", "lock:ExportGDPRDataToS3", "lock:SyncCRMToERPViaSFTP", "lock:PDFToHTMLConverter",
	"lock:syncLDAPUsersToDB", "lock:UploadXMLToAWSS3Job", "lock:RefreshJWKSFromSSO", "lock:auth:SyncLDAPToSSOJob",
	"lock:jobs/ImportCSVFromSFTP:7", "lock:S3ToEC2BackupSyncJob", "lock:SendSMSAndMMSInBulk", "lock:ETLJobForEUAndUS",
	"lock:RefreshOAuthTokenForAllTenants", `lock:App\Jobs\SyncCRMToERP`, "lock:Billing::InvoiceJob#perform",
	"lock:com.shop.Orders$Sync.run(7)", "lock:customer:O'Brien", "lock:today's report", "lock:import:côte-d'ivoire:7",
	"lock:backup@eu-west-1", "lock:report@eu-west-1", "lock:deploy@staging:step", "lock:cron@web_3",
	"lock:build:@scope/left-pad", "lock:report --daily", "lock:a - b", "lock:artisan schedule:run",
	"lock:change_password:7", "lock:password:reset:42", "lock:user:42:password", "lock:password_reset:9",
	"lock:session:7", "lock:oauth2-v2-refresh-token", "lock:cleanupexpiredsessions", "lock:rotate_api_key",
	"lock:order:" + recordUUID, "lock:order:3F2504E0-4F89-41D3-9A0C-0305E82C3301", "lock:order:" + hexSessionID,
	"lock:idempotency_key:" + recordUUID, "lock:blob:" + randomToken, "lock:blob:" + hexSessionID + hexSessionID,
	"lock:order:01ARZ3NDEKTSV4RRFFQ69G5FAV", "lock:order:01arz3ndektsv4rrffq69g5fav", "lock:doc:507f1f77bcf86cd799439011",
	"lock:post:cjld2cjxh0000qzrmn831i7rn", "lock:wallet:0x" + randomToken, "lock:job" + hexSessionID,
	"lock:report:2027-01-08T13:27:23+00:00", "lock:report:20270108T132723Z", "lock:slot:1790000000123",
	"lock:monthlycustomerinvoiceexport2027eu", "lock:ImportJob/api-5d8f7c9b6d-x2k4p", "lock:host:10.0.0.7:6379",
	"lock:file:/var/spool/in/a.csv", "lock:shard[3]", "lock:stock|berlin,7",
	"lock:sync --tenant acme", "lock:rsync -av -t acme", "lock:dbExportCSVToSFTPJob", "lock:CopyObjectToAWSS3Job",
	"lock:secret:42", "lock:secret:rotate-v2", "lock:secret:RotateAll:7", "lock:secret:prod/MyApp-2", "lock:{secret:Rotate}:7",
	"lock:apikey:AB-1234", "lock:pass:2027-01-08T13:27", "lock:bypass:Gate7", "lock:secrets:Team7", "lock:api_key:Team7",
}

var ordinaryHolders = []string{
	"1", "locked", "alice", "worker-7", "web.1", "web-3:4711", "web-3.example.com:4711:140234567890", "4711@web-3.example.com",
	"celery@web-3.example.com", "ana@laptop", "10.0.0.7", "10.0.0.7:50312", "[::1]:5000", "api-5d8f7c9b6d-x2k4p",
	"api-5d8f7c9b6d-x2k4p:1", "backup-29471234-x2k4p", "gke-prod-default-pool-3f2504e0-x2k4", "worker/3f2504e04f89",
	"ip-10-0-3-117.eu-west-1.compute.internal:88", "i-0abc123def4567890:7", "DESKTOP-AB12CD3:4711", "Jane's MacBook",
	"PostgreSQL JDBC Driver", "pool-1-thread-3", "ImportCSVFromSFTP", "ExportGDPRDataToS3:4711", recordUUID,
	"web-3:" + recordUUID, "3f2504e04f8941d39a0c0305e82c3301", "1790000000123", "2027-01-08T13:27:23+00:00",
}

var ordinaryGlobs = []string{
	"lock:order:*", "lock:shard:?", "lock:shard:[0-2]", "lock:shard:[^a]:*", `lock:a\?b`, "*:lock", "lock:backup@*",
	"lock:*@eu-west-[12]", "lock:mail:*@*", "lock:region=eu:*", "lock:job=*:*", "lock:password:*", "lock:password:[0-9]*",
	`lock:App\Jobs\Sync`, "lock:secret:Rotate*", "lock:pass:Gate[1-4]",
}

// In these, the secret is between « and ».
var (
	secretNames = []string{
		"lock:sync:postgres://etl:«Plum»@db/shop", "lock:hook:https://hooks.example.com/services/«T0/B1/plum»",
		"lock:fetch:/a.zip?sig=«Plum»", `lock:Import:{"pw":"«Plum»"}`, `lock:{"job":"mail","pw":"«Plum»"}`,
		"lock:task:('etl', '«Plum»')", "lock:task:b'«Plum»'", "lock:host=db pw=«Plum»", "lock:db:password=«hunter2»",
		"lock:mail:«jane.doe»@example.com", "lock:«jane»@example.com:cart", "lock:mail:«o'neil»@example.com",
		"lock:«jane.doe»@corp", "lock:«Plum»@db:5432", "lock:«Plum»@db/shop", "lock:«Plum»@10.0.0.7", "lock:etl:«Plum»@db",
		"«Plum»@db", "lock:etl:«Plum»@tcp(db:3306)/shop", "lock:sync:«jane»%40example.com",
		"lock:sync:map[password:«Zq7$Lemon#Tree» user:etl]", "lock:db:user:etl:password:«hunter2»",
		"lock:sync:{User:etl Password:«plumtree»}", "lock:db:PWD:«Plum»:7", "lock:sync db_passwd: «Plum»",
		"lock:mysqldump -p«S3cr3t#Pw9» shop", "lock:redis-cli -a «Plum» ping", "lock:dump --password «Plum»",
		"lock:cart:«k3v9x2m7q1w8e5r4t6y0u2i9o7p3a5s1»", "lock:«k3v9x2m7q1w8e5r4t6y0u2i9o7p3a5s1»:cart",
		"lock:cart:«JBSWY3DPEHPK3PXPKRSXG5CTMVRXEZLU»", "lock:pay:sk_live_«51Hx9aB3kLmN0pQrStUv»",
		"lock:hook:«QxKrtLmGvnPHksTRwzMbq»", "lock:session:«" + recordUUID + "»", "PHPREDIS_SESSION:«" + phpSessionID + "»_LOCK",
		"lock:reset_password:«" + hexSessionID + "»:mail", "lock:\xff«Plum»",
		"lock:curl -u etl:«Plum» example.com", "lock:push --api-key «Plum»", "lock:hook:«uvUrnPQBUtfZKUds»",
		"lock:sync:map[Secret:«Mango#Jungle9» user:etl]", "lock:sync:apikey:«Kx82mQ7vLp»", "lock:db:PASS:«N0vember$Rain»:7",
		"lock:sync:{ClientSecret:«Plum-Tree»}", "lock:sync db_pass: «plumTree7»", "lock:secret:KEY_«JBSWY3DPEHPK3PXPKRSXG5CT»",
	}
	secretValues = []string{
		"mysqldump -h db -uroot -p«S3cr3t#Pw9» shop", "curl -u etl:«Plum» example.com", "-p«S3cr3t#Pw9»",
		"dump --password=«Plum»", "password:«hunter2»", "redis://:«Plum»@cache", `{"owner":"web-2","pw":"«Plum»"}`,
		"«jane»@example.com", "«k3v9x2m7q1w8e5r4t6y0u2i9o7p3a5s1»", "«" + randomToken + "»", "web-3/«" + hexSessionID + "»",
		"Bearer «eyJhbGciOiJIUzI1NiJ9».e30.c2ln", "ghp_«16C7e42F292c6912E7710c838347Ae178B4a»",
	}
	secretGlobs = []string{
		"lock:sync:postgres://etl:«Plum»@db/*", "lock:?:token=«plum»:*", "lock:mail:«jane»@example.com:*",
		"lock:sync:map[password:«Zq7$Lemon#Tree»*", "lock:cart:«k3v9x2m7q1w8e5r4t6y0u2i9o7p3a5s1»:?",
	}
)

func TestWhatOthersReadOfOrdinaryTextsAndOfSecrets(t *testing.T) {
	var golden strings.Builder
	table := tabwriter.NewWriter(&golden, 0, 0, 2, ' ', 0)
	for _, side := range []struct {
		title           string
		ordinary, other []string
		// shown returns all that others read of a text. The first is the text itself unless it is masked.
		shown func(string) []string
	}{
		{"names, with their labels", ordinaryNames, secretNames, func(key string) []string {
			return []string{MaskName(key), LabelOf(key)}
		}},
		{"holders and values", ordinaryHolders, secretValues, func(value string) []string {
			m := NewMasker(Redis, "lock:a")
			token, name := m.Holder(value, value)
			if IsHidden(token) {
				token = hiddenPrefix + "HASH" // it differs in each process
			}
			return []string{token, name}
		}},
		{"globs", ordinaryGlobs, secretGlobs, func(glob string) []string { return []string{MaskGlob(glob)} }},
	} {
		_, _ = fmt.Fprintf(table, "\n# Ordinary %s\n", side.title) // a Builder does not fail
		for _, text := range side.ordinary {
			shown := side.shown(text)
			_, _ = fmt.Fprintln(table, strings.Join(shown, "\t"))
			if shown[0] != text {
				t.Errorf("%s is masked as %s", text, shown[0])
			}
		}
		_, _ = fmt.Fprintf(table, "\n# Secret %s\n", side.title)
		for _, marked := range side.other {
			text, secret := splitSecret(marked)
			shown := strings.TrimSpace(strings.Join(side.shown(text), "\t"))
			_, _ = fmt.Fprintf(table, "%s\t%s\n", strings.ToValidUTF8(marked, `\xff`), shown)
			if strings.Contains(shown, secret[:4]) || strings.Contains(shown, secret[len(secret)-4:]) {
				t.Errorf("%s is shown as %s", marked, shown)
			}
		}
	}
	if err := table.Flush(); err != nil {
		t.Fatal(err)
	}

	const file = "testdata/masks.golden"
	if *update {
		if err := os.WriteFile(file, []byte(golden.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil || string(want) != golden.String() {
		t.Errorf("%s is out of date (%v); run this test with -update, and read the diff", file, err)
	}
}

func splitSecret(marked string) (text, secret string) {
	before, rest, _ := strings.Cut(marked, "«")
	secret, after, _ := strings.Cut(rest, "»")
	return before + secret + after, secret
}

// Outputs mask what others have masked before, and a command finds a lock by the mask of its key.
func TestMasksAndLabelsAreTheirOwn(t *testing.T) {
	for _, marked := range slices.Concat(secretNames, ordinaryNames) {
		key, secret := splitSecret(marked)
		masked := MaskName(key)
		label := LabelOf(key)
		resource := strings.TrimPrefix(label, DlockPrefix)
		if MaskName(masked) != masked || LabelOf(label) != label || group.Label(resource) != resource {
			t.Errorf("%s: the mask %s or the label %s changes", key, masked, label)
		}
		if pattern := MaskGroup(GroupOf(key)); secret != "" && strings.Contains(pattern, secret[:4]) {
			t.Errorf("%s is in the group %s", key, pattern)
		}
	}
}

func TestRandomKeysAreMaskedUnderAnyName(t *testing.T) {
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	const tries = 2000
	for alphabet, length := range map[string]int{base36: 32, base62: 24, strings.ToUpper(base36): 40} {
		shown := 0
		for range tries {
			if !IsMaskedName(MaskName("lock:cart:" + randomID(r, alphabet, length))) {
				shown++
			}
		}
		// By chance, a few read as words.
		if shown > tries/50 {
			t.Errorf("%d of %d keys of %s are shown", shown, tries, alphabet)
		}
	}
}

func TestRandomNamesShareOneLabel(t *testing.T) {
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	want := LabelOf(`lock:{"cart":"` + recordUUID + `"}`)
	for range 200 {
		id := "Qx7" + randomID(r, base62, 37)
		if got := LabelOf(`lock:{"cart":"` + id + `"}`); got != want {
			t.Errorf("%s has the label %s, want %s", id, got, want)
		}
	}
}

func TestOnlyAMixedSegmentIsMaskedAfterSecretAPIKeyAndPass(t *testing.T) {
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	oneOf := func(all ...string) string { return all[r.IntN(len(all))] }
	for range 2000 {
		word := oneOf(
			"secret", "Secret", "SECRET", "apikey", "apiKey", "pass", "db_pass", "dbPass", "DBPass", "JWTSecret",
			"bypass", "BYPASS", "secrets", "order",
		)
		small, capital, other := oneOf("", "ab"), oneOf("", "XY"), oneOf("", "7", "#", "$", "-", "_9")
		pieces := []string{small, capital, other}
		r.Shuffle(len(pieces), func(i, j int) { pieces[i], pieces[j] = pieces[j], pieces[i] })
		beginning := "lock:" + oneOf("", "sync:", "map[", "a ") + word + ":"
		key := beginning + strings.Join(pieces, "") + oneOf("", ":Job7", "/Job7", " user:etl]", "}")

		isSecretWord := !slices.Contains([]string{"bypass", "BYPASS", "secrets", "order"}, word)
		want := key
		if isSecretWord && !slices.Contains(pieces, "") {
			want = beginning + fingerprint(key[len(beginning):])
		}
		label := LabelOf(key)
		if MaskName(key) != want || MaskName(want) != want || LabelOf(label) != label {
			t.Fatalf("%s is shown as %s with the label %s, want %s", key, MaskName(key), label, want)
		}
	}
}
