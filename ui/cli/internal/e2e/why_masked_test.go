package e2e

import (
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

const loggedLock, otherTenantsLock = "lock:tenant=zeta:import", "lock:tenant=acme:export"

func siteOfTwoTenants(t *testing.T) *harness.Site {
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle(loggedLock, uuid.NewString(), 0)
	s.SetIdle(otherTenantsLock, uuid.NewString(), 0)
	return s
}

func TestWhyFindsALockByTheMaskedKeyOfALog(t *testing.T) {
	t.Parallel()
	s := siteOfTwoTenants(t)
	args := []string{"why", dialect.MaskName(loggedLock), "--for", "1s"}
	e := harness.RunAwaiting(t, s.Env(), args, harness.KeyPolled(loggedLock))
	harness.WantPhrases(t, e.Out, loggedLock)
	harness.WantUnsaid(t, e, otherTenantsLock)

	e = s.Run("why", dialect.MaskName("lock:tenant=gone:import"))
	harness.WantCode(t, e, exit.Incomplete)
	harness.WantPhrases(t, e.Err, "is a masked name", "dlock why 'lock:tenant=*'")
}

func TestReadingCommandsFindALockByItsMaskedName(t *testing.T) {
	t.Parallel()
	s := siteOfTwoTenants(t)
	name := dialect.MaskName(loggedLock)
	for _, args := range [][]string{{"get", name}, {"get", name[len("lock:"):]}, {"ls", name}, {"ls", name, "-o", "keys"}} {
		e := s.Run(args...)
		harness.WantCode(t, e, exit.OK)
		harness.WantPhrases(t, e.Out, loggedLock)
		harness.WantUnsaid(t, e, "acme")
		harness.WantUnsaid(t, e, "no lock matches")
	}
	idle := s.Database(0).ObjectIdleTime(t.Context(), otherTenantsLock).Val()
	if idle < time.Hour {
		t.Errorf("the search has reset the idle time of another lock to %s", idle)
	}

	saved := savedAs(t, "locks.json", s.Run("ls", "-o", "json").Out)
	harness.WantPhrases(t, s.Run("get", name, "--from", saved).Out, loggedLock)
	e := s.Run("get", dialect.MaskName("lock:tenant=gone:import"))
	harness.WantCode(t, e, exit.NotThere)
	harness.WantPhrases(t, e.Err, "is a masked name")

	s.Send("ACL SETUSER default -scan")
	e = s.Run("get", name)
	harness.WantPhrases(t, e.Err, "cannot find the key of the masked name")
	harness.WantUnsaid(t, e, "no such lock")
}

func TestAReleaseNamesTheKeyOfAMaskedNameAndDeletesNothing(t *testing.T) {
	t.Parallel()
	s := siteOfTwoTenants(t)
	e := s.Run("release", dialect.MaskName(loggedLock), otherTenantsLock, "--force")
	harness.WantCode(t, e, exit.Refused)
	harness.WantPhrases(t, e.Err, "is the masked name of", loggedLock)
	if s.Stored(1, loggedLock) == "" || s.Stored(1, otherTenantsLock) == "" {
		t.Error("a lock was deleted")
	}

	const looksMasked = "lock:image:sha256:0123456789abcdef"
	s.SetIdle(looksMasked, uuid.NewString(), 0)
	harness.WantCode(t, s.Run("release", looksMasked, "--force"), exit.OK)
}

func TestAHolderExtendsAndUnlocksByAMaskedName(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	harness.WantCode(t, s.Run("acquire", "tenant=zeta:import", "--ttl", "1h"), exit.OK)
	token := s.Stored(1, loggedLock)
	for _, command := range []string{"extend", "unlock"} {
		harness.WantCode(t, s.Run(command, dialect.MaskName(loggedLock), "--token", token), exit.OK)
	}
}

func TestAMaskedNameUnderDataProtectsItsKey(t *testing.T) {
	t.Parallel()
	s := siteOfTwoTenants(t)
	config := harness.WriteConfig(t, "[profile.app]\ndata = ['"+dialect.MaskName(loggedLock)+"']\n")
	for key, code := range map[string]int{loggedLock: exit.Refused, otherTenantsLock: exit.OK} {
		e := s.Run("release", key, "--force", "--config", config, "--profile", "app", "--node", s.URLs[0])
		harness.WantCode(t, e, code)
		if (s.Stored(1, key) == "") != (code == exit.OK) {
			t.Errorf("%s: %+v", key, e)
		}
	}
}
