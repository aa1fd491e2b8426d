package cmdutil

import (
	"strings"
	"testing"
)

func TestAStrayCharacterIsNamedUnlessRealKeysHaveIt(t *testing.T) {
	for key, want := range map[string]string{
		"lock:a\rlock:b":                    "carriage return",
		"lock:a\u00a0":                      "no-break space",
		"lock:nightly\u00a0report":          "no-break space",
		"lock:a\u200b":                      "zero-width space",
		"lock:a,lock:b":                     "a comma",
		"lock:a, lock:b":                    "a comma",
		"{job}:1,{job}:2":                   "a comma",
		"lock:geo:52.52,13.40,lock:geo:1,2": "a comma",
		"lock:a;lock:b":                     "a semicolon",
		"lock:a lock:b":                     "a space",
		"lock:a":                            "",
		"lock:geo:52.52,13.40":              "",
		"lock:sync:remote,local":            "",
		"lock:nightly report":               "",
		"lock:account lock":                 "",
		"job1,job2":                         "a comma",
		"52,13":                             "",
	} {
		stray := StrayCharacter(key)
		if (stray == "") != (want == "") || !strings.Contains(stray, want) {
			t.Errorf("%q has %q, want %q", key, stray, want)
		}
		if !strings.Contains(MissingKeyHint(key), want) {
			t.Errorf("the hint for %q lacks %q", key, want)
		}
	}
}
