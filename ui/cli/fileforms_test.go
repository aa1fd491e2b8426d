package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dlock/demo/lab/labtest"
	"dlock/inspect"
	"dlock/ui/cli/internal/clitest"
	"dlock/ui/cli/internal/clitest/harness"
	"dlock/ui/cli/internal/exit"
	"dlock/ui/internal/document"
	"dlock/ui/internal/settings"
)

// printedBy runs a command that has nothing to complain of.
func printedBy(t *testing.T, args ...string) string {
	t.Helper()
	e := harness.Invocation{Args: args}.Run(t)
	harness.WantCode(t, e, exit.OK)
	harness.WantSilentStderr(t, e)
	return e.Out
}

func indentedValues(s, indent string) (values []string) {
	in := json.NewDecoder(strings.NewReader(s))
	for raw := (json.RawMessage{}); in.Decode(&raw) == nil; {
		var b bytes.Buffer
		_ = json.Indent(&b, raw, "", indent)
		values = append(values, b.String())
	}
	return values
}

// formsOfJSON are the forms of a file of JSON that have to mean the same.
func formsOfJSON(s string) map[string]string {
	forms := clitest.Encodings(s)
	forms["gzip"], forms["gzip of UTF-16"] = clitest.Gzip(s), clitest.Gzip(forms["UTF-16"])
	forms["jq"] = strings.Join(indentedValues(s, "  "), "\n")
	forms["jq -s"] = "[\n" + strings.Join(indentedValues(s, "\t"), ",\n") + "\n]\n"
	forms["zeros"] = s + "\x00\x00\x00"
	return forms
}

// rewrittenForms are forms of a file of several lines that have to be rejected.
func rewrittenForms(s string) map[string]string {
	forms := clitest.OtherEncodings(s)
	for line := range strings.SplitSeq(strings.TrimSpace(s), "\n") {
		forms["mail"] += "> " + line + "\n"
		forms["colours"] += "\x1b[1;39m" + line + "\x1b[0m\n"
		forms["spreadsheet"] += `"` + strings.ReplaceAll(line, `"`, `""`) + "\"\r\n"
	}
	return forms
}

func TestFileFormsOfAudits(t *testing.T) {
	rec := harness.RecordRuns(t, []inspect.Snapshot{clitest.QueuedAt(0, "batch", 0), clitest.QueuedAt(9, "web", 8)})
	report := func(audit string) []string {
		return []string{"replay", rec, "--export", "-", "--audit", fileHolding(t, audit)}
	}
	s := clitest.AuditedAt(5, "batch", "sending") + clitest.AuditedAt(5, "batch", "released")
	want := printedBy(t, report(s)...)
	harness.WantPhrases(t, want, "hangs")
	for form, content := range formsOfJSON(s) {
		if got := printedBy(t, report(content)...); got != want {
			t.Errorf("%s: %s", form, got)
		}
	}
	for content, message := range map[string]string{
		s[:len(s)-9]: "1 line", `{"schema":1,` + "\n" + s: "1 line", "\x00\x00\n" + s: "1 line",
		strings.ReplaceAll(s, "hangs", "h\xe4ngt"): "line 1: it is not UTF-8",
		"\r\n\r\n> {}": "line 3 is not",
	} {
		harness.WantPhrases(t, harness.Invocation{Args: report(content)}.Run(t).Err, message)
	}
	for _, content := range rewrittenForms(s) {
		e := harness.Invocation{Args: report(content)}.Run(t)
		harness.WantCode(t, e, exit.Usage)
		harness.WantSentence(t, e, "line 1")
	}
}

func TestRewrittenFilesAreRejected(t *testing.T) {
	const s = "# one\n# two\n"
	small := rewrittenForms(s)
	small["gzip"] = clitest.Gzip(s)
	small["CR"] = strings.ReplaceAll(s, "\n", "\r")
	small["chat"] = "```\n" + s + "```\n"
	for _, c := range []struct {
		command string
		forms   map[string]string
	}{
		{"demo --headless --faults", small},
		{"config --config", small},
		{"ls --from", rewrittenForms(contentOf(t, harness.StoredFolder+"recording-3/sample.rec"))},
		{"ls --from", rewrittenForms(contentOf(t, harness.StoredFolder+"json-1/ls.json"))},
	} {
		for form, content := range c.forms {
			t.Run(c.command+" "+form, func(t *testing.T) {
				e := harness.Invocation{Args: append(strings.Fields(c.command), fileHolding(t, content))}.Run(t)
				harness.WantCode(t, e, exit.Usage)
				if !regexp.MustCompile(`line \d|:1: `).MatchString(e.Err) {
					t.Errorf("no line is named: %s", e.Err)
				}
			})
		}
	}
}

