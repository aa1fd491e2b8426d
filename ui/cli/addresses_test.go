package cli

import (
	"context"
	"io"
	"strings"
	"testing"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/tui"
)

func TestAddressesOpenTheLiveView(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"redis://cache":               "cache:6379",
		"cache:6380":                  "cache:6380",
		"127.0.0.1:80":                "127.0.0.1:80",
		"localhost":                   "localhost:6379",
		"::1":                         "[::1]:6379",
		"a:7001 b:7002 redis://c":     "a:7001 +2",
		"a:7001 --read-only 10.0.0.3": "a:7001 +1",
		"--node a:7001 b:7002":        "a:7001 +1",
		"top --match job:1234 a:7001": "a:7001",
	} {
		var title string
		e := harness.Invocation{
			Args: strings.Fields(line), Env: []string{"XDG_STATE_HOME=" + t.TempDir()}, InTTY: true, OutTTY: true, Width: 80,
			TUI: func(_ context.Context, c tui.Config, _ tui.Source) error {
				title = c.Title
				return nil
			},
		}.Run(t)
		if e.Code != exit.OK || title != want {
			t.Errorf("dlock %s: exit code %d, title %q, stderr %q; want %q", line, e.Code, title, e.Err, want)
		}
	}
}

func TestAnAddressInThePlaceOfAKeyIsExplained(t *testing.T) {
	t.Parallel()
	const warning = "--node A --node B"
	for line, want := range map[string]string{
		"ls --node a:6379 b:6379":             "dlock ls --node a:6379 --node b:6379\n",
		"ls --node a:7001 10.0.0.2:7002 job":  "dlock ls job --node a:7001 --node 10.0.0.2:7002\n",
		"ls order:12":                         "",
		"ls https://shop/cart":                "",
		"ls --node redis://a mysql://db/shop": warning,
		"ls --node redis://a redis://b":       warning,
		"ls -- b:6379 redis://b":              "",
	} {
		e := harness.Invocation{Args: strings.Fields(line), Fake: &harness.FakeInspector{Snapshot: picture(1, nil)}}.Run(t)
		isExplained := strings.Contains(e.Err, want) && strings.Contains(e.Err, "--node") == (want != "")
		if e.Code != exit.OK || !isExplained || len(e.Settings.Nodes) != 1 {
			t.Errorf("dlock %s: exit code %d, nodes %q, stderr %q", line, e.Code, e.Settings.Nodes, e.Err)
		}
	}
}

func TestDoctorChecksTheServerThatIsNamed(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"doctor 127.0.0.1:6380":          "doctor --node=127.0.0.1:6380",
		"doctor order:12345 redis://b":   "doctor order:12345 --node=redis://b",
		"doctor localhost -- cache:6379": "doctor localhost -- cache:6379",
		"get doctor 127.0.0.1:6380":      "get doctor 127.0.0.1:6380",
	} {
		root := newProgram(nil, strings.NewReader(""), io.Discard, io.Discard).root()
		if got := strings.Join(addressesAsNodes(root, strings.Fields(line)), " "); got != want {
			t.Errorf("dlock %s is read as %q, want %q", line, got, want)
		}
	}
}

func TestLsOnATerminalSaysThatOtherKeysWereNotRead(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Process, 1)
	hints := func(isTerminal bool) bool {
		var out, errs strings.Builder
		p := newProgram([]string{"XDG_STATE_HOME=" + s.State, "DLOCK_TIMEOUT=10s"}, strings.NewReader(""), &out, &errs)
		p.Terminal = func(any) (int, bool) { return 120, isTerminal }
		if code := p.main(t.Context(), []string{"ls", "--node", s.URLs[0]}); code != exit.OK {
			t.Fatalf("exit code %d: %s", code, errs.String())
		}
		return strings.Contains(errs.String(), "with other names not read; --all")
	}
	s.Do([]int{1}, "SET", "lock:stock", "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", "EX", 600)
	if hints(true) {
		t.Error("there is a hint without other keys")
	}
	s.Do([]int{1}, "SET", "cache:payment:20261103", "Xk3mPq8ZrT5vWb2nLc9dYf", "EX", 600)
	if onTerminal, inPipe := hints(true), hints(false); !onTerminal || inPipe {
		t.Errorf("hint on a terminal: %t, in a pipe: %t", onTerminal, inPipe)
	}
}

func TestLsSuggestsNodeIfAPossibleAddressMatchesNothing(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 1)
	s.Do([]int{1}, "SET", "job:7001", "5d02c1f0-8a55-4c8e-9f0e-0b7c6f1be8aa", "EX", 600)
	for arg, want := range map[string]bool{"redis.example:6380": true, "cache:7001": true, "job:7001": false, "job:7": false} {
		e := s.Run("ls", arg)
		if e.Code != exit.OK || strings.Contains(e.Err, "give it with --node: dlock ls --node "+arg) != want {
			t.Errorf("dlock ls %s: exit code %d, stderr %q", arg, e.Code, e.Err)
		}
	}
	for _, option := range []string{"--only=split", "--groups"} {
		harness.WantOnEitherStream(t, s.Run("ls", "job:7001", option), "!with --node")
	}
}
