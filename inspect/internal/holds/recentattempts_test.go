package holds

import (
	"fmt"
	"testing"
)

func TestTheAttemptsOnALockPerRequestAreBounded(t *testing.T) {
	trace := new(Log).NewTrace()
	for n := range maxKeys + 1 {
		trace.Offered(fmt.Sprint("lock:request:", n), "A", start)
	}
	if len(trace.offers) > maxKeys {
		t.Error(len(trace.offers))
	}
}
