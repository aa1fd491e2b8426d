package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/inspect/dialect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/cli/internal/exported"
)

const (
	sessionID   = "kqzwvhtrplmnbxcd2fgsjyae"
	sessionLock = "lock:session:" + sessionID
	doorPIN     = "4821"
	email       = "alice.smith@example.com"
	emailLock   = "lock:mail:" + email
	// Lists show these values, since they have the form of a token or of a holder.
	longSecret  = "9f86d081884c7d659a2feaa0c55ad015"
	shortSecret = "front-door-17:4711"
)

// wantNoSecrets takes the start of each secret, since a label or a cell may have only a part of it.
func wantNoSecrets(t *testing.T, what, content string, secrets ...string) {
	t.Helper()
	for _, secret := range secrets {
		if strings.Contains(content, secret[:12]) {
			t.Errorf("%s has %s:\n%s", what, secret, content)
		}
	}
}

func hashOf(value string) string {
	hash, _ := dialect.Masked(dialect.Mask(value))
	return hash
}

func savedAs(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestExporterMasksSecretsAndCommandsStillGetTheAges(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const password = "hunter2"
	token := uuid.NewString()
	values := map[string]string{
		sessionLock: token, "vault:lease:db": password, "vault:lease:web": token, emailLock: token,
		"lock:door:password": longSecret, "lock:gate:password": shortSecret,
	}
	limits := []string{"--max-hold=lock:session:*=1h", "--max-hold=vault:lease:*=1h", "--max-hold=lock:mail:*=1h",
		"--max-hold=lock:*:password=1h"}
	address := withOldLocks(s, values, 5*time.Hour, limits...)
	for _, path := range []string{"/locks", "/locks?form=evidence", "/metrics"} {
		wantNoSecrets(t, path, bodyOf(t, address+path), sessionID, hashOf(password), email, longSecret, shortSecret, hashOf(shortSecret))
	}

	for _, exporter := range []string{address, withoutServerIDs(t, address)} {
		for key := range values {
			harness.WantPhrases(t, laptopOf(s).Run("get", key, "--exporter", exporter).Out, "its stated limit is 1h")
		}
	}

	saved := savedAs(t, "locks.json", bodyOf(t, address+"/locks"))
	get := func(key string) harness.Result { return s.Run("get", key, "--from", saved) }
	harness.WantOnEitherStream(t, get(dialect.MaskName(sessionLock)), "dlock why "+dialect.MaskName(sessionLock), "!dlock release")
	harness.WantOnEitherStream(t, get(sessionLock), "dlock release "+sessionLock+" --token "+dialect.Mask(token))
	harness.WantOnEitherStream(t, get(emailLock), "dlock release "+emailLock)
	harness.WantOnEitherStream(t, get("vault:lease:db"), "dlock why vault:lease:db", "!dlock release")
	harness.WantOnEitherStream(t, get("vault:lease:web"), "dlock release vault:lease:web --token "+dialect.Mask(token))
	harness.WantCode(t, s.Run("release", "vault:lease:web", "--token", dialect.Mask(token), "--yes"), exit.OK)
	harness.WantCode(t, s.Run("release", "vault:lease:db", "--token", dialect.Mask(password), "--yes"), exit.OK)
}

func TestExporterWithAPasswordShowsNamesButNoGuessableHash(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	values := map[string]string{sessionLock: uuid.NewString(), "lock:door:password": doorPIN, emailLock: uuid.NewString()}
	address := withOldLocks(s, values, time.Hour, "--web-auth", savedAs(t, "web.auth", "ops:made-up-password\n"))
	locks := bodyOf(t, strings.Replace(address, "//", "//ops:made-up-password@", 1)+"/locks")
	harness.WantOnEitherStream(t, harness.Result{Out: locks}, sessionLock, emailLock, `"token": "hidden:`, "!"+hashOf(doorPIN))
}

func TestRecordingAndReportHaveNoGuessableHash(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "SET", sessionLock, uuid.NewString(), "EX", 3600)
	s.Do([]int{1}, "SET", "lock:door:password", doorPIN, "EX", 3600)
	s.Do([]int{1}, "HSET", "lock:safe", "owner", "web-1", "pin", doorPIN)
	recording := filepath.Join(t.TempDir(), "incident.rec")
	harness.WantCode(t, s.Run("watch", "--for", "2s", "--record", recording), exit.OK)

	content, err := os.ReadFile(recording)
	if err != nil {
		t.Fatal(err)
	}
	harness.WantOnEitherStream(t, harness.Result{Out: string(content)}, sessionLock, "hidden:", "!sha256:", "!hash:")
	report := s.Run("replay", recording, "--export", "-").Out
	harness.WantOnEitherStream(t, harness.Result{Out: report}, dialect.MaskName(sessionLock), "lock:door:password", "!hidden:")
	wantNoSecrets(t, "the report", report, sessionID, hashOf(doorPIN))
}

