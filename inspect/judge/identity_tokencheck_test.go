package judge

import "testing"

func TestATokenCheckEndsTheDoubtButAllowsNoBulkRelease(t *testing.T) {
	for name, c := range map[string]struct {
		lock      Lock
		mayBeData bool
	}{
		"a lock by its use": {Lock{ID: ID{Key: "order:7"}, byGlob: true}, false},
		"a secret's name":   {Lock{ID: ID{Key: "api_key:7"}, byGlob: true}, true},
		"a document":        {Lock{ID: ID{Key: "wallet:7"}, byGlob: true, Owners: []Owner{{Token: `{"balance":714}`}}}, true},
		"a possible lock":   {Lock{ID: ID{Key: "order:7"}, Flags: []Flag{Perhaps}}, true},
	} {
		checked := c.lock.WithTokenCheck()
		if !c.lock.MayBeData() || checked.MayBeData() != c.mayBeData || checked.SureWithoutGlob() {
			t.Errorf("%s: may be data: %v, in bulk releases: %v", name, checked.MayBeData(), checked.SureWithoutGlob())
		}
	}
}
