package cmdline

import (
	"strings"
	"testing"
)

func TestAKeyNamedLikeAStoreFollowsTheSeparator(t *testing.T) {
	for key, want := range map[string]bool{"mysql://db/shop": true, "redis://cache": true, "https://example.com/feed": false} {
		command := string(Command("why", []string{key}))
		if strings.Contains(command, " -- ") != want {
			t.Error(command)
		}
	}
}
