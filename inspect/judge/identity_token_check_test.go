package judge

import (
	"testing"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestATokenCheckEndsTheDoubtButAllowsNoBulkRelease(t *testing.T) {
	for name, c := range map[string]struct {
		lock      Lock
		mayBeData bool
	}{
		"a lock by its use": {Lock{ID: ID{Key: "order:7"}, byGlob: true}, false},
		"a secret's name":   {Lock{ID: ID{Key: "api_key:7"}, byGlob: true}, true},
		"an unknown form":   {usedKeyWith("9f2c41d07aae4be1c07a9d"), true},
		"a word":            {usedKeyWith("paid"), true},
		"a number":          {usedKeyWith("714"), true},
		"a document":        {Lock{ID: ID{Key: "wallet:7"}, byGlob: true, Owners: []Owner{{Token: `{"balance":714}`}}}, true},
		"a possible lock":   {Lock{ID: ID{Key: "order:7"}, Flags: []Flag{Perhaps}}, true},
	} {
		checked := c.lock.WithTokenCheck()
		if !c.lock.MayBeData() || checked.MayBeData() != c.mayBeData || checked.IsCertainWithoutGlob() {
			t.Errorf("%s: may be data: %v, in bulk releases: %v", name, checked.MayBeData(), checked.IsCertainWithoutGlob())
		}
	}
}

const paymentID = "pi_3MtwBwLkdIwHu7ix28a3tqPa"

func usedKeyWith(value string) Lock {
	read := evidence.Decode(dialect.Text("order:7", value), dialect.Libraries{})
	return Lock{ID: ID{Key: "order:7"}, byGlob: true, Copies: []Copy{{Token: value, HasToken: true, read: read}}}
}

func TestTriedTokensEndTheDoubtOnlyAboutAValueOfTheirForm(t *testing.T) {
	const uuid = "3f2b8c1e-9a4d-4e7b-8c2f-1a2b3c4d5e6f"
	for _, c := range []struct {
		stored, tried string
		mayBeData     bool
	}{
		{"9f2c41d07aae4be1c07a9d", "07aae4be1c07a9d9f2c41d", false},
		{"5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", uuid, false},
		{"9f2c41d07aae4be1c07a9d", uuid, true},
		{paymentID, uuid, true},
		{paymentID, "0ujtsYcgvSTl8PAuAdqWYSMnLOv", true},
		{"cancelled", "x7Kq2Lm9Z", true},
		{uuid, "", true},
	} {
		l := usedKeyWith(c.stored)
		tried := l.WithTriedTokens(dialect.TokenFormOf(c.tried))
		if tried.MayBeData() != c.mayBeData || tried.IsCertainWithoutGlob() {
			t.Errorf("%+v", c)
		}
	}
}
