package settings

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAnExportersTLSOptionsDoNotBreakOtherCommands(t *testing.T) {
	const secure = "https://monitor:9187"
	ca := filepath.Join(t.TempDir(), "missing.pem")
	config := writeFile(t, "[profile.p]\nexporter = '"+secure+"'\ncacert = '"+ca+"'\n")
	for _, c := range []struct{ args, env []string }{
		{args: []string{"--exporter", secure, "--cacert", ca}},
		{args: []string{"--exporter", secure, "--insecure"}},
		{args: []string{"--exporter", secure}, env: []string{"DLOCK_CACERT=" + ca}},
		{args: []string{"--exporter", "none", "--cacert", ca}},
		{args: []string{"--config", config, "--profile", "p", "--exporter", "none"}},
		{args: []string{"--config", config, "--profile", "p", "--exporter", "localhost"}},
		{args: []string{"--config", config, "--profile", "p"}, env: []string{"DLOCK_EXPORTER=none"}},
	} {
		s := resolved(t, c.args, c.env, false)
		access := s.ReleaseAccess()
		for _, command := range []*Settings{s, resolved(t, access.Options, c.env, false)} {
			if _, err := command.tlsConfig(); err != nil {
				t.Errorf("%q, repeated as %q: %v", c.args, access.Options, err)
			}
		}
		if slices.Contains(access.Options, "--exporter") && slices.Contains(access.VerdictOptions, "--exporter") {
			t.Errorf("%q is repeated twice: %+v", c.args, access)
		}
	}

	for _, exporter := range []string{"none", "http://monitor"} {
		_, err := resolved(t, []string{"--insecure"}, []string{"DLOCK_EXPORTER=" + exporter}, false).tlsConfig()
		if err == nil {
			t.Errorf("with the exporter %s, nodes that lack TLS go unnoticed", exporter)
		}
	}
}

func TestAnInvalidExporterVariableFailsOnlyItsUse(t *testing.T) {
	s := resolved(t, nil, []string{"DLOCK_EXPORTER=ftp://ops:secret@monitor"}, false)
	_, err := s.Exporter()
	if !s.HasExporter() || err == nil || !strings.Contains(err.Error(), "DLOCK_EXPORTER") {
		t.Fatalf("has one: %t, error: %v", s.HasExporter(), err)
	}
	if strings.Contains(err.Error()+s.ShownExporter(), "secret") {
		t.Errorf("%v, shown as %s", err, s.ShownExporter())
	}
}
