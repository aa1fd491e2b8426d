package e2e

import (
	"context"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

var problemsOfReply = regexp.MustCompile(`,"problems":\[.*?]`)

func TestALossThatOnlyTheExporterSawReachesAllCommands(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Send("SET lock:ledger " + uuid.NewString() + " EX 7200")
	address, _ := startExporter(t, s.Env())
	s.Send("FLUSHALL")
	labtest.Eventually(t, "the exporter has the loss", func() bool {
		return strings.Contains(bodyOf(t, address+"/locks?form=evidence"), `"status":"lost`)
	})
	exporter := "--exporter=" + address
	const dated = `the exporter reports LOST\??, since .*\d\d:\d\d:\d\d`

	harness.WantPrinted(t, laptopOf(s).Run("ls", "--fail-on", "problem", exporter), exit.Trouble, `lock:ledger.*`+dated)
	harness.WantPrinted(t, laptopOf(s).Run("ls", "--fail-on", "lost", exporter), exit.Trouble, `lock:ledger`)
	harness.WantPrinted(t, laptopOf(s).Run("ls", "-o", "wide", exporter), exit.OK, `lock:ledger`)
	harness.WantJSON(t, "ls", laptopOf(s).Run("ls", "-o", "json", exporter).Out)
	harness.WantPrinted(t, laptopOf(s).Run("get", "lock:ledger", exporter), exit.NotThere, `LOST\??: reported by the exporter, since`)
	for _, args := range [][]string{{"why", "lock:ledger"}, {"why"}} {
		e := laptopOf(s).Run(append(args, "--for", "1s", exporter)...)
		harness.WantPrinted(t, e, exit.Trouble, `lost while it was held, according to the exporter.*`+dated)
	}
	for _, args := range [][]string{{"lock:other*"}, {"--mute", "lock:led*"}} {
		harness.WantCode(t, laptopOf(s).Run(append([]string{"ls", "--fail-on", "problem", exporter}, args...)...), exit.OK)
	}

	old := "--exporter=" + replying(t, problemsOfReply.ReplaceAllString(bodyOf(t, address+"/locks?form=evidence"), ""))
	harness.WantCode(t, laptopOf(s).Run("ls", "--fail-on", "problem", old), exit.OK)
	harness.WantPrinted(t, laptopOf(s).Run("ls", "--fail-on", "lost", old), exit.Usage, "one read cannot show lost")

	cut := problemsOfReply.ReplaceAllString(bodyOf(t, address+"/locks?form=evidence"), `,"problems":[],"more_problems":true`)
	e := laptopOf(s).Run("ls", "--fail-on", "problem", "--exporter="+replying(t, cut))
	harness.WantPrinted(t, e, exit.Incomplete, "more problems than the 1,000")
}

// withProblem serves an exporter's replies with one problem about a hold, or fails while isDown is set.
func withProblem(t *testing.T, address, key, token string, isDown *atomic.Bool) string {
	problem := `,"problems":[{"key":"` + key + `","status":"overdue","holder":{"token":"` + token + `"},"lasted_ms":60000}]`
	return serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isDown.Load() {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		_, _ = io.WriteString(w, problemsOfReply.ReplaceAllString(bodyOf(t, address+r.URL.RequestURI()), problem))
	}))
}

func TestNoReleaseRestsOnTheExportersProblem(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	token := uuid.NewString()
	s.SetIdle("lock:job", token, 5*time.Hour)
	address, _ := startExporter(t, s.Env())
	exporter := "--exporter=" + withProblem(t, address, "lock:job", token, new(atomic.Bool))

	harness.WantCode(t, laptopOf(s).Run("ls", "--fail-on", "overdue", exporter), exit.Trouble)
	e := laptopOf(s).Run("release", "--match", "lock:*", "--if-overdue", "--if-held-for", "1s", "--dry-run", exporter)
	harness.WantOnEitherStream(t, e, "it is not known to be overdue")
}

func TestAnOpenViewRenewsAndDropsTheExportersProblems(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	token := uuid.NewString()
	s.Send("SET lock:job " + token + " EX 7200")
	address, _ := startExporter(t, s.Env())
	var isDown atomic.Bool

	harness.LiveOn(t, laptopOf(s), func(ctx context.Context, _ tui.Config, source tui.Source) error {
		until, stop := harness.SnapshotsOf(t, ctx, source)
		defer stop()
		wantView := func(what string, status inspect.StatusName) {
			source.Refresh()
			until(what, func(snap inspect.Snapshot) bool { return len(snap.Locks) == 1 && snap.Locks[0].Status().Name == status })
		}
		wantView("the exporter's problem", inspect.StatusOverdue)
		read, err := source.Get(ctx, "lock:job")
		if err != nil || read.Locks[0].Overdue() {
			t.Errorf("the read for a release has the problem, or %v", err)
		}
		isDown.Store(true)
		wantView("no problem without a reply", inspect.StatusHeld)
		isDown.Store(false)
		wantView("the problem again", inspect.StatusOverdue)
		s.Send("SET lock:job " + uuid.NewString() + " EX 7200")
		wantView("no problem of the next hold", inspect.StatusHeld)
		return nil
	}, "--exporter", withProblem(t, address, "lock:job", token, &isDown))
}
