package judge

import (
	"strings"
	"testing"
	"time"

	"dlock/inspect/evidence"
)

func TestAKeyThatOnlyUnreachableNodesHadIsNotFree(t *testing.T) {
	a := hasForever("web-3")
	b := has("web-4", time.Hour)
	hung := []says{nil, free, free}
	for name, c := range map[string]struct {
		reads [][]says
		want  State
	}{
		"on one node":                   {[][]says{{a, free, free}, hung}, Unknown},
		"on two of five":                {[][]says{{a, a, free, free, free}, {nil, a, free, free, free}, {nil, nil, free, free, free}}, Unknown},
		"after its rival has gone":      {[][]says{{a, b, free}, {nil, b, free}, hung}, Unknown},
		"after a later attempt":         {[][]says{{a, free, free}, hung, {nil, b, free}, hung}, Unknown},
		"after a hold beside it":        {[][]says{{a, b, b}, {a, free, free}, hung}, Unknown},
		"after a second outage":         {[][]says{{a, free, free}, hung, {nil, nil, free}, hung}, Unknown},
		"back with the key":             {[][]says{{a, free, free}, hung, {a, free, free}}, Partial},
		"back without the key":          {[][]says{{a, free, free}, hung, all(3, free)}, Expired},
		"deleted before the outage":     {[][]says{{a, free, free}, all(3, free), hung}, Expired},
		"released during the outage":    {[][]says{all(3, a), {nil, a, a}, hung}, Expired},
		"released as the outage begins": {[][]says{all(3, a), hung}, Expired},
		"left behind by a release":      {[][]says{all(3, a), {a, free, free}, {a, free, free}, hung}, Expired},
		"an attempt that was withdrawn": {[][]says{{a, a, free, free, free}, {nil, a, free, free, free}, {nil, free, free, free, free}}, Expired},
		"a later hold has ended":        {[][]says{{a, free, free}, hung, {nil, b, b}, hung}, Expired},
		"an attempt after that hold":    {[][]says{{a, free, free}, {nil, b, b}, hung, {nil, b, free}, hung}, Expired},
		"a new key after a release":     {[][]says{all(3, a), {a, free, free}, {hasForever("web-5"), free, free}, hung}, Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, len(c.reads[0]), Rules{})
			var l Lock
			for _, read := range c.reads {
				s.step(read...)
				s.step(read...)
				l, _ = s.step(read...)
			}
			if l.State != c.want {
				t.Fatalf("state %s, want %s", l.State, c.want)
			}
			if c.want != Unknown {
				return
			}
			owner, _ := l.Holder()
			if owner.Token != l.Copies[0].Token || !l.Has(NoExpiry) || !l.Status().Problem() || !l.GoneAt.IsZero() {
				t.Errorf("owner %q, flags %v, status %s, gone at %v", owner.Token, l.Flags, l.Status(), l.GoneAt)
			}
			if text := textOfFinding(l, evidence.FindingUnknown); !strings.Contains(text, "last seen only on n1") {
				t.Errorf("the finding says %q", text)
			}
		})
	}
}

func TestAHiddenCopyEndsWithItsTTL(t *testing.T) {
	const ttl = 5 * time.Second
	s := newStage(t, 3, Rules{})
	s.step(has("web-3", ttl), free, free)
	end := s.now.Add(ttl)

	for range 4 {
		if l, events := s.step(nil, free, free); l.State != Unknown || len(events) > 0 {
			t.Fatalf("before the expiry: state %s, events %v", l.State, events)
		}
	}
	if due := s.ruling.Due; due.IsZero() || due.After(end) {
		t.Errorf("the lock is due at %v, and its copy expires at %v", due, end)
	}
	if l, _ := s.after(2*time.Second, nil, free, free); l.Status().Name != StatusExpired {
		t.Errorf("after the expiry: %s", l.Status())
	}
}

func textOfFinding(l Lock, id string) string {
	for _, f := range l.Findings {
		if f.ID == id {
			return f.Text
		}
	}
	return ""
}
