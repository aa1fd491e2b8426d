package doctorcmd

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect/testdata/reftest"
)

// Package inspect tests these lines on servers, and cannot import this package.
func TestReferenceOfPermissions(t *testing.T) {
	const page = "../../../../docs/reference/acl.md"
	var all, joined []string
	for _, role := range acls() {
		all = slices.Concat(all, role.lines, role.risky, role.cluster)
		command := "ACL SETUSER dlock-" + role.name
		rules := strings.ReplaceAll(strings.Join(role.lines, ""), command, "")
		joined = append(joined, command+rules)
		if len(role.risky) > 0 {
			block := "```\n" + strings.Join(role.risky, "\n") + "\n```"
			reftest.Section(t, page, role.name+", not printed", func(string) string { return block })
		}
	}
	reftest.Section(t, page, "all rules", func(string) string { return "```\n" + strings.Join(joined, "\n") + "\n```" })
	reftest.Section(t, "../../../../inspect/testdata/acl.txt", "rules", func(string) string { return strings.Join(all, "\n") })
}
