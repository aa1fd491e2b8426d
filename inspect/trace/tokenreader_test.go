package trace

import (
	"fmt"
	"strings"
	"testing"
)

func TestATokenReaderListsAttemptsAndReleasesThatSucceeded(t *testing.T) {
	const uuid = "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa"
	const client, other = "10.0.0.1:5000", "10.0.0.2:5000"
	attempt := client + `] "SET" "job" "` + uuid + `" "NX" "PX" "9000"`
	call := client + `] "EVALSHA" "abc" "1" "job" "` + uuid + `"`
	for name, c := range map[string]struct {
		samples [][]string
		want    string
	}{
		"a checked release":          {[][]string{{attempt}, {call, `lua] "get" "job"`, `lua] "del" "job"`}}, "attempt checked"},
		"a failed release":           {[][]string{{attempt, call, `lua] "get" "job"`}}, "attempt"},
		"its own DEL":                {[][]string{{attempt, client + `] "DEL" "job"`}}, "attempt release"},
		"another client's DEL":       {[][]string{{attempt, other + `] "DEL" "job"`}}, "attempt"},
		"a script without effect":    {[][]string{{call, `lua] "get" "lock:node"`}}, ""},
		"a constant":                 {[][]string{{client + `] "SET" "job" "1" "NX" "PX" "9000"`, client + `] "DEL" "job"`}}, ""},
		"too many keys":              {[][]string{{client + `] "EVAL" "return 1" "9223372036854775807"`}}, ""},
		"a key that is not followed": {[][]string{{strings.Replace(attempt, "job", "cache", 1)}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			reader := NewTokenReader(0, func(key string) bool { return key == "job" })
			var got []string
			for _, lines := range c.samples {
				var output strings.Builder
				for _, l := range lines {
					fmt.Fprintf(&output, "+1700000000.000001 [0 %s\r\n", l)
				}
				found := reader.Read(output.String() + ":0\r\n")
				for _, u := range found {
					if u.Key != "job" || u.Host != "10.0.0.1" || u.Token != TokenID(uuid) {
						t.Errorf("%+v", u)
					}
					kinds := map[[2]bool]string{{false, false}: "attempt", {true, false}: "release", {true, true}: "checked"}
					got = append(got, kinds[[2]bool{u.Releases, u.Checked}])
				}
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}