func TestTheAuditLogHasNoGuessableHash(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	token := uuid.NewString()
	// Lists show the first value, and mask the other two.
	values := map[string]string{"lock:door:pin": doorPIN, "vault:lease:db": "hunter2", "vault:lease:web": token}
	for key, value := range values {
		s.Do([]int{1}, "SET", key, value, "EX", 3600)
	}
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	harness.WantCode(t, s.Run("release", "vault:lease:db", "--token", dialect.Mask("hunter3"), "--yes", "--audit", file), exit.NotThere)
	for key, value := range values {
		harness.WantCode(t, s.Run("release", key, "--token", dialect.Mask(value), "--yes", "--audit", file), exit.OK)
	}
	logged := harness.Result{Out: clitest.ReadFile(t, file)}
	harness.WantOnEitherStream(t, logged, hashOf(token), "!"+hashOf(doorPIN), "!"+hashOf("hunter2"), "!"+hashOf("hunter3"))
}

func TestACommandSaysThatItLacksAMaskedStatement(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const secretGlob = "lock:sync:postgres://etl:Plum-orchard@db/*"
	values := map[string]string{"lock:shard:1": uuid.NewString()}
	address := withOldLocks(s, values, 5*time.Hour, "--max-hold=lock:shard:?=1h", "--leader="+secretGlob+"=1")
	for _, path := range []string{"/locks", "/locks?form=evidence", "/metrics"} {
		wantNoSecrets(t, path, bodyOf(t, address+path), "Plum-orchard")
	}

	const warning = "masks its statement about lock:sync:postgres:sha256:"
	laptop := laptopOf(s)
	harness.WantOnEitherStream(t, laptop.Run("get", "lock:shard:1", "--exporter", address), "its stated limit is 1h", warning)
	harness.WantOnEitherStream(t, laptop.Run("ls", "--exporter", address), "!leader")
	harness.WantOnEitherStream(t, laptop.Run("ls", "--exporter", address, "--leader="+secretGlob+"=1"), "!"+warning)

	// The exporter's leader applies beside the command's limit for the same glob.
	harness.WantOnEitherStream(t, laptop.Run("ls", "--exporter", address, "--max-hold="+secretGlob+"=1h"), "leader", "!"+warning)
	for _, copied := range []string{"--leader=%s=1", "--max-hold=%s=1h"} {
		e := laptop.Run("ls", "lock:sync:*", "--fail-on", "problem", "--exporter", address, fmt.Sprintf(copied, dialect.MaskGlob(secretGlob)))
		harness.WantCode(t, e, exit.Incomplete)
		harness.WantOnEitherStream(t, e, warning, "real glob", "!leader")
	}
}

