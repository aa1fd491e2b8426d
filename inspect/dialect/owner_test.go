package dialect

import (
	"math/rand/v2"
	"testing"
)

func TestSignature(t *testing.T) {
	const id = "0f8fad5b-d9cb-469f-a165-70867728950e"
	for _, tt := range []struct {
		key, value  string
		owner, host string
		pid         int
	}{
		{"lock:a", "worker-7:" + id, "worker-7", "", 0},
		{"lock:a", "web-3:812:" + id, "web-3:812", "web-3", 812},
		{"lock:a", id + "@ip-10-0-3-17.internal", "ip-10-0-3-17.internal", "", 0},
		{"lock:a", "Ana_0F8FAD5BD9CB469FA16570867728950E", "Ana", "", 0},
		{"lock:a", id + "/45", "", "", 0},
		{"lock:orders:42", "orders:42/" + id, "", "", 0}, // what is locked, and not by whom
		{"lock:a", `{"id":"` + id + `"}`, "", "", 0},
		{"lock:a", id + ":" + id, "", "", 0},
		{"lock:a", "token-" + id, "", "", 0},
		{"lock:a", "worker-7:17", "worker-7:17", "worker-7", 17},
		{"lock:a", "web-2|31337", "web-2|31337", "web-2", 31337},
		{"lock:a", "web-2-31337", "web-2-31337", "web-2", 31337},
		{"lock:a", "4711@jobs.internal", "4711@jobs.internal", "jobs.internal", 4711},
		{"lock:a", "3f2a9c1b7d4e:1", "3f2a9c1b7d4e:1", "3f2a9c1b7d4e", 1},
		{"lock:a", "10.0.3.7:812", "10.0.3.7:812", "10.0.3.7", 812},
		{"lock:a", "api-7d9f8b6c5d-x2k4q:7:f80a50062799674d", "api-7d9f8b6c5d-x2k4q:7", "api-7d9f8b6c5d-x2k4q", 7},
		{"lock:a", `s:7:"web:812";`, "web:812", "web", 812},
		{"lock:a", "jürgen:" + id, "jürgen", "", 0},
		{"lock:a", "İpek:" + id, "İpek", "", 0},
		{"lock:a", "山田:" + id, "山田", "", 0},
		{"lock:a", "ana::1798139662", "ana", "", 0},
		{"lock:a", "1798139662.12::api-worker-2", "api-worker-2", "", 0},
		{"lock:a", "ana@2026-12-24T19:14:28Z", "ana", "", 0},
		{"lock:a", `{"User":{"Username":"jane"},"Pull":{"Author":"joe"}}`, "jane", "", 0},
		{"lock:a", `{"hostname":"web-1","pid":12}`, "web-1:12", "web-1", 12},
		{"lock:a", `{"userId":7,"locked_by":"Kim"}`, "Kim", "", 0},
		{"lock:a", "host=web-1 pid=12", "web-1:12", "web-1", 12},
		{"lock:a", `{"owner":true}`, "", "", 0},
		{"lock:a", "ip-10-0-3-117", "", "", 0},
		{"lock:a", "order:4711", "", "", 0},
		{"lock:a", "12:30", "", "", 0},
		{"lock:a", "locked:1798139662", "", "", 0},
		{"lock:a", "b:1;", "", "", 0},
		{"lock:a", "x" + id, "", "", 0},
		{"lock:a", "wor\nker:" + id, "", "", 0},
		{"lock:a", "", "", "", 0},
	} {
		d, _ := unknown{}.Recognise(Text(tt.key, tt.value))
		if h := d.Holders[0]; h.Owner != tt.owner || h.Host != tt.host || h.PID != tt.pid || h.Token != tt.value {
			t.Errorf("%q in %q: %+v", tt.value, tt.key, h)
		}
	}
}

