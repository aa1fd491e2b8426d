package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"dlock/ui/cli/internal/clitest/harness"
)

func TestTheSchemaCheckFinds(t *testing.T) {
	root := harness.PublishedSchema(t)
	good := harness.Invocation{Args: []string{"ls", "-o", "json"}, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}}.Run(t).Out
	for _, c := range []struct{ old, new string }{
		{`"schema": 1`, `"schema": 2`},
		{`"complete": false`, `"complete": null`},
		{`"fence": 12`, `"fence": 1.5`},
		{`"state": "split"`, `"state": "lost"`},
		{`"error": null`, `"err": null`},
		{`"at": "2026-03-04T05:06:07.089Z"`, `"at": "2026-03-04T05:06:07Z"`},
	} {
		bad := strings.Replace(good, c.old, c.new, 1)
		if bad == good {
			t.Fatalf("%s is not in the document", c.old)
		}
		var doc any
		if err := json.Unmarshal([]byte(bad), &doc); err != nil {
			t.Fatal(err)
		}
		if len(root.Check(root, "$", doc)) == 0 {
			t.Errorf("%s passed", c.new)
		}
	}
}

func TestJSONMatchesThePublishedSchema(t *testing.T) {
	for _, args := range [][]string{{"ls", "-o", "json"}, {"get", "-o", "json", "lock:orders:42", "lock:redisson", `"lock:\xff\xfe"`, "nowhere"}} {
		e := harness.Invocation{Args: args, Fake: &harness.FakeInspector{Snapshot: harness.EveryKind()}}.Run(t)
		harness.WantDocument(t, e.Out)
	}
}
