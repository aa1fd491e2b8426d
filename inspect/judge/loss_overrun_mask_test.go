package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dlock/inspect/dialect"
)

func TestAMaskedHolderThatOverranIsNamedByItsHash(t *testing.T) {
	const token = "7613aaaa-6d7e-4a07-9a5e-1f6b0c2d3c0d"
	released := Groups{{Pattern: "lock:x", Endings: Endings{Released: 9}}}
	s := newStage(t, 1, Rules{Mask: true, Memory: &fakeMemory{groups: released}})
	s.step(free)
	s.lock.valueForm = opaqueValue
	for left := 5 * time.Second; left > 0; left -= time.Second {
		s.step(has(token, left))
	}
	l, _ := s.after(2*time.Second, has("77bebbbb-93aa-4c1e-8e0b-55d1c02f0142", time.Minute))

	findings := fmt.Sprint(l.Findings)
	if !l.Retaken() || !strings.Contains(findings, dialect.Mask(token)) || strings.Contains(findings, token[:8]) {
		t.Error(findings)
	}
}
