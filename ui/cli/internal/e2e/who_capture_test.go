package e2e

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/uuid"

	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
)

const guideCapture = "../../../../docs/job-ran-twice.log"

func readText(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestWhoPrintsWhatTheGuideShows(t *testing.T) {
	t.Parallel()
	e := harness.Invocation{Args: []string{"who", "--from", guideCapture, "--color", "never"}, OutTTY: true, Width: 80}.Run(t)
	harness.WantCode(t, e, exit.OK)
	zone := regexp.MustCompile(`\d\d:\d\d:`)
	const page = "docs/job-ran-twice.md"
	_, shown, _ := strings.Cut(readText(t, harness.RepositoryFile(page)), "dlock who --from docs/job-ran-twice.log\n")
	shown, _, _ = strings.Cut(shown, "```")
	if shown == "" || !strings.HasPrefix(zone.ReplaceAllString(e.Out, ""), zone.ReplaceAllString(shown, "")) {
		t.Errorf("%s has\n%s\nand dlock prints\n%s", page, shown, e.Out)
	}
}

func TestWhoReadsCapturesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	plain := readText(t, guideCapture)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write([]byte(plain)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	for name, input := range map[string]string{
		"plain":         plain,
		"gzip":          packed.String(),
		"cut gzip":      packed.String()[:packed.Len()-12],
		"UTF-16, CRLF":  "\xff\xfe" + strings.Join(strings.Split(strings.ReplaceAll(plain, "\n", "\r\n"), ""), "\x00") + "\x00",
		"a prefix":      strings.ReplaceAll(plain, "\n", "\n\x1b[36mredis-1  |\x1b[0m "),
		"a cut line":    plain[:len(plain)-9],
		"a large value": plain + `1798307051.000000 [0 127.0.0.1:1] "SET" "page" "` + strings.Repeat("x", 300_000) + "\"\n",
	} {
		e := harness.Invocation{Args: []string{"who", "--from", "-", "-o", "json", "--fail-on", "deadlock,overrun"}, Stdin: input}.Run(t)
		harness.WantJSON(t, "who", e.Out)
		if e.Code != exit.Trouble || !strings.Contains(e.Out, `"overlap_us": 1241223`) || strings.Contains(e.Out+e.Err, "0d6cab23") {
			t.Errorf("%s: exit code %d: %s%s", name, e.Code, e.Out, e.Err)
		}
	}
}

func TestWhoSaysWhyAFileIsNoCapture(t *testing.T) {
	t.Parallel()
	lines := strings.SplitAfter(readText(t, guideCapture), "\n")
	var reversed string
	for _, line := range lines {
		reversed = line + reversed
	}
	for input, want := range map[string]string{
		"":                                  "it is empty",
		"OK\n":                              "ran no command",
		"NOAUTH Authentication required.\n": "refusal of MONITOR",
		"PK\x03\x04":                        "line 1 is not",
		strings.ReplaceAll(lines[1]+lines[2], "\n", "\r"): "line 1 is not",
		"name,hunter2\n":                        "not the output of MONITOR",
		"ERROR redlock: deadlock\n":             "not the output of MONITOR",
		`{"dlock":"recording","schema":3}`:      "dlock's own output",
		reversed:                                "not in order of time",
		strings.ReplaceAll(lines[1], `"`, `\"`): "quotes are escaped",
	} {
		e := harness.Invocation{Args: []string{"who", "--from", "-"}, Stdin: input}.Run(t)
		harness.WantCode(t, e, exit.Failure)
		harness.WantSentence(t, e, want)
	}
}

func TestWhoWithoutAFindingPromisesNothing(t *testing.T) {
	t.Parallel()
	healthy := strings.Join(strings.SplitAfter(readText(t, guideCapture), "\n")[:11], "")
	e := harness.Invocation{Args: []string{"who", "--from", "-", "--fail-on", "overrun"}, Stdin: healthy}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if !strings.Contains(e.Out, "That does not rule out") || e.Err != "" {
		t.Error(e.Out, e.Err)
	}
	e = harness.Invocation{Args: []string{"who", "other:*", "--from", guideCapture, "--fail-on", "overrun"}}.Run(t)
	harness.WantCode(t, e, exit.OK)
	if !strings.Contains(e.Err, "--fail-on checked nothing") {
		t.Error(e.Err)
	}
	harness.WantCode(t, harness.Invocation{Args: []string{"who", "lock:other", "--from", guideCapture, "--fail-on", "overrun"}}.Run(t), exit.NotThere)
	harness.WantCode(t, harness.Invocation{Args: []string{"who", "--from", guideCapture, "--for", "1s"}}.Run(t), exit.Usage)
}

// Once one holder is late, each DEL removes the next holder's lock, and no lock expires.
// Whether the first attempt succeeded is unknown.
func TestWhoMentionsLocksThatOtherHostsDelete(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		behind int // how many holders later a holder sends its DEL
		want   bool
	}{{0, false}, {1, true}} {
		var capture strings.Builder
		for i := 1; i <= 6; i++ {
			fmt.Fprintf(&capture, `17983308%d0.000000 [0 10.0.0.%d:40000] "SET" "lock:payouts" "%s" "NX" "EX" "30"`+"\n", i, i%3, uuid.NewString())
			fmt.Fprintf(&capture, `17983308%d5.000000 [0 10.0.0.%d:40000] "DEL" "lock:payouts"`+"\n", i, (i-c.behind)%3)
		}
		e := harness.Invocation{Args: []string{"who", "--from", "-"}, Stdin: capture.String()}.Run(t)
		harness.WantCode(t, e, exit.OK)
		if strings.Contains(e.Out, "other than the holder's deleted lock:payouts (at least 5 times)") != c.want {
			t.Errorf("%d behind: %s", c.behind, e.Out)
		}
		e = harness.Invocation{Args: []string{"who", "--from", "-", "-o", "json"}, Stdin: capture.String()}.Run(t)
		if want := fmt.Sprintf(`"deleted_by_others": %d`, 5*c.behind); !strings.Contains(e.Out, want) {
			t.Errorf("%d behind: no %s in %s", c.behind, want, e.Out)
		}
	}
}

