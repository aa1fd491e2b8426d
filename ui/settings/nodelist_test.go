package settings

import (
	"strings"
	"testing"
)

func TestAddressesMayBeSeparatedByCommas(t *testing.T) {
	for list, want := range map[string]string{
		"a:1,b:2,c:3":             "a:1|b:2|c:3",
		`"a:1, b:2/3 ,[::1]:4"`:   "a:1|b:2/3|[::1]:4",
		"a:1 b:2,c:3":             "a:1|b:2|c:3",
		"a:1,b:2,rediss://c":      "a:1|b:2|rediss://c",
		"redis+cluster://a:1,b:2": "redis+cluster://a:1,b:2",
		"a:1,password=b:2":        "a:1,password=b:2",
		"a:1,,c:3":                "a:1,,c:3", // an empty variable must not shrink the quorum
	} {
		fromVariable := resolved(t, nil, []string{"DLOCK_NODES=" + list}, false)
		fromOption := resolved(t, []string{"--node", list}, nil, false)
		for _, s := range []*Settings{fromVariable, fromOption} {
			if strings.Join(s.Nodes, "|") != want {
				t.Errorf("%s: %q", list, s.Nodes)
			}
		}
	}
}
