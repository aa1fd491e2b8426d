package judge

import (
	"testing"

	"dlock/inspect/dialect"
	"dlock/inspect/evidence"
)

func TestATokenCheckEndsTheDoubtButAllowsNoBulkRelease(t *testing.T) {
	storing := func(value string) Lock {
		read := evidence.Decode(dialect.Text("order:7", value), dialect.Libraries{})
		return Lock{ID: ID{Key: "order:7"}, byGlob: true, Copies: []Copy{{Token: value, HasToken: true, read: read}}}
	}
	for name, c := range map[string]struct {
		lock      Lock
		mayBeData bool
	}{
		"a lock by its use": {Lock{ID: ID{Key: "order:7"}, byGlob: true}, false},
		"a secret's name":   {Lock{ID: ID{Key: "api_key:7"}, byGlob: true}, true},
		"a custom token":    {storing("9f2c41d07aae4be1c07a9d"), false},
		"a word":            {storing("paid"), true},
		"a number":          {storing("714"), true},
		"a document":        {Lock{ID: ID{Key: "wallet:7"}, byGlob: true, Owners: []Owner{{Token: `{"balance":714}`}}}, true},
		"a possible lock":   {Lock{ID: ID{Key: "order:7"}, Flags: []Flag{Perhaps}}, true},
	} {
		checked := c.lock.WithTokenCheck()
		if !c.lock.MayBeData() || checked.MayBeData() != c.mayBeData || checked.SureWithoutGlob() {
			t.Errorf("%s: may be data: %v, in bulk releases: %v", name, checked.MayBeData(), checked.SureWithoutGlob())
		}
	}
}
