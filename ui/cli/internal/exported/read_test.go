package exported

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestEveryCutAmongTheLocksIsNamed(t *testing.T) {
	const (
		deployment = `{"at":"2027-01-01T00:00:00Z","target":{"quorum":1,"nodes":[{}]},"watched_ms":1000}`
		head       = `{"schema":1,"deployments":[` + deployment + `],"locks":[`
		locks      = `{"key":"a","ttl_ms":5}, {"key":"b"}]`
	)
	read := func(body string) error { return (&Reply{now: time.Now}).read(strings.NewReader(body)) }
	if err := read(head + locks + "}"); err != nil {
		t.Fatalf("the whole reply gives %v", err)
	}
	for length := range len(locks) {
		if err := read(head + locks[:length]); !errors.Is(err, ErrCut) {
			t.Errorf("a reply that ends after %q gives %v", locks[:length], err)
		}
	}
}
