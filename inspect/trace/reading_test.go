package trace

import (
	"testing"
	"time"
)

func TestReadingsOfAClampedTTLAgree(t *testing.T) {
	const ttl = 200 * 365 * 24 * time.Hour
	slow := readingOf(Reading{From: at(0), To: at(500), TTL: ttl})
	fast := readingOf(Reading{From: at(1000), To: at(1000), TTL: ttl - time.Second})
	if !fast.explains(slow.earliest) || fast.earliest == never {
		t.Errorf("%+v, and then %+v", slow, fast)
	}
}
