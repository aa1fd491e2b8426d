package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/charmbracelet/x/exp/golden"

	"dlock/demo/lab"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

// changing is what differs from run to run in what the commands print that take
// a lock.
var changing = []struct {
	what *regexp.Regexp
	mask string
}{
	{regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/[0-9]{16}/`), "UUID/TICKET/"},
	{regexp.MustCompile(`("fence": ?|DLOCK_FENCE=)[0-9]+`), "${1}FENCE"},
	{regexp.MustCompile(`("at": ?)"[^"]+"`), `${1}"AT"`},
	{regexp.MustCompile(`("(?:valid|ttl|waited|held)_ms": ?)[0-9]+`), "${1}MS"},
	{regexp.MustCompile(`(valid for |expiring within )[0-9]+m?[0-9.]*s?`), "${1}TIME"},
	{regexp.MustCompile(`(in quarantine for )[0-9.]+m?[0-9.]*s`), "${1}TIME"},
	{regexp.MustCompile(`127\.0\.0\.1:[0-9]+`), "ADDR"},
}

func masked(s string) string {
	for _, c := range changing {
		s = c.what.ReplaceAllString(s, c.mask)
	}
	return s
}

// The commands that take, keep and give back a lock, in each format, done and
// not done.
func TestStepScreens(t *testing.T) {
	t.Parallel()
	s := harness.NewSite(t, lab.Embedded, 3)
	few := harness.NewSite(t, lab.Embedded, 3)
	for _, n := range few.Lab.Nodes()[1:] {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	const nobody = "6f1c1e1e-0d3c-4c1a-9a57-2f6a2f0c9b11/1796118050123456/web-9:1"
	token := func(resource string) string { return s.Stored(1, "lock:"+resource) }
	quick := []string{"--owner", "web-1:7", "--ttl", "5m"}
	ok := []string{"--", os.Args[0], "-test.run=^$"}
	for _, c := range []struct {
		name string
		on   *harness.Site
		args func() []string
		code int
		file string // of the schema, "" for text
	}{
		{"acquire-text", s, func() []string { return append([]string{"acquire", "a"}, quick...) }, exit.OK, ""},
		{"acquire-env", s, func() []string { return append([]string{"acquire", "it's", "-o", "env"}, quick...) }, exit.OK, ""},
		{"acquire-json", s, func() []string { return append([]string{"acquire", "\"b\\xff\"", "-o", "json"}, quick...) }, exit.OK, "step"},
		{"acquire-taken-text", s, func() []string { return []string{"acquire", "a"} }, exit.NotAcquired, ""},
		{"acquire-taken-json", s, func() []string { return []string{"acquire", "a", "-o", "json"} }, exit.NotAcquired, "step"},
		{"acquire-no-quorum-json", few, func() []string { return []string{"acquire", "a", "-o", "json"} }, exit.NoQuorum, "step"},
		{"extend-text", s, func() []string { return []string{"extend", "a", "--ttl", "5m", "--token", token("a")} }, exit.OK, ""},
		{"extend-json", s, func() []string { return []string{"extend", "a", "--ttl", "5m", "--token", token("a"), "-o", "json"} }, exit.OK, "step"},
		{"extend-lost-json", s, func() []string { return []string{"extend", "a", "--token", nobody, "-o", "json"} }, exit.NotThere, "step"},
		{"unlock-lost-text", s, func() []string { return []string{"unlock", "a", "--token", nobody} }, exit.NotThere, ""},
		{"unlock-json", s, func() []string { return []string{"unlock", "a", "--token", token("a"), "-o", "json"} }, exit.OK, "step"},
		{"unlock-text", s, func() []string { return []string{"unlock", "it's", "--token", token("it's")} }, exit.OK, ""},
		{"run-json", s, func() []string { return append([]string{"run", "r", "-o", "json", "--owner", "web-1:7"}, ok...) }, exit.OK, "run"},
		{"run-taken-text", s, func() []string { return append([]string{"run", "\"b\\xff\"", "-n"}, ok...) }, exit.NotAcquired, ""},
		{"run-taken-json", s, func() []string { return append([]string{"run", "\"b\\xff\"", "-o", "json", "-E", "75"}, ok...) }, 75, "run"},
		{"run-no-quorum-json", few, func() []string { return append([]string{"run", "r", "-o", "json"}, ok...) }, exit.NoQuorum, "run"},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := c.on.Run(c.args()...)
			harness.WantCode(t, e, c.code)
			if strings.HasPrefix(e.Err, "dlock: waiting for a quorum: ") { // after two seconds, as on a busy machine
				_, e.Err, _ = strings.Cut(e.Err, "\n")
			}
			switch {
			case c.file == "run":
				// What the command prints comes before.
				line := e.Err[strings.LastIndex(strings.TrimSuffix(e.Err, "\n"), "\n")+1:]
				harness.WantJSON(t, c.file, line)
				e.Out, e.Err = "", line
				var report struct {
					ExitCode int `json:"exit_code"`
				}
				if err := json.Unmarshal([]byte(line), &report); err != nil || report.ExitCode != c.code {
					t.Errorf("%v: exit code %d, want %d", err, report.ExitCode, c.code)
				}
			case c.file != "":
				harness.WantJSON(t, c.file, e.Out)
			}
			golden.RequireEqual(t, []byte(fmt.Sprintf("%s---- stderr\n%s", masked(e.Out), masked(e.Err))))
		})
	}
}
