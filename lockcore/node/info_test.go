package node

import (
	"maps"
	"strings"
	"testing"
)

func TestInfoFields(t *testing.T) {
	padding := strings.Repeat("\n", maxInfoBytes-len("maxmemory:1"))
	for name, c := range map[string]struct {
		reply string
		want  map[string]string
	}{
		"sections":           {"# Server\r\nrun_id:abc\r\n\r\n# CPU\r\nx:1.5\r\n", map[string]string{"run_id": "abc", "x": "1.5"}},
		"colons in a value":  {"master_host:::1", map[string]string{"master_host": "::1"}},
		"an empty value":     {"config_file:\n", map[string]string{"config_file": ""}},
		"a name in a name":   {"a_role:x\nrole:master\n", map[string]string{"a_role": "x", "role": "master"}},
		"a long value":       {"x:" + strings.Repeat("x", maxInfoValue+1) + "\ny:1", map[string]string{"y": "1"}},
		"a cut within a row": {padding + "maxmemory:1000\n", nil},
	} {
		got := maps.Collect(InfoFields(c.reply))
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		for field, want := range c.want {
			if InfoField(c.reply, field) != want {
				t.Errorf("%s: %s is %q, want %q", name, field, InfoField(c.reply, field), want)
			}
		}
	}
}
