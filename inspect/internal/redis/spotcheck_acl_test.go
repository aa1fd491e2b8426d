package redis

import (
	"context"
	"testing"
	"time"
)

func TestAFailedACLQueryIsNotRepeated(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	search := spotCheck{server: new(server), scan: new(scanState)}
	search.Now = time.Now
	access := &search.scan.forms.access
	*access = keyAccess{prefixes: map[string]bool{"billing": true}, denied: 1}
	err := search.skipForbidden(ctx, new(cost), []string{"billing:1"})
	if err == nil || !access.hasTriedDryRun {
		t.Errorf("%v; %+v", err, *access)
	}
}
