package diagnosis

import (
	"testing"

	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/ui/internal/diagnosis/diagnosistest"
)

func TestTheStoredValueIsMaskedAsTheHolderIs(t *testing.T) {
	for _, c := range []struct {
		key, value, holder string
		isShown            bool
	}{
		{"cronlock.migrate", "1799159889", "", true},
		{"cron.token.lock", "web-1", "web-1", true},
		{"cron.token.lock", "1799159889", "", false},
		{"billing-job", diagnosistest.Token, "", false},
	} {
		token := dialect.Mask(c.value)
		if c.holder != "" {
			token = c.value
		}
		lock := &Case{Lock: &inspect.Lock{Owners: []inspect.Owner{{Name: c.holder, Token: token}}}}
		entry := rankedEntry{raw: &dialect.Raw{Key: c.key, Type: "string"}}
		entry.Value = c.value
		stored := &Stored{key: c.key, shown: make(map[string]string)}

		line := stored.describe(lock, entry, func(s string) string { return s })
		_, unmasksHolder := stored.shownValue(c.key, token)
		holderIsShown := unmasksHolder || c.holder != ""
		if (string(line) == c.value) != c.isShown || holderIsShown != c.isShown {
			t.Errorf("%+v: %q, holder shown: %t", c, line, holderIsShown)
		}
	}
}
