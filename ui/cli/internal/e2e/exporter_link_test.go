package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/inspect/dialect"
	"dlock/inspect/judge"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

func TestAnOpenViewFollowsTheExportersStatements(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.SetIdle("lock:backup", uuid.NewString(), 5*time.Hour)
	var behind atomic.Pointer[string]
	export := func(limit string) (stop func()) {
		address, stop := startExporter(t, s.Env(), "--max-hold=lock:backup="+limit)
		behind.Store(&address)
		return stop
	}
	stopFirst := export("1h")
	front := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		address := behind.Load()
		if address == nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		forwardTo(*address, func(*url.URL) {}).ServeHTTP(w, r)
	}))

	harness.LiveOn(t, laptopOf(s), func(ctx context.Context, c tui.Config, source tui.Source) error {
		until, stop := harness.SnapshotsOf(t, ctx, source)
		defer stop()
		wantView := func(what string, standing judge.Standing, lacksExporter bool) {
			source.Refresh()
			until(what, func(snap inspect.Snapshot) bool {
				_, isMissing := c.Exporter()
				return len(snap.Locks) == 1 && snap.Locks[0].Standing(snap.At) == standing && isMissing == lacksExporter
			})
		}
		wantView("the first limit", inspect.PastLimit, false)
		behind.Store(nil)
		stopFirst()
		wantView("that limit, without the exporter", inspect.PastLimit, true)
		export("none")
		wantView("no limit", inspect.WithinLimit, false)
		return nil
	}, "--exporter", front)
}

func TestTheStartOfAHoldOutlastsTheExportersRestarts(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	address, stop := startExporter(t, s.Env(), "--max-hold=lock:*=1s", "--interval=1s")
	s.Send("SET lock:report " + uuid.NewString() + " EX 7200")
	s.Send("SET lock:python " + uuid.Must(uuid.NewUUID()).String() + " EX 7200")
	s.Send("SET lock:endless " + uuid.NewString())
	awaitOverdue := func(n int) {
		want := fmt.Sprintf("dlock_stated_overdue{glob=\"lock:*\"} %d\n", n)
		labtest.Eventually(t, want, func() bool { return strings.Contains(bodyOf(t, address+"/metrics"), want) })
	}
	awaitOverdue(3)

	for range 2 {
		stop()
		address, stop = startExporter(t, s.Env(), "--max-hold=lock:*=2h")
		awaitOverdue(0)
		harness.WantOnEitherStream(t, laptopOf(s).Run("ls", "--exporter", address), "lock:python", "!≥", "!≤", "!>=", "!<=")
	}
	e := laptopOf(s).Run("why", "lock:report", "--for", "1s", "--exporter", address)
	harness.WantPrinted(t, e, e.Code, `held +for \S+, since \d\d:\d\d`)
}

func TestTheExporterSendsOnlyTheLocksThatACommandNeeds(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	s.Do([]int{1}, "EVAL", "for n = 1, 500 do redis.call('set', 'lock:order:' .. n, redis.sha1hex(n), 'ex', 7200) end return 1", 0)
	token := uuid.NewString()
	address := withOldLocks(s, map[string]string{sessionLock: token, "lock:allowed": token, "lock:late": token}, 5*time.Hour,
		"--max-hold=lock:*=3h", "--max-hold=lock:late=1h")
	var asked atomic.Value
	front := "--exporter=" + serve(t, forwardTo(address, func(u *url.URL) { asked.Store(u.RawQuery) }))

	for _, args := range [][]string{
		{"get", "allowed"}, {"get", sessionLock}, {"ls", "lock:all*"}, {"ls", sessionLock}, {"ls", "lock:session:kq*"},
		{"why", "lock:allowed", "--for", "1s"}, {"why", "*allowed", "--for", "1s"},
	} {
		e := laptopOf(s).Run(append(args, front)...)
		harness.WantPrinted(t, e, e.Code, `[12]h\d\dm`)
		query := asked.Load().(string)
		wantNoSecrets(t, "the request", query, sessionID)
		reply := bodyOf(t, address+"/locks?"+query)
		if strings.Count(reply, `"key":`) > 50 || !strings.Contains(reply, `"key":"lock:late"`) {
			t.Errorf("%q gets %s", args, reply)
		}
	}

	// A right guess at a masked name must look like a wrong one.
	hasSession := func(parameter, value string) bool {
		reply := bodyOf(t, address+"/locks?form=evidence&"+url.Values{parameter: {value}}.Encode())
		return strings.Contains(reply, dialect.MaskName(sessionLock))
	}
	if hasSession("match", "lock:session:k*") != hasSession("match", "lock:session:x*") || hasSession("key", sessionLock) {
		t.Error("the reply depends on the masked part of a name")
	}
}

func TestABrokenLinkToTheExporterGetsItsTrueCause(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	address := withOldLocks(s, map[string]string{"lock:old": uuid.NewString()}, 5*time.Hour)
	whole := bodyOf(t, address+"/locks?form=evidence")
	cutAfter := func(part string) string {
		return serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, part)
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}))
	}
	unavailable := func(retryAfter string) string {
		return serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Retry-After", retryAfter)
			w.WriteHeader(http.StatusServiceUnavailable)
		}))
	}
	manyIDs := `{"ids":[` + strings.Repeat(`"",`, 1000) + `""]},`

	for _, c := range []struct {
		exporter string
		code     int
		cause    string
	}{
		{cutAfter(strings.TrimSuffix(whole, "]}\n") + `,{"key":"lo`), exit.Trouble, "ended its reply early"},
		{cutAfter(whole[:30]), exit.Incomplete, "ended its reply early"},
		{serve(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })), exit.Incomplete, "check that it runs"},
		{unavailable(""), exit.Incomplete, "is down, or its proxy cannot reach it"},
		{unavailable("1"), exit.Incomplete, "is busy"},
		{replying(t, strings.Replace(whole, `"nodes":[`, `"nodes":[`+strings.Repeat("{},", 5000), 1)), exit.Incomplete, "not dlock's /locks"},
		{replying(t, strings.Replace(whole, `"nodes":[`, `"nodes":[`+strings.Repeat(manyIDs, 500), 1)), exit.Incomplete, "not dlock's /locks"},
	} {
		harness.WantPrinted(t, laptopOf(s).Run("ls", "--fail-on", "stuck", "--exporter", c.exporter), c.code, c.cause)
	}
}
