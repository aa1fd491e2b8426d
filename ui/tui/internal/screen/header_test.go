package screen_test

import (
	"strings"
	"testing"

	"dlock/inspect"
	"dlock/ui/internal/playback"
	"dlock/ui/tui/internal/tuitest"
)

func TestAReplayWithoutProgressClaimsNoNumberOfKeys(t *testing.T) {
	for keys, want := range map[int64]string{0: "incomplete", 500: "first scan: 500 keys"} {
		s := tuitest.Fresh(5)
		s.Scan = inspect.Progress{Keys: keys}
		sc := tuitest.ContextOf(&s, 120, 36)
		sc.Replay = new(playback.Position)
		header := strings.Join(sc.Header(), "\n")
		if !strings.Contains(header, want) {
			t.Errorf("want %q in:\n%s", want, header)
		}
	}
}

func TestTheHeaderSaysWhetherItHasTheExportersEvidence(t *testing.T) {
	for _, want := range []string{"querying exporter", "with exporter", "NO EXPORTER"} {
		s := tuitest.Fresh(5)
		sc := tuitest.ContextOf(&s, 80, 24)
		sc.Exporter = func() (bool, bool) { return want == "with exporter", want == "NO EXPORTER" }
		if !strings.Contains(sc.Headline(), want) {
			t.Errorf("want %q in %q", want, sc.Headline())
		}
	}
}
