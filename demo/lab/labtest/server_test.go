package labtest_test

import (
	"testing"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
)

func TestBestKindIsAnInstalledServer(t *testing.T) {
	labtest.NeedServer(t)
	t.Setenv(labtest.RequireRedis, "")
	if kind := labtest.BestKind(); kind != lab.Process {
		t.Errorf("the kind is %s, want %s", kind, lab.Process)
	}
}

func TestBestKindFallsBackUnlessRedisIsRequired(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for require, fails := range map[string]bool{"": false, "0": false, "1": true} {
		t.Setenv(labtest.RequireRedis, require)
		p := &probe{TB: t}
		p.run(func(t testing.TB) { labtest.Start(t, lab.Config{Kind: labtest.BestKind(), Nodes: 1}) })
		if p.skipped || p.failed != fails {
			t.Errorf("%s=%q: skipped %v, failed %v", labtest.RequireRedis, require, p.skipped, p.failed)
		}
	}
}
