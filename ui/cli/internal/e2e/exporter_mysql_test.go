package e2e

import (
	"strings"
	"testing"

	"dlock/demo/lab/labtest"
	"dlock/inspect/testdata/mysqltest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// MySQL reports no age of a named lock, and nothing identifies its hold while no client waits.
func TestTheExportersAgeOfASessionsLock(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB,
		"--performance-schema=ON", "--performance-schema-instrument=wait/lock/metadata/sql/mdl=ON")
	d := server.NewDatabase(t)
	d.Session("DO GET_LOCK('nightly', 0)").Start("SELECT SLEEP(600)")
	site := &harness.Site{T: t, URLs: []string{d.URL()}, State: t.TempDir()}
	const limit = "--max-hold=*nightly=1s"
	address, _ := startExporter(t, site.Env(), limit)
	labtest.Eventually(t, "the limit has passed", func() bool {
		return strings.Contains(bodyOf(t, address+"/locks"), "its stated limit is 1s")
	})

	harness.WantCode(t, laptopOf(site).Run("ls", "*nightly", "--fail-on", "overdue", limit), exit.Incomplete)
	harness.WantCode(t, laptopOf(site).Run("ls", "*nightly", "--fail-on", "overdue", "--exporter", address), exit.Trouble)
	e := laptopOf(site).Run("why", "*nightly", "--for", "1s", "--exporter", address)
	harness.WantPrinted(t, e, exit.Trouble, `(?s)is held past its stated limit.*KILL`)
}
