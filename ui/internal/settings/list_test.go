package settings

import (
	"slices"
	"strings"
	"testing"
)

func TestListShowsNoArgumentsOfCommands(t *testing.T) {
	for line, want := range map[string]string{
		"sshpass -p s3cr3t ssh -W %h:%p bastion": "sshpass (arguments hidden)",
		"TOKEN=s3cr3t tunnel %h":                 "(hidden)",
		"/usr/bin/to-%h":                         "/usr/bin/to-%h",
	} {
		for _, name := range []string{"via", "holder-command"} {
			list := resolved(t, []string{"--" + name, line}, nil, false).List().Settings
			got := list[slices.IndexFunc(list, func(l Listed) bool { return l.Name == name })]
			if !got.Set || !slices.Equal(got.Values, []string{want}) {
				t.Errorf("--%s %q is listed as %q, want %q", name, line, got.Values, want)
			}
		}
	}
}

func TestListShowsTheValuesInUse(t *testing.T) {
	for _, c := range []struct {
		args, env, name, want string
		from                  Source
	}{
		{"--node redis://a/3", "", "db", "3", FromFlag},
		{"--node redis://a/3", "DLOCK_DB=2", "db", "3", FromFlag},
		{"--db 2", "REDIS_URL=redis://a/3", "db", "2", FromFlag},
		{"", "DLOCK_NODES=redis://a/3,redis://b/3", "db", "3", FromEnv},
		{"--node redis://a/3 --node redis://b/4", "", "db", "3 4", FromFlag},
		{"--node redis://a/3 --node redis://b", "DLOCK_DB=2", "db", "2", FromEnv},
		{"--node redis://a", "", "db", "0", FromDefault},
		{"--node etcd://a", "", "db", "0", FromDefault},
		{"--node redis://a", "", "timeout", "300ms", FromDefault},
		{"--node redis://a", "", "timeout (inspect)", "2s", FromDefault},
		{"--node etcd://a", "", "timeout", "2s", FromDefault},
		{"--node etcd://a --timeout 1s", "", "timeout", "1s", FromFlag},
	} {
		list := resolved(t, strings.Fields(c.args), strings.Fields(c.env), false).List().Settings
		got := list[slices.IndexFunc(list, func(l Listed) bool { return l.Name == c.name })]
		if strings.Join(got.Values, " ") != c.want || got.From != c.from {
			t.Errorf("%s %s: %s is %v from %v, want %s from %v", c.env, c.args, c.name, got.Values, got.From, c.want, c.from)
		}
	}
}
