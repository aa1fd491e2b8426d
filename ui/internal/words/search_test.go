package words

import (
	"strings"
	"testing"

	"dlock/inspect"
)

func TestNotPolledCountsSkippedKeys(t *testing.T) {
	if got := NotPolled(inspect.Progress{Passes: 1}); got != "" {
		t.Errorf("after a scan that read all keys: %q", got)
	}
	if got := NotPolled(inspect.Progress{Passes: 1, Unread: 211}); !strings.HasPrefix(string(got), "211 keys that the scan skipped") {
		t.Errorf("after a scan that skipped keys: %q", got)
	}
}

func TestLocksThatWereNotCountedAreNotNone(t *testing.T) {
	for want, scan := range map[string]inspect.Progress{
		"possibly more locks with other key names: --all searches for them": {Unsurveyed: true},
		"about 2 more locks with other key names: --all shows them":         {Unsurveyed: true, Others: 2},
		"": {Unsurveyed: true, Match: []string{"*"}},
	} {
		if got := ShowsOthers(scan, "--all"); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestUnreadNamesAreMentionedEvenWithoutACount(t *testing.T) {
	for want, scan := range map[string]inspect.Progress{
		"2 keys with other names not read":                                               {Outside: 2},
		"keys with other names not read (the server is too large or far to sample them)": {Unsampled: true},
		"": {Outside: 2, Match: []string{"*"}},
	} {
		got := OtherNamesUnread(scan)
		if string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
