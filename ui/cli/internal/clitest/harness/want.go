package harness

import (
	"regexp"
	"strings"
	"testing"

	"dlock/lockcore/testdata/ostest"
)

// WantCode checks the exit code, and prints the output if it differs.
func WantCode(t *testing.T, e Result, code int) {
	t.Helper()
	if e.Code != code {
		t.Errorf("exit code %d, want %d\nstdout: %s\nstderr: %s", e.Code, code, e.Out, e.Err)
	}
}

func WantSilentStderr(t *testing.T, e Result) {
	t.Helper()
	if e.Err != "" {
		t.Errorf("stderr is not empty: %q", e.Err)
	}
}

// WantSentence checks that standard error is one line of ours with the words.
func WantSentence(t *testing.T, e Result, words ...string) {
	t.Helper()
	if !strings.HasPrefix(e.Err, "dlock: ") || strings.Count(e.Err, "\n") != 1 || !strings.HasSuffix(e.Err, "\n") {
		t.Errorf("stderr is not one sentence: %q", e.Err)
	}
	for _, w := range words {
		if !ostest.Contains(e.Err, w) {
			t.Errorf("stderr does not say %q: %q", w, e.Err)
		}
	}
}

// WantOnEitherStream checks both streams for phrases, whatever their line breaks. A phrase that
// begins with ! must not be there.
func WantOnEitherStream(t *testing.T, e Result, phrases ...string) {
	t.Helper()
	message := strings.Join(strings.Fields(e.Out+" "+e.Err), " ")
	for _, phrase := range phrases {
		if phrase, not := strings.CutPrefix(phrase, "!"); ostest.Contains(message, phrase) == not {
			t.Errorf("%q is said: %v\n%s%s", phrase, not, e.Out, e.Err)
		}
	}
}

// WantPhrases checks a text for phrases, whatever its line breaks.
func WantPhrases(t *testing.T, out string, phrases ...string) {
	t.Helper()
	for _, phrase := range phrases {
		if !ostest.Contains(strings.Join(strings.Fields(out), " "), phrase) {
			t.Errorf("%q is not in\n%s", phrase, out)
		}
	}
}

// WantUnsaid checks that neither stream has the exact text.
func WantUnsaid(t *testing.T, e Result, text string) {
	t.Helper()
	if ostest.Contains(e.Out+e.Err, text) {
		t.Errorf("%q is in:\n%s%s", text, e.Out, e.Err)
	}
}

// WantText checks that each message is on one of the streams, with its exact spacing.
func WantText(t *testing.T, e Result, messages ...string) {
	t.Helper()
	for _, s := range messages {
		if !ostest.Contains(e.Out+e.Err, s) {
			t.Errorf("%q is not in:\n%s%s", s, e.Out, e.Err)
		}
	}
}

// WantPrinted matches both streams against a pattern. They must not show a password that begins with "secret-".
func WantPrinted(t *testing.T, e Result, code int, pattern string) {
	t.Helper()
	all := e.Out + e.Err
	matches := regexp.MustCompile("(?s)" + pattern).MatchString(all)
	if e.Code != code || !matches || strings.Contains(all, "secret-") {
		t.Errorf("want %d and %s, got %d and\n%s", code, pattern, e.Code, all)
	}
}
