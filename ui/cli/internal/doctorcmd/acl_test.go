package doctorcmd

import (
	"strings"
	"testing"

	"dlock/inspect/testdata/reftest"
)

func TestReferenceOfPermissions(t *testing.T) {
	section := func(name string, lines []string) {
		if len(lines) > 0 {
			reftest.Section(t, "../../../../docs/reference/acl.md", name, func(string) string { return "```\n" + strings.Join(lines, "\n") + "\n```" })
		}
	}
	var cluster []string
	for _, role := range acls() {
		section(role.name, role.lines)
		section(role.name+", not printed", role.risky)
		cluster = append(cluster, role.cluster...)
	}
	section("cluster", cluster)
}
