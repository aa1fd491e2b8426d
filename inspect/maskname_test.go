package inspect

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/lockcore/node"
)

func TestASearchMasksALockThatIsOneOnlyByItsName(t *testing.T) {
	t.Parallel()
	const key, secret = "vault:lease:db", "hvs.SECRET3CAESIJ8f7a6sd5f7a6s5df"
	f := newField(t, lab.Embedded, 3, Config{All: true})
	f.Inspector = New(open(t, f.lab.URLs(), node.Options{}), Config{All: true})
	f.set(key, secret, time.Hour, 1, 2)
	f.set(key, "web-1", time.Hour, 3)
	f.set("import_lock", "worker-7:SECRET9Qm2Lp7Zt5Rw8", time.Hour, 1, 2, 3)
	s := f.look()
	if all, err := json.Marshal(s.Locks); err != nil || strings.Contains(string(all), "SECRET") || strings.Contains(string(all), "hvs") {
		t.Errorf("%s, %v", all, err)
	}
	if o := lock(t, s, "import_lock").Owners[0]; o.Name != "worker-7" {
		t.Errorf("the holder's name is lost: %+v", o)
	}
	if named, err := f.Get(t.Context(), key); err != nil || named.Locks[0].Owners[0].Token != secret {
		t.Errorf("Get does not show the value: %v", err)
	}
	l := lock(t, s, key)
	p, err := PlanRelease(l, dialect.Mask(secret))
	if err != nil || !l.IsCertain() || strings.Contains(p.Steps[0].Command, "SECRET") {
		t.Fatalf("%+v, %v", p, err)
	}
	if r := f.Execute(t.Context(), p, false); r.Outcome != OutReleased {
		t.Errorf("%+v", r.Nodes)
	}
}