func TestWordsThatNameSomebody(t *testing.T) {
	for _, name := range []string{"alice", "worker-3", "ip-10-0-3-117", "山田太郎", "ImportWorker", "kim@example.org"} {
		if Chosen(name) != name || Filler(name) || !Repeats(unknown{}, name) {
			t.Errorf("%q is not taken for a name that the next holder may have too", name)
		}
	}
	for _, value := range []string{"1", "true", "True", "b:1;", "i:1;", `"locked"`, `s:1:"1";`, "IN_PROGRESS", "\x80\x04\x88."} {
		if Chosen(value) != "" || !Filler(value) {
			t.Errorf("%q is no filler", value)
		}
	}
	for _, value := range []string{"", "754665", "u8cpkuyenhm", "bxp_yTncqYF-0Pk-VVxx9g", "HRrgXvkFjPVBBW3G", "2026-12-24T19:14:28Z", "acc070dc-bafa-4fb4-9444-111111111111"} {
		if Chosen(value) != "" {
			t.Errorf("%q is taken for a name", value)
		}
	}
}

func TestTimesAreNoOwners(t *testing.T) {
	for _, value := range []string{
		"1798139662", "1798139677.769256", "i:1798139662;", "locked:1798139662", "2026-12-24", "2026-12-24T19:14:28.123456Z",
		"2026-12-30 02:40:11 UTC", "2026-12-24 19:14:09 CET", "2026-12-24 19:14:09.5 +0000 UTC m=+0.000123",
		"Fri Dec 25 05:28:48 UTC 2026", "Fri, 25 Dec 2026 05:28:48 GMT", "12/25/2026 5:28:48 AM",
	} {
		if name := readValue("lock:a", value).Owner + Chosen(value); name != "" || !OnlyTime(value) {
			t.Errorf("%q is the owner %q", value, name)
		}
	}
	for _, value := range []string{"", "4711", "jan", "jan:1798139662", "1798139662::may", "10.0.3.7:1798139662", "ana 2026-12-24", vRandomUUID} {
		if OnlyTime(value) {
			t.Errorf("%q is taken for a time", value)
		}
	}
}

func TestRandomTokensAreNoNames(t *testing.T) {
	const alnum = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	const tokens = 4000
	// Some random letters do form words, so no rule can reject all tokens and keep all names.
	for alphabet, tolerated := range map[string]int{alnum: tokens / 200, alnum + "-_": tokens / 100, alnum + "+/": tokens / 100, alnum[:52]: tokens / 15} {
		r := rand.New(rand.NewPCG(1, 2))
		for _, length := range []int{21, 22, 32} {
			var named []string
			token := make([]byte, length)
			for range tokens {
				for i := range token {
					token[i] = alphabet[r.IntN(len(alphabet))]
				}
				if s := string(token); Chosen(s) != "" || readValue("lock:a", s).Owner != "" {
					named = append(named, s)
				}
			}
			if len(named) > tolerated {
				t.Errorf("%d of %d tokens of length %d are taken for names, such as %q", len(named), tokens, length, named[:4])
			}
		}
	}
}

func TestLongNamesInMixedCase(t *testing.T) {
	for _, name := range []string{
		"ImportWorkerForBillingEU", "AWSBatchJobRunnerEU-3", "DESKTOP-AB12CD3-worker", "payments-api-7d9f8b6c5-x2x4z", "MacBook-Pro-of-JohnDoe",
		"SyncCRMContactsJob_prod", "OrderService-7d9f8b6c5-x2x4z", "EC2AMAZ-4F7KQ2B/MyAppPool", "prodEU-dbSync-worker-01", "PDFToHTMLConverterJob",
		"ThreadPoolExecutor-0_1", "NightlyReportScheduler", "srv-DBBackupNightly-01", "usEast1-etlWorker-0042", "WIN-SRV01-MyAppPool-EU",
	} {
		if Chosen(name) != name {
			t.Errorf("%q is not taken for a name", name)
		}
	}
}
