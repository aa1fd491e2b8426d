package redis

import (
	"testing"
	"time"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestOnlyARandomEndOfANameIsASecret(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{
		"magiclink:16dc368a89b428b2485484313ba67a39":         true,
		"verify/Zk9T0bXw7mPe2LhV5sAgq3Rt8YuN4cDf":            true,
		"16dc368a89b428b2485484313ba67a39":                   true,
		"shareLink:3f2b8c1e-7a4d-4e9b-b6c5-91d0e8a27f43":     true,
		"invoice:3f2b8c1e-7a4d-4e9b-b6c5-91d0e8a27f43":       false,
		"invoice:65a1f0c2e4b0a93d7c51e8f4":                   false,
		"verify_16dc368a89b428b2485484313ba67a39":            true,
		"verify:Zk9T0bXw7m-e2LhV5sAgq3Rt8Yu_4cDfZk9T0bXw7mP": true,
		"Payout-3f2b8c1e-7a4d-4e9b-b6c5-91d0e8a27f43":        false,
		"linkedin:3f2b8c1e-7a4d-4e9b-b6c5-91d0e8a27f43":      false,
		"order:01HZX3K7Q9M2V5T8R4W6Y1B0CD":                   false,
		"payment:pi_3Zk9T0bXw7mPe2LhV5sAgq3R":                false,
		"wallet:0x16Dc368a89B428b2485484313bA67a3916dc368a":  false,
		"GenerateMonthlyInvoices2024":                        false,
		"share:16dc368a89b428b24854":                         true,
		"shareLinkId:3f2b8c1e-7a4d-4e9b-b6c5-91d0e8a27f43":   true,
		"order:20270102164711000042":                         false,
		"invoice:4711":                                       false,
		"billing:monthly-statement-of-accounts":              false,
		"tenant:16dc368a89b428b2485484313ba67a39:migration":  false,
	} {
		if endsInToken(name) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}

func TestAKeyAmongExpiringSiblingsGetsNoRow(t *testing.T) {
	t.Parallel()
	const random = "3f2b8c1e7a4d4e9bb6c591d0e8a27f43"
	const redisPy = "5b1f6a2ce9b111f0a3c40242ac110002"
	released := &followedForm{deleted: 40, expired: 15}
	expiring := &followedForm{deleted: 5, expired: 40}
	for name, c := range map[string]struct {
		key      string
		value    string
		lacksTTL bool
		siblings *followedForm
		hasRow   bool
	}{
		"no sibling has ended": {"download:7", random, false, nil, true},
		"released siblings":    {"download:7", random, false, released, true},
		"expiring siblings":    {"download:7", random, false, expiring, false},
		"it lacks their TTL":   {"download:7", random, true, expiring, true},
		"a lock word":          {"download:7:lock", random, false, expiring, true},
		"a library's format":   {"download:7", redisPy, false, expiring, true},
	} {
		search := spotCheck{server: &server{of: new(deployment)}, scan: new(scanState)}
		search.ForReader = true
		search.scan.filter.begin(time.Now())
		f := &form{id: 1, names: []string{c.key}, count: 1}
		search.scan.forms.followed = map[uint64]*followedForm{f.id: c.siblings}
		sample := &evidence.Sample{Life: time.Minute, Never: c.lacksTTL}
		sample.Reading = evidence.Decode(dialect.Text(c.key, c.value), dialect.Libraries{})
		search.scan.forms.keys.put(c.key, sampledKey{class: sampledPossible, sample: sample})

		rows := len(search.list([]*form{f}))
		counted := search.count([]*form{f}, nil).possible
		if (rows == 1) != c.hasRow || rows+counted != 1 {
			t.Errorf("%s: %d rows, and %d counted", name, rows, counted)
		}
	}
}
