package lockcore_test

import (
	"testing"

	"dlock/demo/lab"
)

func TestNamesThatResembleCompanionsAreLocks(t *testing.T) {
	t.Parallel()
	d := deploy(t, lab.Embedded, 1)
	l := d.locker()
	for _, name := range []string{"emails", "queue:emails", "fence:emails", "wait:emails", "wake:emails", "queue:{emails}"} {
		k := d.acquire(l, name)
		defer func() {
			if err := k.Release(background); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}()
	}
}

func TestReleaseAfterAFailedAcquire(t *testing.T) {
	t.Parallel()
	k, err := deploy(t, lab.Embedded, 1).locker().Acquire(background, "")
	if err == nil {
		t.Fatal("a lock without a name was granted")
	}
	if err := k.Release(background); err != nil {
		t.Error(err)
	}
}
