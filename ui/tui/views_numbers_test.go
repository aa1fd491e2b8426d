package tui

import "testing"

func TestViewsAreNumberedWithoutGaps(t *testing.T) {
	live, lab, tour := newKeyMap(false, false, false), newKeyMap(true, false, false), newKeyMap(false, true, false)
	for _, c := range []struct {
		keys keyMap
		want map[string]string
	}{
		{live, map[string]string{"1": "locks", "2": "nodes", "3": "events", "4": "findings", "6": "findings-alias"}},
		{lab, map[string]string{"4": "findings", "5": "demo", "6": "findings-alias"}},
		{tour, map[string]string{"4": "findings", "5": "tour", "6": "findings-alias"}},
	} {
		for key, name := range c.want {
			if b := c.keys.lookup(viewLocks, key); b == nil || b.name != name {
				t.Errorf("key %s is bound to %+v, want %s", key, b, name)
			}
		}
	}
}