func TestWhoSaysWhatACaptureLeavesOpen(t *testing.T) {
	t.Parallel()
	const noRelease, interrupted = "No release was seen of lock:report,", "interrupted for 40"
	set := func(second int) string {
		return fmt.Sprintf(`17983308%02d.000000 [0 10.0.0.1:40000] "SET" "lock:report" "%s" "NX" "EX" "10"`+"\n", second, uuid.NewString())
	}
	del := func(second int) string {
		return fmt.Sprintf(`17983308%02d.000000 [0 10.0.0.1:40000] "DEL" "lock:report"`+"\n", second)
	}
	for name, c := range map[string]struct{ capture, want string }{
		"a key that is meant to expire": {set(0) + set(20) + set(40) + set(60), noRelease},
		"a lock":                        {set(0) + del(1) + set(41) + del(42), ""},
		"two captures":                  {set(0) + del(1) + "Error: Server closed the connection\nOK\n" + set(41) + del(42), interrupted},
	} {
		e := harness.Invocation{Args: []string{"who", "--from", "-", "--fail-on", "high"}, Stdin: c.capture}.Run(t)
		harness.WantCode(t, e, exit.OK)
		for _, sentence := range []string{noRelease, interrupted} {
			if strings.Contains(e.Out, sentence) != (sentence == c.want) {
				t.Errorf("%s: %s", name, e.Out)
			}
		}
	}
}

func TestWhoSaysThatItListsABugOnlyForSomeLocks(t *testing.T) {
	t.Parallel()
	for locks, want := range map[int]bool{199: false, 300: true} {
		var capture strings.Builder
		for i := range locks {
			const line = `1798330%03d.%06d [0 10.0.0.1:40000] "%s" "lock:order:%d" "%s"` + "\n"
			fmt.Fprintf(&capture, line, i, 0, "SETNX", i, uuid.NewString())
			fmt.Fprintf(&capture, line, i, 1000, "EXPIRE", i, "10")
		}
		e := harness.Invocation{Args: []string{"who", "--from", "-"}, Stdin: capture.String()}.Run(t)
		harness.WantCode(t, e, exit.OK)
		if !strings.Contains(e.Out, "non-atomic-acquire") || strings.Contains(e.Err, "some may be missing") != want {
			t.Errorf("%d locks: %s%s", locks, e.Out, e.Err)
		}
	}
}
