package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dlock/inspect/record"
	"dlock/ui/document"
)

// testdata/stored has a folder for each version of a format, with files that a released
// dlock wrote. They are never written anew.
const storedFolder = "testdata/stored/"

func contentOf(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func storedOf(t *testing.T, glob string) []string {
	t.Helper()
	names, _ := filepath.Glob(storedFolder + glob)
	if len(names) == 0 {
		t.Fatalf("there is no sample %s", glob)
	}
	return names
}

// wantAllOf fails unless a JSON text has all values of an older one. It may have more members.
func wantAllOf(t *testing.T, got, old string) {
	t.Helper()
	flat := func(text string) map[string]any {
		var root any
		if err := json.Unmarshal([]byte(text), &root); err != nil {
			t.Fatal(err)
		}
		values := make(map[string]any)
		var visit func(string, any)
		visit = func(path string, v any) {
			switch v := v.(type) {
			case map[string]any:
				for name, member := range v {
					visit(path+"."+name, member)
				}
			case []any:
				values[path] = len(v)
				for i, element := range v {
					visit(fmt.Sprint(path, ".", i), element)
				}
			default:
				values[path] = v
			}
		}
		visit("", root)
		return values
	}
	has := flat(got)
	for path, want := range flat(old) {
		// valid_ms is worked out anew, from a ttl_ms that was cut to whole milliseconds.
		ms, _ := want.(float64)
		if v, ok := has[path]; !ok || v != want && (v != ms-1 || !strings.HasSuffix(path, ".valid_ms")) {
			t.Errorf("%s is %v, and was %v", path, v, want)
		}
	}
}

func TestStoredLooksOpen(t *testing.T) {
	storedOf(t, fmt.Sprint("recording-", record.Schema))
	storedOf(t, fmt.Sprint("json-", document.Schema))
	for _, name := range storedOf(t, "json-*/*.json") {
		wantAllOf(t, printedBy(t, "ls", "--from", name, "-o", "json"), contentOf(t, name))
	}
	for _, folder := range storedOf(t, "recording-*") {
		wantAllOf(t, printedBy(t, "ls", "--from", folder+"/sample.rec", "-o", "json"), contentOf(t, folder+"/end.json"))
		wantPhrases(t, printedBy(t, "watch", "--from", folder+"/sample.rec"), "released lock:orders:43 sample-worker-2", `released "lock:café 7" worker-7`)
		wantPhrases(t, printedBy(t, "replay", folder+"/sample.rec", "--export", "-"), "lock:forever", "lock:split")
	}
}

func TestStoredConfigOpens(t *testing.T) {
	for _, name := range storedOf(t, "config-*/config.toml") {
		e := invocation{args: []string{"config", "--config", name, "--profile", "büro nord"}, env: []string{"NORD_PASSWORD=hunter22"}}.run(t)
		wantCode(t, e, exitOK)
		wantPhrases(t, e.out, "10.0.0.8:6380", "job:*", "15m", "1.5%", "high-contrast")
	}
}

func TestStoredAuditLinesAreThoseOfToday(t *testing.T) {
	for _, name := range storedOf(t, "audit-*/audit.jsonl") {
		for line := range strings.Lines(contentOf(t, name)) {
			var rec auditRecord
			if err := json.Unmarshal([]byte(line), &rec); err != nil {
				t.Fatal(err)
			}
			again, _ := json.Marshal(rec)
			wantAllOf(t, string(again), line)
		}
	}
}

func TestStoredHoldsAreRemembered(t *testing.T) {
	m := &memory{file: storedFolder + "holds-1/seen", now: sightedAt(1798180601000).UTC}
	m.load()
	for hash, want := range map[memoryHash]sighting{
		0xe2e03579a03434c3: {since: 1798180594773, last: 1798180600119, sure: 1798180594773},
		0x7cd95f6341b2b002: {since: 1798180594824, last: 1798180600119, ends: 1798184193999, sure: 1798180594824},
	} {
		if got, _ := m.known.get(hash); got != want {
			t.Errorf("%x: %+v, want %+v", hash, got, want)
		}
	}
}
