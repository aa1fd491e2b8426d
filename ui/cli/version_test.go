package cli

import (
	"runtime/debug"
	"testing"
)

func TestVersionOfABuild(t *testing.T) {
	t.Parallel()
	const source = "v" + sourceVersion
	const commit = "0123456789abcdef0123456789abcdef01234567"
	for _, c := range []struct{ name, module, commit, modified, want string }{
		{"no build information", "", "", "", source},
		{"without Git's data", "(devel)", "", "", source},
		{"only a commit", "(devel)", commit, "false", source + "+0123456789ab"},
		{"a clone", "v0.0.0-20270102030405-0123456789ab", commit, "false", source + "+0123456789ab"},
		{"a changed clone", "v0.0.0-20270102030405-0123456789ab+dirty", commit, "true", source + "+0123456789ab.changes"},
		{"a downloaded commit", "v0.0.0-20270102030405-0123456789ab", "", "", source + "+0123456789ab"},
		{"after a tag", "v0.14.1-0.20270102030405-0123456789ab", commit, "false", source + "+0123456789ab"},
		{"a tag", "v0.99.0", commit, "false", "v0.99.0"},
		{"a changed tag", "v0.99.0+dirty", commit, "true", "v0.99.0+dirty"},
		{"a prerelease", "v1.0.0-rc.1", commit, "false", "v1.0.0-rc.1"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: c.module}}
		if c.commit != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs.revision", Value: c.commit}, {Key: "vcs.modified", Value: c.modified}}
		}
		got := versionOf(info)
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