func TestIfOverdueSparesTheKeysThatAMaskedStatementMayCover(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const glob = "lock:export:ops@example.com:*"
	const running, leaked, elsewhere = "lock:export:ops@example.com:7", "lock:export:acme", "lock:import:acme"
	address, stop := startExporter(t, laptopOf(s).Env(), "--max-hold=lock:*=1h", "--max-hold="+glob+"=3h")
	exporter := replying(t, bodyOf(t, address+"/locks?"+exported.FormParameter+"="+exported.ShortForm))
	stop() // its reads would reset the idle times
	for _, key := range []string{running, leaked, elsewhere} {
		s.SetSeen(key, uuid.NewString(), time.Hour)
	}
	wantLeft := func(code int, left []string, args ...string) harness.Result {
		t.Helper()
		e := s.Run(append([]string{"release", "--if-overdue", "--yes", "--exporter", exporter}, args...)...)
		harness.WantCode(t, e, code)
		for _, key := range []string{running, leaked, elsewhere} {
			if (s.Stored(1, key) != "") != slices.Contains(left, key) {
				t.Errorf("%q must leave %q: %+v", args, left, e)
			}
		}
		return e
	}

	copied := "--max-hold=" + dialect.MaskGlob(glob) + "=3h"
	for _, args := range [][]string{
		{"--match", "lock:*"}, {running}, {"--match", "lock:*", copied},
		{"--match", "lock:*", copied, "--max-hold=lock:*=1h", "--exporter", "none"},
	} {
		e := wantLeft(exit.Incomplete, []string{running, leaked}, args...)
		harness.WantOnEitherStream(t, e, "a masked statement may allow a longer hold", "--max-hold")
	}
	wantLeft(exit.OK, []string{running}, "--match", "lock:*", "--max-hold="+glob+"=3h")
}

func TestAReportHasNoAddressAndNoValueUnderASecretsName(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 3)
	const worker = "celery@web-3.example.com"
	for key, value := range map[string]string{emailLock: worker, "lock:door:password": longSecret, "lock:gate:password": shortSecret} {
		s.Do([]int{1, 2, 3}, "SET", key, value, "EX", 3600)
	}
	for n := 1; n <= 3; n++ { // the finding of a split names the holders
		s.Do([]int{n}, "SET", "lock:safe:password", shortSecret+strconv.Itoa(n), "EX", 3600)
	}
	saved := savedAs(t, "locks.json", s.Run("ls", "-o", "json").Out)

	report := s.Run("replay", saved, "--export", "-")
	harness.WantOnEitherStream(t, report, dialect.MaskName(emailLock), worker, "lock:safe:password", "value (masked ")
	wantNoSecrets(t, "the report", report.Out, email, longSecret, shortSecret, hashOf(longSecret))
}

func TestDryRunShowsNoSecret(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const secret = "correct-horse-battery"
	token := uuid.NewString()
	s.Do([]int{1}, "SET", "vault:lease:db", secret, "EX", 3600)
	s.Do([]int{1}, "SET", "lock:a", token, "EX", 3600)
	for _, more := range [][]string{nil, {"-o", "json"}, {"--force", "-o", "json"}} {
		e := s.Run(append([]string{"release", "vault:lease:db", "--dry-run"}, more...)...)
		harness.WantOnEitherStream(t, e, dialect.Mask(secret), "!"+secret)
	}
	harness.WantOnEitherStream(t, s.Run("release", "lock:a", "--dry-run"), token, "!sha256:")
}

func TestDryRunHasAWorkingCommandOrSaysThatItHasNone(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	const warning = "matches nothing"
	for _, c := range []struct {
		key, value string
		ttl        int
		isShown    bool
	}{
		{"invoice:7", uuid.NewString(), 60, true},
		{"import:running", uuid.NewString(), 3600, true},
		{"csrf:7", uuid.NewString(), 60, false},
		{"visitor:7", uuid.NewString(), 86400, false},
		{"export:running", "correct-horse-battery", 60, false},
	} {
		for _, format := range []string{"text", "json"} {
			s.Do([]int{1}, "SET", c.key, c.value, "EX", c.ttl)
			e := s.Run("release", c.key, "--token", c.value, "--dry-run", "-o", format)
			if c.isShown {
				harness.WantOnEitherStream(t, e, "EVAL", c.value, "!sha256:", "!"+warning)
			} else {
				harness.WantOnEitherStream(t, e, "EVAL", dialect.Mask(c.value), "!"+c.value, warning)
			}
		}
	}
}
