package lockcmd

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"dlock/demo/lab"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/cmdutil"
	"dlock/ui/cli/internal/procgroup"
	"dlock/ui/tui/draw"
)

func TestTheGracePeriodFitsIntoTheValidity(t *testing.T) {
	if !procgroup.Supported {
		t.Skip("there is no grace period")
	}
	const s, ms = time.Second, time.Millisecond
	for _, c := range []struct{ grace, ttl, timeout, want time.Duration }{
		{5 * s, 30 * s, 300 * ms, 5 * s},
		{time.Minute, 30 * s, 300 * ms, 8698 * ms},
		{5 * s, 6 * s, 300 * ms, 1638 * ms},
		{5 * s, 6 * s, 3 * s, 388 * ms}, // a renewal that times out can be repeated
		{5 * s, 300 * ms, 150 * ms, 0},
		{0, 30 * s, 300 * ms, 0},
	} {
		if got := graceBeforeExpiry(c.grace, c.ttl, c.timeout); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

// The nodes are replaced after the settings were resolved, so the default address is not contacted.
func TestALockOnTheDefaultAddressIsReported(t *testing.T) {
	urls := labtest.Start(t, lab.Config{Nodes: 1, Kind: lab.Embedded}).URLs()
	for named, want := range map[string]int{"": 2, "--node=" + urls[0]: 0} {
		var stderr strings.Builder
		f := cmdutil.NewFactory(nil, strings.NewReader(""), io.Discard, &stderr)
		flags := pflag.NewFlagSet("dlock", pflag.ContinueOnError)
		f.Settings.Register(flags, f.Env, draw.Themes())
		if err := errors.Join(flags.Parse(strings.Fields(named+" --timeout=10s")), f.Settings.Resolve(false)); err != nil {
			t.Fatal(err)
		}
		f.Settings.Nodes = urls
		self, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		lease := Lease{TTL: time.Minute}
		ran := runLocked(t.Context(), f, runOptions{Lease: lease, resource: "job", executable: self, command: []string{self, "-test.list=^$"}})
		if code := f.Report(t.Context(), ran); code != 0 {
			t.Errorf("run exits with %d", code)
		}
		if err := acquire(t.Context(), f, "job"+named, lease); err != nil {
			t.Error(err)
		}
		if strings.Count(stderr.String(), "locked on the default address") != want {
			t.Errorf("with %q: %q", named, &stderr)
		}
	}
}
