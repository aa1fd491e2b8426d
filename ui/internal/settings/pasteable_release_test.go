package settings

import (
	"slices"
	"strings"
	"testing"
)

func TestAPrintedReleaseNamesTheServersThatOverrideTheDefaultProfile(t *testing.T) {
	config := "DLOCK_CONFIG=" + writeFile(t, "default_profile = 'test'\n[profile.test]\nnodes = ['redis://test']\n")
	for _, c := range []struct{ nodes, args, want string }{
		{"redis://prod", "", "--node redis://prod"},
		{"a:1 b:2", "", "--node a:1 --node b:2"},
		{"redis://ops:hunter22@prod:1/2", "", "--node redis://prod:1/2 --user ops --askpass"},
		{"redis://prod/2", "--db 3", "--node redis://prod/3 --db 3"},
		{"redis://prod", "--db 3", "--node redis://prod --db 3"},
		{"redis://test", "", ""},
		{"redis://prod", "--node redis://other", ""},
	} {
		env := []string{config, "DLOCK_NODES=" + c.nodes}
		s := resolved(t, strings.Fields(c.args), env, false)
		access := s.ReleaseAccess()
		if strings.Join(access.ReleaseOptions, " ") != c.want || (s.WhyReleaseNeedsNode() != "") != (c.want != "") {
			t.Errorf("%+v: %q, since %q", c, access.ReleaseOptions, s.WhyReleaseNeedsNode())
		}
		if s.ReadOnly || s.ConflictWarning() != "" || !slices.Equal(access.Options, s.Pasteable()) {
			t.Errorf("%+v: other commands are affected", c)
		}
		if c.want == "" {
			continue
		}
		pasted := resolved(t, access.ReleaseOptions, env, false)
		_, databases := s.databases()
		_, pastedDatabases := pasted.databases()
		if pasted.WhyReleaseNeedsNode() != "" || !slices.Equal(pastedDatabases, databases) {
			t.Errorf("%+v: the pasted command has the databases %q: %s", c, pastedDatabases, pasted.WhyReleaseNeedsNode())
		}
	}
	if resolved(t, nil, []string{config, "DLOCK_NODES=redis://prod"}, true).WhyReleaseNeedsNode() != "" {
		t.Error("the demo cannot release its own locks")
	}
}