func TestSecretsAreNotMisread(t *testing.T) {
	var s settings.Settings
	for _, content := range []string{clitest.OtherEncodings("secret")["UTF-32"], "\xff\xfea\x00\x00\xd8", "\xff\xfea\x00b"} {
		if got, err := s.PasswordFile(fileHolding(t, content), ""); !strings.Contains(fmt.Sprint(err), "line 1") {
			t.Errorf("%q is read as %q, %v", content, got, err)
		}
	}
	const block = "-----BEGIN X-----\nAAAA\n-----END X-----\n"
	for _, margin := range []string{"  ", "> ", "\ufeff"} {
		if _, err := settings.ReadPEM(fileHolding(t, block+margin+block)); !strings.Contains(fmt.Sprint(err), "line 4") {
			t.Errorf("after %q: %v", margin, err)
		}
	}

	// A selection in a YAML file begins behind the indentation of its first line.
	const selected = "-----BEGIN X-----\n  AAAA\n  -----END X-----\n"
	if _, err := settings.ReadPEM(fileHolding(t, selected+block)); !strings.Contains(fmt.Sprint(err), "line 3") {
		t.Errorf("with an indented end: %v", err)
	}
}

func TestFileFormsOfLooks(t *testing.T) {
	t.Parallel()
	for _, name := range labtest.Sample(3, []string{incident(t), harness.StoredFolder + "recording-3/sample.rec", harness.StoredFolder + "json-1/ls.json"}) {
		s, want := contentOf(t, name), printedBy(t, "ls", "--from", name, "-o", "json")
		for form, content := range formsOfJSON(s) {
			t.Run(filepath.Base(name)+" "+form, func(t *testing.T) {
				if got := printedBy(t, "ls", "--from", fileHolding(t, content), "-o", "json"); got != want {
					t.Errorf("got %s", got)
				}
			})
		}
	}
}

func TestFileFaultsAreNamed(t *testing.T) {
	doc, rec := contentOf(t, harness.StoredFolder+"json-1/ls.json"), contentOf(t, incident(t))
	lines, packed := strings.SplitAfter(rec, "\n"), clitest.Gzip(rec)
	for _, c := range []struct {
		content, message string
		code             int
	}{
		{"", "is empty", exit.Usage},
		{"PK\x03\x04", "neither a recording", exit.Usage},
		{doc[:len(doc)/2], "ends in the middle", exit.Usage},
		{strings.Replace(doc, "true,", "true,,", 1), "line 4:", exit.Usage},
		{strings.Replace(doc, `"quorum": 2`, `"quorum": "2"`, 1), "target.quorum", exit.Usage},
		{strings.Replace(doc, `"state": "split"`, `"state": "Split"`, 1), "an unrecognized state", exit.Usage},
		{contentOf(t, harness.StoredFolder+"audit-1/audit.jsonl"), "audit log", exit.Usage},
		{doc[:len(doc)/2] + doc, "1 snapshot of the file cannot be read", exit.Incomplete},
		{doc + clitest.Encodings(doc)["UTF-16"], "1 snapshot of the file cannot be read", exit.Incomplete},
		{clitest.Encodings(doc)["UTF-16"] + doc, "ends with text that is no snapshot", exit.Incomplete},
		{clitest.Encodings(doc)["UTF-16BE"] + doc + "\n", "ends with text that is no snapshot", exit.Incomplete},
		{clitest.Encodings(doc + "dlock: a warning\n")["UTF-16"] + doc, "ends with text that is no snapshot", exit.Incomplete},
		{doc + "other text\n", "ends with text that is no snapshot", exit.Incomplete},
		{doc + doc[:len(doc)/2], "ends in the middle", exit.Incomplete},
		{clitest.Encodings(rec)["UTF-16"] + rec, "unreadable at that time", exit.Incomplete},
		{rec + "other text\n", "unreadable at that time", exit.Incomplete},
		{rec + `{"`, "truncated", exit.OK},
		{`{"at":"","dlock":"recording","schema":3}`, "jq -S", exit.Usage},
		{strings.Join(lines[1:], ""), "first line", exit.Usage},
		{strings.Replace(rec, "recording", "RECORDING", 1), "first line is damaged", exit.Usage},
		{strings.ReplaceAll(strings.Replace(rec, ",", ",\n", 1), "lock:", "lo\nck:"), "long lines", exit.Usage},
		{strings.ReplaceAll(rec, "lock:", "lock:\xc9"), "line 2: it is not UTF-8", exit.Usage},
		{strings.ReplaceAll(doc, `"key": "`, "\"key\": \"\xc9"), "not UTF-8", exit.Usage},
		{strings.ReplaceAll(doc, " ", "\u00a0"), "invalid JSON", exit.Usage},
		{doc + rewrittenForms(doc)["mail"], "1 snapshot of the file cannot be read", exit.Incomplete},
		{"\n```\n" + rec + "```\n", "line 2: other text", exit.Usage},
		{rec[:len(rec)-9], "truncated", exit.OK},
		{packed[:len(packed)-20], "truncated", exit.OK},
	} {
		t.Run(c.message, func(t *testing.T) {
			e := harness.Invocation{Args: []string{"ls", "--from", fileHolding(t, c.content)}}.Run(t)
			if c.code != exit.OK { // else that of the snapshot before
				harness.WantCode(t, e, c.code)
			}
			harness.WantPhrases(t, e.Err, c.message)
		})
	}
}

