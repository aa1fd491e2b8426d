package cli

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"dlock/demo"
	"dlock/demo/lab/labtest"
	"dlock/ui/cli/internal/democmd"
	"dlock/ui/cli/internal/exit"
)

func TestDemoWithoutATerminalPrintsItsLocks(t *testing.T) {
	labtest.NotQuick(t)
	t.Parallel()
	e := invocation{args: []string{"demo", "--ascii"}}.run(t)
	wantCode(t, e, exit.OK)
	wantSilentStderr(t, e)
	want := []string{
		`10 workers contend for 6 locks on 5 .*\? means no reply in time, and % that`,
		`^Contention: .*LOCK +HOLDER +TTL .*worker-\d+ +[\d.]+m?s .*(# +){5}5 of 5`,
		`^Two nodes down: .* x +x +3 of 5`,
		`^Quorum lost: .*no worker can.* x +x +x `,
		`^Healed: .*acquire locks again.*5 of 5`,
		`^Stuck lock: .*Waiting for it: worker-.*\$ dlock ls .*HELD,stuck,blocking +lock:.*\$ dlock release lock:.* --hold expires:.*` +
			`released.*The queue moves again`,
		`^Checker's verdict for redlock: `,
	}
	paragraphs := strings.Split(e.out, "\n\n")
	if len(paragraphs) != len(want) || strings.Contains(e.out, "\x1b") {
		t.Fatalf("want %d paragraphs of plain text:\n%s", len(want), e.out)
	}
	for i, pattern := range want {
		if !regexp.MustCompile("(?s)" + pattern).MatchString(paragraphs[i]) {
			t.Errorf("no match for %s:\n%s", pattern, paragraphs[i])
		}
	}
}

func TestDemoPrintsWhereverItCannotBeShownLive(t *testing.T) {
	const tables, headless = "prints its table", "ops/s"
	for name, c := range map[string]struct {
		invocation
		want string
	}{
		"a pipe":           {invocation{inTTY: true}, tables},
		"no keyboard":      {invocation{outTTY: true}, tables},
		"a dumb terminal":  {invocation{inTTY: true, outTTY: true, env: []string{"TERM=dumb"}}, tables},
		"a seed":           {invocation{args: []string{"--seed=1"}}, tables},
		"other nodes":      {invocation{args: []string{"--nodes=3"}}, headless},
		"a duration":       {invocation{args: []string{"--duration=1h"}}, headless},
		"a format":         {invocation{args: []string{"-o=text"}}, headless},
		"another scenario": {invocation{args: []string{"--scenario=cron"}}, headless},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			d := finished()
			c.ctx = ctx
			c.args = append([]string{"demo"}, c.args...)
			c.demo = func(context.Context, demo.Config) (democmd.Demo, error) {
				interrupt()
				return d, nil
			}
			e := c.run(t)
			wantCode(t, e, exit.Interrupted)
			wantText(t, e, c.want, "Checker's verdict")
			if strings.Contains(e.err, "as with --headless") != (c.want == headless) {
				t.Errorf("stderr: %q", e.err)
			}
			if d.stopped != 1 {
				t.Errorf("stopped %d times", d.stopped)
			}
		})
	}
}
