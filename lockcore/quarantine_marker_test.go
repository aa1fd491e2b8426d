package lockcore

import (
	"testing"
	"time"
)

func TestAMarkerIsRead(t *testing.T) {
	for value, want := range map[string]Marker{
		"0 10000 run":             {Longest: 10 * time.Second, Run: "run"},
		"1798151899161 12345 a b": {Until: time.UnixMilli(1798151899161 + 12345 + 124), Longest: 12345 * time.Millisecond, Run: "a b"},
		"0 9223372036854 run":     {Longest: longestTTL, Run: "run"},
		"05 0 ":                   {Until: time.UnixMilli(5), Witnessed: true},
		"5 0 ":                    {Until: time.UnixMilli(5)},
	} {
		if got, ok := ParseMarker(value); !ok || got != want {
			t.Errorf("%q: %+v, %v", value, got, ok)
		}
	}
	for _, value := range []string{"", "0", "0 10000", "-1 2 run", "0 9223372036854775807 run", "9223372036854775807 1 run", "a b c"} {
		if got, ok := ParseMarker(value); ok {
			t.Errorf("%q is read as %+v", value, got)
		}
	}
}
