package doctorcmd

import (
	"slices"
	"strings"
	"testing"

	"dlock/inspect/testdata/reftest"
)

// Package inspect tests these lines on servers, and cannot import this package.
func TestReferenceOfPermissions(t *testing.T) {
	var all []string
	for _, role := range acls() {
		all = slices.Concat(all, role.lines, role.risky, role.cluster)
		if len(role.risky) > 0 {
			block := "```\n" + strings.Join(role.risky, "\n") + "\n```"
			reftest.Section(t, "../../../../docs/reference/acl.md", role.name+", not printed", func(string) string { return block })
		}
	}
	reftest.Section(t, "../../../../inspect/testdata/acl.txt", "rules", func(string) string { return strings.Join(all, "\n") })
}