func TestTextBeforeASavedSnapshotIsPassedOver(t *testing.T) {
	doc := contentOf(t, harness.StoredFolder+"json-1/ls.json")
	want := printedBy(t, "ls", "--from", fileHolding(t, doc))
	if got := printedBy(t, "ls", "--from", fileHolding(t, "Monday\n"+doc+"Tuesday\n"+doc+"\r\n")); got != want {
		t.Errorf("got %s", got)
	}
}

func TestARecordingThatWasCutWithinACharacterOpens(t *testing.T) {
	rec := contentOf(t, incident(t))
	e := harness.Invocation{Args: []string{"ls", "--from", fileHolding(t, rec+"{\"t\":1,\"x\":\"\xc3\n"+rec)}}.Run(t)
	if want := printedBy(t, "ls", "--from", fileHolding(t, rec)); e.Out != want {
		t.Errorf("got %s%s", e.Out, e.Err)
	}
}

func TestFileLinesAreMissed(t *testing.T) {
	lines := strings.SplitAfter(contentOf(t, incident(t)), "\n")
	report := func(lines ...[]string) harness.Result {
		return harness.Invocation{Args: []string{"replay", fileHolding(t, strings.Join(slices.Concat(lines...), "")), "--export", "-"}}.Run(t)
	}
	for n := 2; n < 4; n++ {
		harness.WantCode(t, report(lines[:n], lines[n+1:]), exit.Incomplete)
		if twice := report(lines[:n+1], lines[n:]); twice.Code != exit.OK || twice.Out != report(lines).Out {
			t.Errorf("with line %d twice: %s%s", n, twice.Out, twice.Err)
		}
		without := fileHolding(t, strings.Join(slices.Concat(lines[:n], lines[n+1:]), ""))
		harness.WantPhrases(t, harness.Invocation{Args: []string{"ls", "--from", without, "--at", fmt.Sprintf("+%ds", 10*(n-1))}}.Run(t).Err, "at that time")
	}
}

func TestFileOfSeveralLooks(t *testing.T) {
	held := func(key, token string) inspect.Lock {
		l := lockOf(key, in(time.Hour), token, token, token)
		l.Owners[0].Holds = true
		return l
	}
	snapshots := []inspect.Snapshot{
		picture(3, []inspect.Lock{held("lock:a", "1"), held("lock:b", "1")}),
		picture(3, nil, 0, 1), // which shows the end of no lock
		picture(3, []inspect.Lock{held("lock:a", "2"), held("lock:b", "1")}),
		picture(3, []inspect.Lock{held("lock:a", "2"), held("lock:c", "1")}),
	}
	var one, two strings.Builder
	for _, n := range []int{0, 3, 1, 2} {
		s := later(snapshots[n], time.Duration(n)*time.Minute)
		_ = document.WriteSnapshot(&one, s)
		_ = document.WriteParts(&two, []document.Part{
			{Deployment: "eu", Snapshot: s}, {Deployment: "us", Snapshot: later(snapshots[0], time.Duration(n)*time.Minute)},
		})
		one.WriteString("dlock: found 1 lock stuck (lock:{a})\n")
	}
	name := fileHolding(t, one.String())
	if end, start := printedBy(t, "ls", "--from", name, "-o", "keys"),
		printedBy(t, "ls", "--from", name, "-o", "keys", "--at", "+30s"); end != "lock:a\nlock:c\n" || start != "lock:a\nlock:b\n" {
		t.Errorf("%q at the start, %q at the end", start, end)
	}
	for _, name := range []string{name, fileHolding(t, two.String())} {
		events := printedBy(t, "watch", "--from", name, "--event", "taken,released,expired,handed-over")
		harness.WantPhrases(t, events, "handed-over lock:a", "in the last 2m", "released lock:b", "acquired lock:c")
		if strings.Count(events, "\n") != 3 {
			t.Errorf("more happened:\n%s", events)
		}
		harness.WantPhrases(t, printedBy(t, "replay", name, "--export", "-"), ", 4 snapshots.")
	}
}

func TestFileFormsOfSmallFiles(t *testing.T) {
	for form := range clitest.Encodings("") {
		t.Run(form, func(t *testing.T) {
			file := func(s string) string { return fileHolding(t, clitest.Encodings(s)[form]) }
			var s settings.Settings
			if got, err := s.PasswordFile(file("paß wört\n"), ""); got != "paß wört" {
				t.Errorf("the password is %q, %v", got, err)
			}
			if got, err := settings.ReadPEM(file("-----BEGIN X-----\nAAAA\n-----END X-----")); string(got) != "-----BEGIN X-----\nAAAA\n-----END X-----" {
				t.Errorf("the certificate is %q, %v", got, err)
			}
			harness.WantPhrases(t, printedBy(t, "config", "--profile", "büro", "--config", file("[profile.büro]\ntag = \"Süd\"\n")), "Süd")
		})
	}
}
