package dialect

import "testing"

func TestOnlyANameWithTheSoleLockWordLeaseMayNameALoan(t *testing.T) {
	for key, want := range map[string]bool{
		"ebook:lease:4711:9780141439518": true,
		"carLeases:7":                    true,
		"order:lock:7":                   false,
		"orderlock:7":                    false,
		"shard:lease:7:lock":             false,
		"lease:mutex:7":                  false,
		"release:7":                      false,
		"import:running:7":               false,
	} {
		if got := MayNameLoan(key); got != want {
			t.Errorf("%s may name a loan: %v", key, got)
		}
	}
}
