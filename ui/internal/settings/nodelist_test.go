package settings

import (
	"slices"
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

func TestSeparatorsOfANodeList(t *testing.T) {
	for list, want := range map[string]string{
		"a:1;b:2;c:3":                   "a:1|b:2|c:3",
		"a:1; b:2 ; c:3;":               "a:1|b:2|c:3",
		"a:1, b:2, ":                    "a:1|b:2",
		`"a:1,b:2,"`:                    "a:1|b:2",
		"a:1,":                          "a:1",
		"redis://a; redis://b/1;":       "redis://a|redis://b/1",
		`"redis://a","redis://b",`:      "redis://a|redis://b",
		"redis://:p;q,@a;redis://:;@b,": "redis://:p;q,@a|redis://:;@b",
		"redis+cluster://a,b,":          "redis+cluster://a,b",
		"postgres://a/db?password=p;q,": "postgres://a/db?password=p;q,",
	} {
		got := strings.Join(splitAll([]string{list}), "|")
		if got != want {
			t.Errorf("%s: got %s, want %s", list, got, want)
		}
	}
}

func TestANodeListWithAGapIsRejected(t *testing.T) {
	for _, list := range []string{
		"", ",", ";", "a:1,,", "a:1,,b:2", "a:1; ; b:2", ",a:1",
		"redis://a,,redis://b", "redis://a;;redis://b", "redis://,", "redis://:p@,",
	} {
		urls := splitAll([]string{list})
		if !slices.ContainsFunc(urls, isNoRedisURL) {
			t.Errorf("%q is accepted as %q", list, urls)
		}
	}
}
